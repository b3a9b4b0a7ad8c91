using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Decides when a snapshot is due. Snapshots are frequent enough that a restart replays little of the log, and rare
/// enough that writing the whole state costs little compared with the log.
/// </summary>
public sealed class SnapshotSchedule
{
    /// <summary>The bytes that an entry takes besides its data.</summary>
    private const int EntryOverheadBytes = 32;

    /// <summary>The memory of an entry in the log, without its data.</summary>
    private const int PlaceBytes = 40;

    private readonly NodeOptions _options;

    /// <summary>The part of <see cref="MemoryBytes"/> that the state uses too. A snapshot would not free it.</summary>
    private long _sharedBytes;
    private long _sharedAtBegin;
    private long _entriesAtBegin;
    private long _bytesAtBegin;
    private long _memoryAtBegin;
    private long _memoryAtFirstTry;
    private bool _wasTriedBeforeRestart;

    internal SnapshotSchedule(NodeOptions options, LogIndex last)
    {
        _options = options;
        LastIndex = last;
    }

    /// <summary>The entry at which the last snapshot was begun.</summary>
    public LogIndex LastIndex { get; private set; }

    public bool IsRunning { get; private set; }

    /// <summary>Entries applied since the last snapshot.</summary>
    public long Entries { get; private set; }

    /// <summary>Their bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>These entries take less memory than the log may have, so a snapshot that is due may wait.</summary>
    /// <remarks>
    /// Bytes that they share with the state do not count. After a compaction, only the log may hold those bytes. So
    /// they do count when the log reaches the size that is allowed for a state at its quota.
    /// </remarks>
    public bool MayWait =>
        (MemoryBytes < LogBytesFor(_options.QuotaBytes) ? OwnMemoryBytes : MemoryBytes) < _options.SnapshotLogBytes;

    /// <summary>The memory that a snapshot would free, at most.</summary>
    public long OwnMemoryBytes => MemoryBytes - _sharedBytes;

    /// <summary>Their memory: each has at least <see cref="LogEntry.MemoryBytesMin"/> bytes.</summary>
    internal long MemoryBytes { get; private set; }

    /// <summary>The last snapshot has failed.</summary>
    internal bool IsFailing { get; set; }

    /// <summary>An earlier try has failed, or the end of the process has interrupted it.</summary>
    internal bool WasTried => IsFailing || _wasTriedBeforeRestart;

    /// <summary>
    /// The memory of the entries that were applied since the running snapshot began, or the first of the failed ones.
    /// </summary>
    internal long BytesSinceFirstTry => MemoryBytes - _memoryAtFirstTry;

    /// <param name="stateBytes">The size of the state that a snapshot would write.</param>
    public bool IsDue(long stateBytes) =>
        !IsRunning
        && (Entries >= _options.SnapshotEntries || Bytes >= _options.SnapshotLogBytes)
        && (Bytes >= LogBytesFor(stateBytes) || Entries * LogEntry.MemoryBytesMin >= _options.UntrimmedBytesMax);

    internal void Count(in LogEntry entry)
    {
        Entries++;
        Bytes += entry.Data.Length + EntryOverheadBytes;
        MemoryBytes += MemoryOf(entry);
    }

    /// <summary>The state has kept the data of this entry instead of a copy.</summary>
    internal void CountShared(in LogEntry entry) => _sharedBytes += MemoryOf(entry) - PlaceBytes;

    /// <summary>After a compaction, the state may drop the data of any earlier entry.</summary>
    internal void EndSharing() => (_sharedBytes, _sharedAtBegin) = (0, 0);

    /// <summary>A snapshot was due at this entry, and the process before this one has not written it.</summary>
    internal void NoteEarlierTry() => (_wasTriedBeforeRestart, _memoryAtFirstTry) = (true, MemoryBytes);

    internal void Begin(LogIndex index)
    {
        Invariant.Check(!IsRunning, "a snapshot was begun while another one is written");
        IsRunning = true;
        LastIndex = index;
        (_entriesAtBegin, _bytesAtBegin, _memoryAtBegin) = (Entries, Bytes, MemoryBytes);
        _sharedAtBegin = _sharedBytes;
        _memoryAtFirstTry = WasTried ? _memoryAtFirstTry : MemoryBytes;
    }

    internal void End(bool succeeded)
    {
        Invariant.Check(IsRunning, "a snapshot was ended that had not begun");
        IsRunning = false;
        IsFailing = _wasTriedBeforeRestart = false;
        if (succeeded)
        {
            Entries -= _entriesAtBegin;
            Bytes -= _bytesAtBegin;
            MemoryBytes -= _memoryAtBegin;
            _sharedBytes -= _sharedAtBegin;
        }
    }

    internal void Restart(LogIndex index)
    {
        LastIndex = index;
        Entries = 0;
        Bytes = 0;
        MemoryBytes = 0;
        IsFailing = _wasTriedBeforeRestart = false;
        (_entriesAtBegin, _bytesAtBegin, _memoryAtBegin, _memoryAtFirstTry) = (0, 0, 0, 0);
        EndSharing();
    }

    private static long MemoryOf(in LogEntry entry) =>
        Math.Max(entry.Data.Length + EntryOverheadBytes, LogEntry.MemoryBytesMin);

    private long LogBytesFor(long stateBytes) =>
        Math.Min(stateBytes / _options.SnapshotStateShare, _options.SnapshotLogBytesMax);
}
