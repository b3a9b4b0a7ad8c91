namespace Concord.Api.Etcd.Compaction;

/// <summary>The log messages about automatic compaction, with ids from 1310 to 1319.</summary>
internal sealed partial class CompactionLog(ILogger logger)
{
    [LoggerMessage(1310, LogLevel.Information, "Compacted the history up to revision {Revision}")]
    public partial void Compacted(long revision);

    [LoggerMessage(
        1311,
        LogLevel.Warning,
        "Could not compact the history up to revision {Revision}, trying again: {Reason}"
    )]
    public partial void CannotCompact(long revision, string reason);

    [LoggerMessage(
        1312,
        LogLevel.Warning,
        "The data is from an earlier version or a backup, so its key history is kept until it nears the quota. "
            + "Choose a retention: --history-retention=5m as in a new cluster, or 0 to keep everything"
    )]
    public partial void KeepsOldHistory();

    [LoggerMessage(
        1313,
        LogLevel.Warning,
        "The key space has {SizeBytes} bytes, and its quota is {QuotaBytes}: history is compacted early"
    )]
    public partial void ShortOfRoom(long sizeBytes, long quotaBytes);

    [LoggerMessage(1314, LogLevel.Error, "The automatic compaction has failed; trying again")]
    public partial void Failed(Exception error);
}
