namespace Concord.Raft;

/// <summary>How the leader proves that it still leads before it serves a linearizable read.</summary>
public enum ReadMode
{
    /// <summary>A round of heartbeats to a quorum (thesis section 6.4). Needs no clock at all.</summary>
    Quorum = 0,

    /// <summary>
    /// A lease in ticks, renewed by each confirmed round (thesis section 6.4.1). It assumes that during one election
    /// timeout no member's clock gets ahead of the leader's by more than <see cref="RaftOptions.LeaseMarginTicks"/>.
    /// Pauses of the process between the check and the read count too. If this assumption is wrong, reads may be stale.
    /// </summary>
    Lease = 1,
}

/// <summary>The options of a <see cref="RaftCore"/>, with the reason for each limit.</summary>
public sealed record RaftOptions
{
    /// <summary>
    /// Where a store has the only vote, a new term is greater than the last one by a random step of at most this size.
    /// After a failover, the store may have forgotten an election, and make another server the leader. Both must not
    /// lead in the same term, because entries of one term count as equal. With this range, an equal term is unlikely
    /// enough, and terms stay small.
    /// </summary>
    public const int TermStepMax = 4096;

    public required MemberId Id { get; init; }

    /// <summary>
    /// The seed of all random choices. It must differ between members, or they time out together. It must also differ
    /// between starts of one member, because it identifies the answers to the reads that this run has forwarded.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>
    /// The election timeout in ticks. Each actual timeout is random, between this value and twice this value (section
    /// 5.2).
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>
    /// Ticks between heartbeats. With a tenth of the election timeout, a few lost heartbeats do no harm.
    /// </summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>
    /// A member asks for pre-votes before it starts an election. So a member that was cut off never raises the term
    /// (thesis section 9.6).
    /// </summary>
    public bool PreVote { get; init; } = true;

    /// <summary>
    /// A leader that hears no quorum for an election timeout steps down, and members that hear a leader refuse votes
    /// (thesis sections 6.2 and 4.2.3).
    /// </summary>
    public bool CheckQuorum { get; init; } = true;

    public ReadMode Reads { get; init; } = ReadMode.Quorum;

    /// <summary>A read lease is this much shorter than the election timeout.</summary>
    public int LeaseMarginTicks { get; init; } = 2;

    /// <summary>
    /// Upper bound of the random delay before the pre-vote that follows a refused connection to the leader. It is long
    /// enough that members seldom collide, and much shorter than the election timeout.
    /// </summary>
    public int QuickElectionTicks { get; init; } = 3;

    /// <summary>
    /// A leader transfers leadership when a write has taken this long, because its disk is failing. The others can
    /// commit without it, but its clients wait for entries that it cannot apply. The worst flush of a busy disk is
    /// shorter.
    /// </summary>
    public int SlowFlushTicks { get; init; } = 50;

    /// <summary>
    /// The most payload bytes in one AppendEntries. This is large enough that the cost of a message is small per byte,
    /// and small enough not to delay heartbeats.
    /// </summary>
    public int MaxMessageBytes { get; init; } = 1024 * 1024;

    /// <summary>The most data in one entry. The message codec could not send a larger one.</summary>
    public int MaxEntryBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>Entries in flight to one follower. They must be sent again when the connection breaks.</summary>
    public int MaxInflightEntries { get; init; } = 8192;

    /// <summary>Bytes in flight to one follower. This bounds the send buffers for a slow one.</summary>
    public long MaxInflightBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The most bytes that are proposed and not committed, or not durable on the leader. This limits the leader's
    /// memory while there is no quorum or its disk is slow.
    /// </summary>
    public long MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Bytes of entries that the host was given to apply and has not reported as applied. This bounds the work of one
    /// turn.
    /// </summary>
    public long MaxApplyBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Entries kept before a snapshot so that a follower that is a little late needs no snapshot.</summary>
    public int CatchUpEntries { get; init; } = 5000;

    /// <summary>
    /// The same limit as <see cref="CatchUpEntries"/> in bytes. It saves memory when entries are large.
    /// </summary>
    public long CatchUpBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Even an empty entry needs memory, so <see cref="CatchUpBytes"/> also limits their number.</summary>
    internal int KeptEntries => (int)Math.Min(CatchUpEntries, CatchUpBytes / LogEntry.MemoryBytesMin);

    /// <summary>
    /// The most bytes of entries that stay for a follower while it receives a snapshot. A slow transfer would otherwise
    /// fill the leader's memory. Beyond this, the follower needs another snapshot afterwards.
    /// </summary>
    public long TransferLogBytes { get; init; } = long.MaxValue;

