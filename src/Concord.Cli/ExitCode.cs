namespace Concord.Cli;

/// <summary>
/// The exit codes. Scripts rely on these numbers, and docs/reference/command-line.md lists them.
/// </summary>
internal enum ExitCode
{
    Ok = 0,

    /// <summary>A failure that has no code of its own.</summary>
    Failure = 1,

    /// <summary>The command line, a key, a name or a document is not valid: the same call can never succeed.</summary>
    Usage = 2,

    /// <summary>
    /// Somebody else has changed the same thing. The user has to review that change before repeating the call.
    /// </summary>
    Conflict = 3,

    NotFound = 4,

    /// <summary>No server answered in time, or it has no leader: the same call may succeed later.</summary>
    Unavailable = 5,

    NotPermitted = 6,

    /// <summary>A migration has differences, or another command has some and was asked to say so.</summary>
    Differences = 7,

    /// <summary>
    /// Ctrl-C or SIGTERM stopped the command before it was done. By the convention of shells: 128 + SIGINT.
    /// </summary>
    Interrupted = 130,
}
