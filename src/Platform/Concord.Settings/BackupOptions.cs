namespace Concord.Settings;

public sealed record BackupOptions
{
    /// <summary>A directory or an <c>s3://</c> address. Empty without scheduled backups.</summary>
    public string Target { get; init; } = "";

    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(1);

    public int Keep { get; init; } = 48;

    /// <summary>The backup with which a new cluster begins. Empty for an empty cluster.</summary>
    public string RestoreFrom { get; init; } = "";
}
