namespace Concord.Backups;

/// <summary>A backup cannot be stored, found or restored. The message names the cause.</summary>
public sealed class BackupException(string message, Exception? inner = null) : Exception(message, inner)
{
    public BackupFailure Failure { get; init; }
}

public enum BackupFailure
{
    Other,
    InvalidSettings,
    NotFound,
    Denied,
    Unreachable,
}
