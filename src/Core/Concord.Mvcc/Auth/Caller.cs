namespace Concord.Mvcc.Auth;

/// <summary>
/// The user that a command is for. It is in the log, because permissions may change before the command is applied. Each
/// replica checks them again and gets the same result.
/// </summary>
/// <param name="AuthRevision">The revision of <see cref="AuthState.Revision"/> at which the user signed in. If the
/// password was changed later, or the user was deleted and added again, the command is refused.</param>
public sealed record Caller(string User, long AuthRevision)
{
    /// <summary>
    /// The server itself, which may do everything. A client cannot become this caller, because its name must be that of
    /// a user, and no user has an empty name.
    /// </summary>
    public static Caller Server { get; } = new("", 0);

    /// <summary>
    /// The required permissions, if they differ from those of the command's operations. Features that store their data
    /// in reserved keys set it. Null means that the operations decide. It is never empty.
    /// </summary>
    public IReadOnlyList<RequiredRight>? Required { get; init; }

    /// <summary>The subject of the JWT that the caller has sent. It gives no rights, and is not in the log.</summary>
    public string? Subject { get; init; }

    /// <summary>
    /// The caller has sent a token or a JWT. If its user is gone, it is told to sign in again, because it may have a
    /// new token or match another rule. This is not in the log either.
    /// </summary>
    public bool IsMachine { get; init; }

    /// <summary>When the JWT of the caller expires. 0 without one. It is not in the log.</summary>
    public long ExpiresUnixMs { get; init; }

    /// <summary>The id of the caller's session of the command line, if it has sent one. It is not in the log.</summary>
    public string? Session { get; init; }
}
