namespace Concord.Raft;

/// <summary>
/// The log from the entry after <see cref="Base"/> on, and how far writing, committing and applying have come:
/// <code>
///   Base ≤ Unloaded ≤ Applied ≤ Applying ≤ min(Committed, Persisted)    Persisted ≤ Written ≤ Last    Committed ≤ Last
/// </code>
/// Slices stay valid and never change.
/// </summary>
internal sealed class RaftLog
{
    private const int EntryOverheadBytes = 32;
    private UnloadedEntries _unloaded = new();
    private EntryChunks _entries = new();

    public RaftLog(SnapshotMetadata snapshot, ReadOnlySpan<LogEntry> entries, LogIndex committed)
    {
        Snapshot = snapshot;
        (Base, BaseTerm) = (snapshot.Index, snapshot.Term);
        Applied = Applying = snapshot.Index;
        foreach (ref readonly var entry in entries)
        {
            Append(entry);
        }

        Invariant.Check(
            committed <= LastIndex,
            $"the recovered commit index {committed} lies beyond the log's end {LastIndex}"
        );
        Committed = Max(committed, snapshot.Index);
        Written = Persisted = LastIndex;
    }

    /// <summary>The last entry that is no longer in the log.</summary>
    public LogIndex Base { get; private set; }

    public Term BaseTerm { get; private set; }

    /// <summary>
    /// The newest snapshot in storage. The entries from <see cref="Base"/> to its index are kept for late followers.
    /// </summary>
    public SnapshotMetadata Snapshot { get; private set; }

    public LogIndex FirstIndex => Base.Next;

    /// <summary>The last entry whose data is not in memory. Slices must begin after it.</summary>
    public LogIndex Unloaded => Base + _unloaded.Count;

    public LogIndex LastIndex => Unloaded + _entries.Count;

    public Term LastTerm => _entries.Count == 0 ? TermAt(Unloaded)!.Value : _entries[^1].Term;

    public LogIndex Committed { get; private set; }

    /// <summary>The last entry that the host was given to write.</summary>
    public LogIndex Written { get; private set; }

    /// <summary>The last entry that is durable on this member and was not overwritten since.</summary>
    public LogIndex Persisted { get; private set; }

    /// <summary>The last entry that the host was given to apply.</summary>
    public LogIndex Applying { get; private set; }

    public LogIndex Applied { get; private set; }

    /// <summary>The weight of the applied entries that are not unloaded.</summary>
    public long AppliedBytes { get; private set; }

    public long ApplyingBytes { get; private set; }

    /// <summary>What an entry counts against the limits in bytes. An empty entry counts too.</summary>
    public static long Weigh(in LogEntry entry) => Weigh(entry.Data);

    public static long Weigh(ReadOnlyMemory<byte> data) => data.Length + EntryOverheadBytes;

    /// <summary>Term of an entry, the base included; null when compacted away or not there yet.</summary>
    public Term? TermAt(LogIndex index)
    {
        if (index < Base || index > LastIndex)
        {
            return null;
        }

        return index == Base ? BaseTerm
            : index <= Unloaded ? _unloaded.TermAt((int)(index - FirstIndex))
            : _entries[Slot(index)].Term;
    }

    public bool Holds(LogIndex index, Term term) => TermAt(index) == term;

    /// <summary>The voter's comparison (section 5.4.1): the later last term wins, then the longer log.</summary>
    public bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    /// <summary>
    /// The greatest index not above <paramref name="index"/> whose term is not above <paramref name="term"/>. If
    /// another log has <paramref name="term"/> at <paramref name="index"/>, this is the last place where the two logs
    /// may agree.
    /// </summary>
    public (LogIndex Index, Term Term) LastNotAbove(LogIndex index, Term term)
    {
        for (; index > Base; index = index.Previous)
        {
            if (TermAt(index) is { } here && here <= term)
            {
                return (index, here);
            }
        }

        return index == Base && BaseTerm <= term ? (Base, BaseTerm) : (index, Term.Zero);
    }

    public void Append(in LogEntry entry)
    {
        Invariant.Check(
            entry.Index == LastIndex.Next,
            $"entry {entry.Index} does not follow the log's end {LastIndex}"
        );
        Invariant.Check(entry.Term >= LastTerm, $"entry {entry.Index} has term {entry.Term} after term {LastTerm}");
        _entries.Add(entry);
    }

    /// <summary>Drops the entries from <paramref name="index"/> on. They no longer count as durable.</summary>
    public void TruncateFrom(LogIndex index)
    {
        Invariant.Check(index > Committed, $"truncation at {index} would drop committed entries (commit {Committed})");
        _entries.DropFrom(Slot(index));
        Written = Min(Written, LastIndex);
        Persisted = Min(Persisted, LastIndex);
    }

    /// <summary>
    /// Entries from <paramref name="from"/> on: at least one if there is one, then as many as the limits allow.
    /// </summary>
    public ReadOnlyMemory<LogEntry> Slice(LogIndex from, LogIndex to, long maxBytes, long maxEntries = int.MaxValue)
    {
        if (from > to)
        {
            return default;
        }

        int start = Slot(from),
            end = Slot(to) + 1,
            next = start + 1;
        long bytes = Weigh(_entries[start]);
        while (next < end && next - start < maxEntries && (bytes += Weigh(_entries[next])) <= maxBytes)
        {
            next++;
        }

        return _entries.Slice(start, next - start);
    }

