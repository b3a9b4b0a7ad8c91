namespace Concord.Raft;

/// <summary>
/// The state that a member has in every role (figure 2, "state"). The parts of the core that hold the rules share it:
/// <see cref="Elections"/>, <see cref="Following"/>, <see cref="Replication"/>, <see cref="ReadRounds"/>,
/// <see cref="ForwardedReads"/>. Only <see cref="RaftCore"/> changes the role.
/// </summary>
internal sealed class MemberState
{
    private SplitMix _random;

    public MemberState(RaftOptions options, RecoveredState recovered)
    {
        Options = options;
        Term = recovered.HardState.Term;
        Vote = recovered.HardState.Vote;
        Log = new RaftLog(recovered.Snapshot, recovered.Entries.Span, recovered.HardState.Commit);
        Invariant.Check(
            Log.LastTerm <= Term,
            $"the log's last term {Log.LastTerm} is ahead of the recovered term {Term}"
        );
        Memberships = new MembershipHistory(recovered.Snapshot);
        foreach (ref readonly var entry in recovered.Entries.Span)
        {
            if (entry.Kind == EntryKind.Membership)
            {
                Memberships.Append(entry);
            }
        }

        Written = Durable = recovered.HardState;
        _random = new SplitMix(options.Seed);
        Session = _random.Next();
        ResetElectionTimer();
    }

    public RaftOptions Options { get; }

    public MemberId Id => Options.Id;

    /// <summary>Identifies this run of the member.</summary>
    public ulong Session { get; }

    public Term Term { get; set; }

    public MemberId Vote { get; set; }

    public RaftRole Role { get; set; }

    public MemberId Leader { get; set; }

    public RaftLog Log { get; }

    public MembershipHistory Memberships { get; }

    public PendingWrites Writes { get; } = new();

    public Outbox Outbox { get; } = new();

    /// <summary>
    /// The hard state that was last given to the host, and the last one that the host reported as durable.
    /// </summary>
    public HardState Written { get; set; }

    public HardState Durable { get; set; }

    /// <summary>
    /// Ticks since this member last heard the leader, gave a vote or started an election. On a leader: ticks since the
    /// last quorum check.
    /// </summary>
    public long ElectionElapsed { get; set; }

    public int ElectionTimeout { get; private set; }

    public bool IsLeader => Role == RaftRole.Leader;

    public Membership Membership => Memberships.Current;

    public bool CommittedInTerm => Log.TermAt(Log.Committed) == Term;

    public bool Breaks(BrokenRules rule) => (Options.Broken & rule) != 0;

    /// <summary>The timeout is random in [T, 2T), so that split votes are rare and end soon (section 5.2).</summary>
    public void ResetElectionTimer() =>
        ResetElectionTimer(Options.ElectionTicks + _random.Below(Options.ElectionTicks));

    public void ResetElectionTimer(int timeout)
    {
        ElectionElapsed = 0;
        ElectionTimeout = timeout;
    }

    /// <summary>A number in [1, <paramref name="bound"/>].</summary>
    public int Random(int bound) => 1 + _random.Below(bound);

    public void Append(in LogEntry entry)
    {
        Log.Append(entry);
        if (entry.Kind == EntryKind.Membership)
        {
            Memberships.Append(entry);
            Outbox.Memberships.Add(Memberships.Newest);
        }
    }

    /// <summary>
    /// Removes the end of the log, which conflicts with the leader's log (section 5.3), and the configurations in it.
    /// </summary>
    public void TruncateFrom(LogIndex index)
    {
        Log.TruncateFrom(index);
        if (!Breaks(BrokenRules.CountsStaleFlushes))
        {
            Writes.CutTo(Log.LastIndex);
        }

        if (Memberships.TruncateFrom(index))
        {
            Outbox.Memberships.Add(Memberships.Newest);
        }
    }

    public void Restore(SnapshotMetadata snapshot)
    {
        Log.Restore(snapshot);
        Writes.ForgetEntries();
        Memberships.Reset(snapshot);
        Outbox.Memberships.Add(Memberships.Newest);
        Outbox.Snapshot = snapshot;
    }
}

/// <summary>The decisions of the core's parts since the host last took the effects.</summary>
internal sealed class Outbox
{
    public List<RaftMessage> Now { get; } = [];

    /// <summary>
    /// Messages that must wait for the write: votes, requests for votes, and acknowledgements of entries.
    /// </summary>
    public List<RaftMessage> AfterPersist { get; } = [];

    public List<ReadResult> Reads { get; } = [];

    public List<MembershipEntry> Memberships { get; } = [];

    /// <summary>A received snapshot that must be written.</summary>
    public SnapshotMetadata? Snapshot { get; set; }

    /// <summary>A durable snapshot that must be loaded.</summary>
    public SnapshotMetadata? Install { get; set; }
}
