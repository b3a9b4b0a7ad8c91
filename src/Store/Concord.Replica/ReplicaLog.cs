using Microsoft.Extensions.Logging;

namespace Concord.Replica;

/// <summary>The log messages of the replica, with event ids from 1000 to 1099.</summary>
internal sealed partial class ReplicaLog(ILogger logger)
{
    [LoggerMessage(1000, LogLevel.Information, "Loading the data in {Directory}")]
    public partial void Loading(string directory);

    [LoggerMessage(1001, LogLevel.Warning, "{Notice}")]
    public partial void RecoveryNotice(string notice);

    [LoggerMessage(
        1002,
        LogLevel.Information,
        "Loaded the snapshot at entry {Index}: {Bytes} bytes in {Milliseconds} ms"
    )]
    public partial void SnapshotLoaded(long index, long bytes, long milliseconds);

    [LoggerMessage(1003, LogLevel.Information, "Replaying the log: entry {Applied} of {Last}")]
    public partial void Replaying(long applied, long last);

    [LoggerMessage(
        1004,
        LogLevel.Information,
        "Ready after {Milliseconds} ms: "
            + "revision {Revision}, {Entries} entries replayed, {SizeBytes} bytes of keys and values"
    )]
    public partial void Ready(long milliseconds, long revision, long entries, long sizeBytes);

    [LoggerMessage(1005, LogLevel.Information, "Role {Role} in term {Term}, leader {Leader}")]
    public partial void RoleChanged(string role, long term, string leader);

    [LoggerMessage(
        1006,
        LogLevel.Warning,
        "This member continues alone from entry {Index}, without {Others}. "
            + "Do not start the others again with their old data"
    )]
    public partial void ContinuedAlone(long index, string others);

    [LoggerMessage(
        1010,
        LogLevel.Error,
        "The disk is full. Writes are refused until there is room, and reads still work. {Reason}"
    )]
    public partial void DiskFull(string reason);

    [LoggerMessage(
        1014,
        LogLevel.Error,
        "The disk is full: writes that make the data grow are refused until there is room. "
            + "Reads, deletes and compactions still work. {Reason}"
    )]
    public partial void DiskShort(string reason);

    [LoggerMessage(1011, LogLevel.Information, "The disk has room again. All writes are accepted")]
    public partial void DiskHasRoomAgain();

    [LoggerMessage(1012, LogLevel.Warning, "A flush of the log took {Milliseconds} ms. The disk is slow")]
    public partial void SlowFlush(long milliseconds);

    [LoggerMessage(
        1013,
        LogLevel.Warning,
        "The next segment of the log could not be prepared ({Reason}). The server tries again when it needs it"
    )]
    public partial void CannotPrepareSegment(string reason);

    [LoggerMessage(
        1020,
        LogLevel.Debug,
        "Writing a snapshot at entry {Index}: {Entries} entries and {LogBytes} bytes after the last one"
    )]
    public partial void SnapshotBegun(long index, long entries, long logBytes);

    [LoggerMessage(1021, LogLevel.Information, "Snapshot at entry {Index} written: {Bytes} bytes in {Milliseconds} ms")]
    public partial void SnapshotWritten(long index, long bytes, long milliseconds);

    [LoggerMessage(
        1022,
        LogLevel.Error,
        "The snapshot could not be written. The server tries again later, and the log grows meanwhile. "
            + "When the log is too long, the server takes no more writes. {Reason}"
    )]
    public partial void SnapshotFailed(string reason);

    [LoggerMessage(1023, LogLevel.Error, "The newest snapshot is damaged, so the older one is kept. {Reason}")]
    public partial void SnapshotDamaged(string reason);

    [LoggerMessage(
        1024,
        LogLevel.Information,
        "The state was replaced by the snapshot of the leader at entry {Index}, revision {Revision}"
    )]
    public partial void SnapshotInstalled(long index, long revision);

    [LoggerMessage(
        1025,
        LogLevel.Error,
        "Members have different states at revision {Revision}, and no majority agrees yet: {Hashes}"
    )]
    public partial void StatesDiffer(long revision, string hashes);

    [LoggerMessage(
        1026,
        LogLevel.Warning,
        "A part of a snapshot is no longer needed but could not be deleted ({Reason}). The next start deletes it"
    )]
    public partial void SnapshotPartNotDeleted(string reason);

    [LoggerMessage(
        1030,
        LogLevel.Warning,
        "The key space has reached its quota of {QuotaBytes} bytes: writes that grow it are refused. "
            + "Delete keys and compact, or raise --quota-backend-bytes"
    )]
    public partial void QuotaReached(long quotaBytes);

    [LoggerMessage(1031, LogLevel.Information, "The key space is below its quota again: {SizeBytes} bytes")]
    public partial void QuotaCleared(long sizeBytes);

    [LoggerMessage(
        1050,
        LogLevel.Error,
        "The store has lost acknowledged writes ({Times} times since this server started). "
            + "The servers write back what they have. Locks and fencing tokens may not be safe across this loss"
    )]
    public partial void StoreRolledBack(int times);

    [LoggerMessage(1051, LogLevel.Error, "{Problem}")]
    public partial void StoreDamaged(string problem);

    [LoggerMessage(1052, LogLevel.Warning, "A snapshot could not be copied to or from the store: {Reason}")]
    public partial void StoreSnapshotFailed(string reason);

    [LoggerMessage(
        1060,
        LogLevel.Warning,
        "The temporary file for old versions of keys could not be changed. Further versions stay in memory, "
            + "and the member tries again later. {Reason}"
    )]
    public partial void SpillFailed(string reason);

    [LoggerMessage(
        1061,
        LogLevel.Warning,
        "The disk has little room, so old versions of keys return to the memory. This frees {Bytes} bytes"
    )]
    public partial void HistoryReturns(long bytes);

    [LoggerMessage(
        1062,
        LogLevel.Error,
        "Could not read the log from entry {Index} on for a member that is behind. "
            + "That member gets a snapshot instead. Check the disk. {Reason}"
    )]
    public partial void LogUnreadable(long index, string reason);

    [LoggerMessage(
        1063,
        LogLevel.Information,
        "Further old versions of keys stay in memory, because the disk has less than {Bytes} free bytes"
    )]
    public partial void HistoryStays(long bytes);

    [LoggerMessage(1040, LogLevel.Critical, "The replica stops: {Reason}")]
    public partial void Failed(Exception error, string reason);

    [LoggerMessage(1041, LogLevel.Information, "Stopped at entry {Applied}, revision {Revision}")]
    public partial void Stopped(long applied, long revision);

    [LoggerMessage(1042, LogLevel.Warning, "Stopped with {Count} calls unanswered after waiting for {Milliseconds} ms")]
    public partial void StoppedWithCalls(int count, long milliseconds);
}
