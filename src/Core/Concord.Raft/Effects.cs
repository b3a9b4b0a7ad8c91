namespace Concord.Raft;

/// <summary>
/// What the host has to do after a step. The safety of the protocol depends on this order, and the separate lists make
/// it hard to get wrong:
/// <list type="number">
/// <item><see cref="SendNow"/> depends only on what is durable already. Send it at once, also during a flush. A
/// leader's AppendEntries are here (thesis 10.2.1), so that the leader and its followers flush at the same time. The
/// leader's own log counts for the commit only after <see cref="RaftCore.Persisted"/>, also in a group of one.</item>
/// <item>
/// <see cref="Write"/> must be made durable, in the order of the sequence numbers. Only then may its
/// <see cref="LogWrite.SendAfter"/> be sent, and <see cref="RaftCore.Persisted"/> is called. The host need not wait
/// before the next step: several writes may be in flight.
/// </item>
/// <item><see cref="Install"/>, if any, replaces the state machine; then <see cref="Apply"/> is applied in order; then
/// <see cref="RaftCore.Applied"/> is called. Both are committed and durable on this member already.</item>
/// <item><see cref="Reads"/> are answered when the state machine has applied their index.</item>
/// </list>
/// The next <see cref="RaftCore.TakeEffects()"/> reuses the object and its lists. Entries, messages and writes are
/// immutable and may be kept.
/// </summary>
public sealed class Effects
{
    internal List<RaftMessage> SendNowList { get; } = [];

    internal List<ReadResult> ReadsList { get; } = [];

    internal List<MembershipEntry> MembershipsList { get; } = [];

    public IReadOnlyList<RaftMessage> SendNow => SendNowList;

    public LogWrite? Write { get; internal set; }

    /// <summary>
    /// A snapshot from the leader that is durable now. The host loads it, and then reports its index as applied.
    /// </summary>
    public SnapshotMetadata? Install { get; internal set; }

    /// <summary>Committed entries, in order, each returned once.</summary>
    public ReadOnlyMemory<LogEntry> Apply { get; internal set; }

    public IReadOnlyList<ReadResult> Reads => ReadsList;

    /// <summary>The new role, term and leader, if one of them has changed.</summary>
    public RoleChange? RoleChange { get; internal set; }

    /// <summary>
    /// Configurations that took effect in this step, oldest first. The last one is in force. They are not committed
    /// yet. Use them to connect to new members, but take the list of members from <see cref="Apply"/>.
    /// </summary>
    public IReadOnlyList<MembershipEntry> Memberships => MembershipsList;

    public bool IsEmpty =>
        SendNow.Count == 0
        && Write is null
        && Install is null
        && Apply.IsEmpty
        && Reads.Count == 0
        && RoleChange is null
        && Memberships.Count == 0;

    internal void Clear()
    {
        SendNowList.Clear();
        ReadsList.Clear();
        MembershipsList.Clear();
        Write = null;
        Install = null;
        Apply = default;
        RoleChange = null;
    }
}

/// <summary>
/// One write to storage. The snapshot replaces the whole log. Then the entries replace what the log holds from the
/// first of them on. The hard state comes last. After a crash, each of these steps has happened completely or not at
/// all, in this order.
/// </summary>
/// <param name="Sequence">
/// The number of the write, which <see cref="RaftCore.Persisted"/> reports. It rises by one with each write.
/// </param>
/// <param name="Snapshot">A received snapshot that is complete and becomes the member's own.</param>
/// <param name="HardState">
/// Null when unchanged. A write with a snapshot always has it, so that it can replace all writes before it.
/// </param>
/// <param name="SendAfter">Messages that must not be sent before the write is durable.</param>
public sealed record LogWrite(
    ulong Sequence,
    SnapshotMetadata? Snapshot,
    ReadOnlyMemory<LogEntry> Entries,
    HardState? HardState,
    IReadOnlyList<RaftMessage> SendAfter
)
{
    /// <summary>False for a write that only waits for the ones before it.</summary>
    public bool MustFlush => Snapshot is not null || !Entries.IsEmpty || HardState is not null;
}

public enum ReadOutcome
{
    /// <summary>The read can be answered from the state machine when that has applied the index.</summary>
    Ready = 0,

    /// <summary>No leader is known, or it changed before it answered. Ask again with a new read.</summary>
    LeaderLost = 1,

    /// <summary>Too many readers wait; nothing was started.</summary>
    Overloaded = 2,
}

/// <param name="Index">Meaningful only when <see cref="ReadOutcome.Ready"/>.</param>
public readonly record struct ReadResult(ulong ReadId, ReadOutcome Outcome, LogIndex Index);

public enum RaftRole
{
    /// <summary>A follower. This includes a learner, which is a follower without a vote.</summary>
    Follower = 0,
    PreCandidate = 1,
    Candidate = 2,
    Leader = 3,
}

/// <param name="Leader"><see cref="MemberId.None"/> when unknown.</param>
public readonly record struct RoleChange(RaftRole Role, Term Term, MemberId Leader);
