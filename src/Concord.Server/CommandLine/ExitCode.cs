using Concord.Transport;

namespace Concord.Server.CommandLine;

/// <summary>The exit codes of the process. The help and the operating guide list them.</summary>
internal static class ExitCode
{
    public const int Stopped = 0;

    /// <summary>A setting is wrong, or an address cannot be opened.</summary>
    public const int Settings = 1;

    /// <summary>
    /// The data directory is damaged, has another or a newer format, or is used by another process. Nothing was
    /// changed.
    /// </summary>
    public const int Data = 3;

    /// <summary>The disk has failed. All acknowledged writes are on the disk, and a restart checks them.</summary>
    public const int DiskFailed = 4;

    /// <summary>The data of this member differs from that of the majority. It must not be used again.</summary>
    public const int Diverged = 6;

    /// <summary>
    /// This member was removed from its cluster and can never return. Its host can join as a new member.
    /// </summary>
    public const int Removed = 7;

    /// <summary>
    /// An assertion of the program has failed. Continuing could damage data. Please report it with the log.
    /// </summary>
    public const int Bug = FatalErrorHandler.BugCode;

    /// <summary>The process has used all memory that it may use.</summary>
    public const int OutOfMemory = FatalErrorHandler.OutOfMemoryCode;
}