    /// <summary>Readers that wait for a read round. Any more are refused.</summary>
    public int MaxPendingReads { get; init; } = 65_536;

    /// <summary>
    /// Read rounds in flight. Several of them hide the network's latency, and the limit avoids a heartbeat for each
    /// step.
    /// </summary>
    public int MaxReadRounds { get; init; } = 4;

    /// <inheritdoc cref="MaxMembers"/>
    public const int UsualMembersMax = 31;

    /// <summary>Members of all kinds. More voters make commits slower, not safer.</summary>
    public int MaxMembers { get; init; } = UsualMembersMax;

    /// <summary>
    /// The load counts as heavy if this many entries are committed together. Their callers will soon send more.
    /// </summary>
    internal int HeavyLoadEntries { get; init; } = 8;

    /// <summary>None, except in tests that check that the simulator finds these bugs.</summary>
    internal BrokenRules Broken { get; init; }

    /// <summary>All faults, each with the field and the remedy. Empty if there is none.</summary>
    public IReadOnlyList<string> Validate()
    {
        List<string> errors = [];
        Require(errors, !Id.IsNone, $"{nameof(Id)} must not be zero: give each member its own number.");
        Require(errors, HeartbeatTicks >= 1, $"{nameof(HeartbeatTicks)} must be at least 1.");
        Require(
            errors,
            ElectionTicks > HeartbeatTicks,
            $"{nameof(ElectionTicks)} ({ElectionTicks}) must be greater than "
                + $"{nameof(HeartbeatTicks)} ({HeartbeatTicks}): use about ten times as many."
        );
        Require(errors, QuickElectionTicks >= 1, $"{nameof(QuickElectionTicks)} must be at least 1.");
        Require(errors, SlowFlushTicks >= 1, $"{nameof(SlowFlushTicks)} must be at least 1.");
        Require(errors, MaxMessageBytes >= 1, $"{nameof(MaxMessageBytes)} must be at least 1.");
        Require(
            errors,
            MaxEntryBytes is >= 1 and <= MessageCodec.MaxEntryBytes,
            $"{nameof(MaxEntryBytes)} must be between 1 and {MessageCodec.MaxEntryBytes}: "
                + $"the message codec does not accept more."
        );
        Require(errors, MaxInflightEntries >= 1, $"{nameof(MaxInflightEntries)} must be at least 1.");
        Require(
            errors,
            MaxInflightBytes >= MaxMessageBytes,
            $"{nameof(MaxInflightBytes)} ({MaxInflightBytes}) must be at least "
                + $"{nameof(MaxMessageBytes)} ({MaxMessageBytes}): otherwise no full message could be sent."
        );
        Require(errors, MaxUncommittedBytes >= 1, $"{nameof(MaxUncommittedBytes)} must be at least 1.");
        Require(errors, MaxApplyBytes >= 1, $"{nameof(MaxApplyBytes)} must be at least 1.");
        Require(errors, CatchUpEntries >= 0, $"{nameof(CatchUpEntries)} must not be negative.");
        Require(errors, CatchUpBytes >= 0, $"{nameof(CatchUpBytes)} must not be negative.");
        Require(errors, TransferLogBytes >= 0, $"{nameof(TransferLogBytes)} must not be negative.");
        Require(errors, MaxPendingReads >= 1, $"{nameof(MaxPendingReads)} must be at least 1.");
        Require(errors, MaxReadRounds >= 1, $"{nameof(MaxReadRounds)} must be at least 1.");
        Require(
            errors,
            MaxMembers is >= 1 and <= MembershipCodec.MaxMembers,
            $"{nameof(MaxMembers)} must be between 1 and {MembershipCodec.MaxMembers}."
        );
        if (Reads == ReadMode.Lease)
        {
            Require(
                errors,
                CheckQuorum,
                $"{nameof(Reads)} = {ReadMode.Lease} needs {nameof(CheckQuorum)}: "
                    + $"without it another leader may be elected during the lease."
            );
            Require(
                errors,
                LeaseMarginTicks >= 1 && LeaseMarginTicks < ElectionTicks,
                $"{nameof(LeaseMarginTicks)} ({LeaseMarginTicks}) must be at "
                    + $"least 1 and below {nameof(ElectionTicks)} ({ElectionTicks})."
            );
        }

        return errors;
    }

    private static void Require(List<string> errors, bool condition, string error)
    {
        if (!condition)
        {
            errors.Add(error);
        }
    }
}
