namespace Concord.Raft;

/// <summary>
/// Lets the host keep applied entries only in its storage. They remain a part of the log. If a follower needs them, the
/// host reads them while the member continues. A host that never calls <see cref="Unload"/> can ignore this class.
/// </summary>
public sealed class LogUnloading
{
    private readonly MemberState _state;
    private readonly Replication _replication;

    internal LogUnloading(MemberState state, Replication replication) => (_state, _replication) = (state, replication);

    /// <summary>
    /// The entries that a follower waits for, or null. The host gives some of them to <see cref="Loaded"/>, from the
    /// first one on.
    /// </summary>
    public (LogIndex First, LogIndex Last)? Wanted
    {
        get
        {
            // The follower that lacks least comes first, because it can soonest help to commit.
            var (followers, first) = (_replication.Followers, LogIndex.Zero);
            for (var i = 0; i < followers.Count; i++)
            {
                first = Waits(followers[i]) ? RaftLog.Max(first, followers[i].Next) : first;
            }

            return first > LogIndex.Zero ? (first, _state.Log.Unloaded) : null;
        }
    }

    /// <summary>The memory of the applied entries that still have their data, at most.</summary>
    public long AppliedBytes =>
        _state.Log.AppliedBytes + (Math.Max(0, _state.Log.Applied - _state.Log.Unloaded) * LogEntry.MemoryBytesMin);

    /// <summary>Storage should keep the entries from here on, although a snapshot may cover them.</summary>
    public LogIndex? NeededFrom => _replication.Followers.Any(NeedsUnloaded) ? _state.Log.FirstIndex : null;

    /// <summary>Drops the data of applied entries beyond <see cref="RaftOptions.CatchUpEntries"/>.</summary>
    /// <param name="readableFrom">The first entry that the host can read.</param>
    public void Unload(LogIndex readableFrom)
    {
        var log = _state.Log;
        var last = log.Applied;
        foreach (var follower in _replication.Followers)
        {
            follower.Loaded = NeedsUnloaded(follower) ? follower.Loaded : default;

            // A follower that keeps up must not wait for the disk of the leader.
            if (
                follower.Mode == ReplicationMode.Replicate
                && follower.Match >= log.Unloaded
                && log.Applied - follower.Match <= _state.Options.MaxInflightEntries
            )
            {
                last = RaftLog.Min(last, follower.Match);
            }
        }

        if (readableFrom <= log.Unloaded.Next)
        {
            log.Unload(last, _state.Options.KeptEntries, _state.Options.CatchUpBytes);
        }
    }

    /// <summary>Takes consecutive entries from storage. They are ignored if no follower waits for them.</summary>
    public void Loaded(ReadOnlyMemory<LogEntry> entries)
    {
        var (log, first) = (_state.Log, entries.Span[0].Index);
        foreach (ref readonly var entry in entries.Span)
        {
            Invariant.Check(
                entry.Index <= log.Base || (entry.Index <= log.Unloaded && log.Holds(entry.Index, entry.Term)),
                $"storage has returned entry {entry.Index} of term {entry.Term}, which was not unloaded"
            );
        }

        foreach (var follower in _replication.Followers)
        {
            if (Waits(follower) && follower.Next >= first && follower.Next < first + entries.Length)
            {
                follower.Loaded = entries[(int)(follower.Next - first)..];
            }
        }
    }

    /// <summary>
    /// The host cannot read an entry that the newest snapshot covers. Followers that need it get that snapshot.
    /// </summary>
    public void ReportLost(LogIndex index)
    {
        var log = _state.Log;
        if (index > log.Base)
        {
            log.Compact(log.Snapshot, index);
            _state.Memberships.CompactTo(index);
        }
    }

    private bool NeedsUnloaded(Progress follower) =>
        follower.Next > _state.Log.Base && follower.Next <= _state.Log.Unloaded;

    private bool Waits(Progress follower) =>
        follower is { Mode: not ReplicationMode.Snapshot, ProbeSent: false, Loaded.IsEmpty: true }
        && NeedsUnloaded(follower);
}
