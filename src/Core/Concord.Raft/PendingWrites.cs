namespace Concord.Raft;

/// <summary>
/// The writes that the host was given and has not reported as durable. They solve the ABA problem of stale
/// acknowledgements:
/// <code>
///   1. term 1: entries 5..7 are handed out as write 10.
///   2. term 2: a new leader overwrites 6; entries 6..7 of term 2 are handed out as write 11.
///   3. write 10 is reported durable.
/// </code>
/// If the report named an index, entry 7 would count as durable. But the durable entries 6 and 7 are not those in the
/// log now, so acknowledging them would be wrong, also if a later leader brings the first entries back. Therefore a
/// report names the write. Write numbers are never reused. And a truncation lowers the last entry of every pending
/// write: after step 2, write 10 makes entries durable up to 5 only.
/// </summary>
internal sealed class PendingWrites
{
    private readonly record struct Pending(
        ulong Sequence,
        LogIndex LastIndex,
        HardState? HardState,
        SnapshotMetadata? Snapshot,
        IReadOnlyList<RaftMessage> SendAfter
    );

    private readonly List<Pending> _writes = [];
    private ulong _issued;
    private ulong _durable;

    public bool Any => _writes.Count > 0;

    /// <summary>The sequence number of the oldest write in progress; 0 if there is none.</summary>
    public ulong Oldest => Any ? _writes[0].Sequence : 0;

    public ulong Issue(
        LogIndex lastIndex,
        HardState? hardState,
        SnapshotMetadata? snapshot,
        IReadOnlyList<RaftMessage> sendAfter
    )
    {
        _writes.Add(new Pending(++_issued, lastIndex, hardState, snapshot, sendAfter));
        return _issued;
    }

    /// <summary>The same acknowledgement waits for one of these writes already.</summary>
    public bool WillAcknowledge(RaftMessage message) =>
        message is RaftMessage.AppendEntriesResponse && _writes.Exists(write => write.SendAfter.Contains(message));

    /// <summary>The log was cut after <paramref name="last"/>.</summary>
    public void CutTo(LogIndex last)
    {
        for (int i = 0; i < _writes.Count; i++)
        {
            if (_writes[i].LastIndex > last)
            {
                _writes[i] = _writes[i] with { LastIndex = last };
            }
        }
    }

    /// <summary>A snapshot replaced the log, so the entries of pending writes no longer count.</summary>
    public void ForgetEntries() => CutTo(LogIndex.Zero);

    /// <summary>All writes up to <paramref name="sequence"/> are durable. Returns what they made durable.</summary>
    public DurableState Complete(ulong sequence)
    {
        Invariant.Check(sequence <= _issued, $"write {sequence} was reported durable but only {_issued} were issued");
        var result = default(DurableState);
        if (sequence <= _durable)
        {
            return result;
        }

        int done = (int)(sequence - _durable);
        for (int i = 0; i < done; i++)
        {
            var write = _writes[i];
            result = new DurableState(
                RaftLog.Max(result.LastIndex, write.LastIndex),
                write.HardState ?? result.HardState,
                write.Snapshot ?? result.Snapshot
            );
        }

        _writes.RemoveRange(0, done);
        _durable = sequence;
        return result;
    }
}

/// <param name="LastIndex">Entries up to here are durable and in the log; zero if no entries were written.</param>
internal readonly record struct DurableState(LogIndex LastIndex, HardState? HardState, SnapshotMetadata? Snapshot);
