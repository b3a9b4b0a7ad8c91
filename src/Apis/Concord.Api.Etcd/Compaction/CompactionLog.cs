namespace Concord.Api.Etcd.Compaction;

/// <summary>The log messages about automatic compaction, with ids from 1310 to 1319.</summary>
public sealed partial class CompactionLog(ILogger logger)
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
        "The data holds history that was never compacted. It stays for {Minutes} minutes; after that history "
            + "is kept for {Retention}. To keep all of it, start the server with --auto-compaction-retention=0"
    )]
    public partial void KeepsOldHistory(int minutes, string retention);

    [LoggerMessage(
        1313,
        LogLevel.Warning,
        "The key space has {SizeBytes} bytes, and its quota is {QuotaBytes}: history is compacted early"
    )]
    public partial void ShortOfRoom(long sizeBytes, long quotaBytes);
}
