namespace Concord.Raft;

/// <summary>How the leader sends to a follower.</summary>
public enum ReplicationMode
{
    /// <summary>The leader does not know where the logs agree. It sends one message and waits for the answer.</summary>
    Probe = 0,

    /// <summary>
    /// The logs agree. The leader sends ahead without waiting, up to the limits for entries in flight.
    /// </summary>
    Replicate = 1,

    /// <summary>The follower needs a snapshot. The leader sends no entries until it has arrived or failed.</summary>
    Snapshot = 2,
}

/// <summary>
/// What the leader knows of one other member (nextIndex and matchIndex of figure 2), and the entries in flight to it.
/// <c>Match &lt; Next</c> always holds: the entries below <see cref="Next"/> were sent, and those up to
/// <see cref="Match"/> are durable there.
/// </summary>
internal sealed class Progress(MemberId id, LogIndex next)
{
    private readonly Queue<(LogIndex Last, long Bytes)> _inflight = [];

    /// <summary>The last probe was sent after the last regular heartbeat.</summary>
    private bool _isProbeRecent;

    public MemberId Id { get; } = id;

    public ReplicationMode Mode { get; private set; } = ReplicationMode.Probe;

    public LogIndex Match { get; private set; }

    public LogIndex Next
    {
        get;
        private set
        {
            var passed = value - field;
            Loaded = passed >= 0 && passed < Loaded.Length ? Loaded[(int)passed..] : default;
            field = value;
        }
    } = next;

    /// <summary>Entries from <see cref="Next"/> on that the host has read (see <see cref="LogUnloading"/>).</summary>
    public ReadOnlyMemory<LogEntry> Loaded { get; set; }

    /// <summary>The highest commit index that was sent.</summary>
    public LogIndex SentCommit { get; private set; }

    /// <summary>The last entry that a caller of this member waits for.</summary>
    public LogIndex Awaited { get; private set; }

    /// <summary>The index of the snapshot that is being sent.</summary>
    public LogIndex PendingSnapshot { get; private set; }

    /// <summary>A probe was sent. The next one waits for its answer, or for the answer to a heartbeat.</summary>
    public bool ProbeSent { get; private set; }

    /// <summary>True if the member was heard since the last quorum check.</summary>
    public bool Active { get; set; }

    /// <summary>The newest read round that it confirmed.</summary>
    public ulong ReadRound { get; set; }

    /// <summary>
    /// The value of <see cref="Match"/> when the last heartbeat was answered. If it has not changed since, messages
    /// were lost.
    /// </summary>
    public LogIndex MatchAtHeartbeat { get; set; }

    public long InflightBytes { get; private set; }

    public long InflightEntries => Mode == ReplicationMode.Replicate ? Next - Match - 1 : 0;

    public bool IsFull(RaftOptions options) =>
        InflightEntries >= options.MaxInflightEntries || InflightBytes >= options.MaxInflightBytes;

    public void Sent(ReadOnlySpan<LogEntry> entries, LogIndex commit)
    {
        SentCommit = RaftLog.Max(SentCommit, commit);
        if (Mode == ReplicationMode.Probe)
        {
            ProbeSent = _isProbeRecent = true;
        }
        else if (!entries.IsEmpty)
        {
            long bytes = 0;
            foreach (ref readonly var entry in entries)
            {
                bytes += RaftLog.Weigh(entry);
            }

            Next = entries[^1].Index.Next;
            _inflight.Enqueue((Next.Previous, bytes));
            InflightBytes += bytes;
        }
    }

    public void Await(LogIndex index) => Awaited = RaftLog.Max(Awaited, index);

    public void SentHeartbeat(LogIndex commit) => SentCommit = RaftLog.Max(SentCommit, commit);

    /// <summary>
    /// The follower holds the log up to <paramref name="index"/>. True if the leader did not know that yet.
    /// </summary>
    public bool Acknowledge(LogIndex index)
    {
        bool news = index > Match;
        Match = RaftLog.Max(Match, index);
        Next = RaftLog.Max(Next, index.Next);
        if (news)
        {
            ProbeSent = false;
        }

        while (_inflight.TryPeek(out var first) && first.Last <= Match)
        {
            InflightBytes -= _inflight.Dequeue().Bytes;
        }

        return news;
    }

    /// <summary>
    /// The follower lacks the entry <paramref name="refused"/>. Returns false if the answer is outdated: while
    /// replicating, if the entry was acknowledged since; while probing, if it does not answer the last probe; while a
    /// snapshot is being sent, always.
    /// </summary>
    public bool Refuse(LogIndex refused, LogIndex hint)
    {
        if (Mode == ReplicationMode.Replicate)
        {
            if (refused <= Match)
            {
                return false;
            }

            BecomeProbe();
            return true;
        }

        if (Mode == ReplicationMode.Snapshot || Next.Previous != refused)
        {
            return false;
        }

        Next = RaftLog.Max(RaftLog.Min(refused, hint.Next), Match.Next);
        SentCommit = RaftLog.Min(SentCommit, Next.Previous);
        ProbeSent = false;
        return true;
    }

    /// <summary>
    /// Continues after the snapshot if one was sent, otherwise after the last entry that is known to be there.
    /// </summary>
    public void BecomeProbe()
    {
        Next = Mode == ReplicationMode.Snapshot ? RaftLog.Max(Match.Next, PendingSnapshot.Next) : Match.Next;
        Enter(ReplicationMode.Probe);
        SentCommit = RaftLog.Min(SentCommit, Next.Previous);
    }

    public void BecomeReplicate()
    {
        Next = Match.Next;
        Enter(ReplicationMode.Replicate);
    }

    public void BecomeSnapshot(LogIndex snapshot)
    {
        Enter(ReplicationMode.Snapshot);
        PendingSnapshot = snapshot;
        Next = snapshot.Next;
        SentCommit = snapshot;
    }

    public void ForgetPendingSnapshot() => PendingSnapshot = LogIndex.Zero;

    /// <summary>Wait for an answer or a heartbeat before the next probe.</summary>
    public void HoldProbe() => ProbeSent = true;

    /// <summary>
    /// The follower has answered a heartbeat. Each read round has one too, so an unanswered probe is repeated only once
    /// per heartbeat interval. Otherwise each read would send a full message to a follower that takes no entries.
    /// </summary>
    public void AllowProbe() => ProbeSent &= _isProbeRecent;

    /// <summary>A heartbeat interval has ended.</summary>
    public void AgeProbe() => _isProbeRecent = false;

    private void Enter(ReplicationMode mode)
    {
        Mode = mode;
        ProbeSent = _isProbeRecent = false;
        PendingSnapshot = LogIndex.Zero;
        _inflight.Clear();
        InflightBytes = 0;
    }
}

/// <summary>What the leader knows of one other member, for status output.</summary>
/// <param name="Match">The last entry that is durable there.</param>
/// <param name="Active">True if the member was heard since the last quorum check.</param>
public readonly record struct FollowerStatus(
    MemberId Member,
    ReplicationMode Mode,
    LogIndex Match,
    LogIndex Next,
    bool Active
);