    public void CommitTo(LogIndex index)
    {
        Invariant.Check(index >= Committed, $"the commit index went back from {Committed} to {index}");
        Invariant.Check(index <= LastIndex, $"commit index {index} lies beyond the log's end {LastIndex}");
        Committed = index;
    }

    /// <summary>Takes the entries that the host was not given to write yet.</summary>
    public ReadOnlyMemory<LogEntry> TakeUnwritten()
    {
        var entries = Written < LastIndex ? Slice(Written.Next, LastIndex, long.MaxValue) : default;
        Written = LastIndex;
        return entries;
    }

    public void PersistedTo(LogIndex index)
    {
        Invariant.Check(index <= Written, $"entry {index} was reported durable but only {Written} was written");
        Persisted = Max(Persisted, index);
    }

    /// <summary>
    /// Takes entries that are committed and durable on this member, up to the bytes that the host may apply at once. A
    /// larger entry is taken alone.
    /// </summary>
    public ReadOnlyMemory<LogEntry> TakeApplicable(long maxBytesUnderWay)
    {
        var end = Min(Committed, Persisted);
        bool room =
            Applying < end && (ApplyingBytes == 0 || ApplyingBytes + Weigh(this[Applying.Next]) <= maxBytesUnderWay);
        if (!room)
        {
            return default;
        }

        var entries = Slice(Applying.Next, end, maxBytesUnderWay - ApplyingBytes);
        foreach (ref readonly var entry in entries.Span)
        {
            ApplyingBytes += Weigh(entry);
        }

        Applying += entries.Length;
        return entries;
    }

    public void AppliedTo(LogIndex index)
    {
        Invariant.Check(
            index >= Applied && index <= Applying,
            $"applied {index} is not between {Applied} and {Applying}, which was handed out"
        );
        for (var i = Max(Applied, Base).Next; i <= index; i = i.Next)
        {
            var weight = Weigh(_entries[Slot(i)]);
            ApplyingBytes -= weight;
            AppliedBytes += weight;
        }

        Applied = index;
    }

    /// <summary>
    /// Replaces the whole log by a received snapshot (section 7, figure 13 step 7). Nothing counts as durable until the
    /// snapshot's write does. <see cref="Applied"/> stays as it is until the host has loaded the snapshot.
    /// </summary>
    public void Restore(SnapshotMetadata snapshot)
    {
        Invariant.Check(
            snapshot.Index > Committed,
            $"a snapshot at {snapshot.Index} would take back the commit of {Committed}"
        );
        (_unloaded, _entries, AppliedBytes) = (new(), new(), 0);
        Snapshot = snapshot;
        (Base, BaseTerm) = (snapshot.Index, snapshot.Term);
        Committed = Written = Applying = snapshot.Index;
        Persisted = LogIndex.Zero;
        ApplyingBytes = 0;
    }

    /// <summary>
    /// Drops the entries up to <paramref name="dropTo"/>, because storage has a snapshot at
    /// <paramref name="snapshot"/>.
    /// </summary>
    public void Compact(SnapshotMetadata snapshot, LogIndex dropTo)
    {
        Invariant.Check(
            snapshot.Index <= Applied,
            $"a snapshot at {snapshot.Index} is ahead of what is applied ({Applied})"
        );
        Invariant.Check(
            dropTo <= snapshot.Index && dropTo >= Base,
            $"compaction to {dropTo} is outside {Base}..{snapshot.Index}"
        );
        Snapshot = snapshot;
        var term = TermAt(dropTo)!.Value;
        var dropped = (int)(dropTo - Base);
        if (dropped > 0)
        {
            var loaded = Math.Max(0, dropped - _unloaded.Count);
            for (var slot = 0; slot < loaded; slot++)
            {
                AppliedBytes -= Weigh(_entries[slot]);
            }

            _entries.DropBefore(loaded);
            _unloaded.DropBefore(dropped - loaded);
            (Base, BaseTerm) = (dropTo, term);
        }
    }

    /// <summary>Drops the data of the oldest applied entries, until the others are within both limits.</summary>
    /// <param name="last">Later entries stay.</param>
    public void Unload(LogIndex last, int keptEntries, long keptBytes)
    {
        var count = 0;
        for (; Unloaded < last && (Applied - Unloaded > keptEntries || AppliedBytes > keptBytes); count++)
        {
            AppliedBytes -= Weigh(_entries[count]);
            _unloaded.Add(_entries[count]);
        }

        if (count > 0)
        {
            _entries.DropBefore(count);
        }
    }

    /// <summary>
    /// The last entry that may be dropped. The entries between it and the snapshot stay for late followers, within both
    /// limits.
    /// </summary>
    public LogIndex CatchUpStart(LogIndex snapshot, int maxEntries, long maxBytes)
    {
        var index = snapshot;
        for (long bytes = 0; index > Base && snapshot - index < maxEntries; index = index.Previous)
        {
            bytes += index <= Unloaded ? _unloaded.WeightAt((int)(index - FirstIndex)) : Weigh(this[index]);
            if (bytes > maxBytes)
            {
                break;
            }
        }

        return index;
    }

    public LogEntry this[LogIndex index] => _entries[Slot(index)];

    public static LogIndex Min(LogIndex a, LogIndex b) => a < b ? a : b;

    public static LogIndex Max(LogIndex a, LogIndex b) => a > b ? a : b;

    private int Slot(LogIndex index)
    {
        Invariant.Check(
            index > Unloaded && index <= LastIndex,
            $"entry {index} is outside the log in memory {Unloaded.Next}..{LastIndex}"
        );
        return (int)(index - Unloaded) - 1;
    }
}
