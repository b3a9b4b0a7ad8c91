namespace Concord.Raft;

public enum EntryKind : byte
{
    /// <summary>A command of the state machine.</summary>
    Command = 0,

    /// <summary>The group's new configuration (section 6), as <see cref="MembershipCodec"/> writes it.</summary>
    Membership = 1,

    /// <summary>The entry without data that a leader starts its term with (section 8).</summary>
    Empty = 2,
}

/// <summary>One entry of the replicated log.</summary>
public readonly record struct LogEntry(LogIndex Index, Term Term, EntryKind Kind, ReadOnlyMemory<byte> Data)
{
    /// <summary>
    /// What a short entry counts towards a limit of memory. Its data is an object of its own, its place in the
    /// log takes 40 bytes, and the garbage collector needs room too.
    /// </summary>
    public const int MemoryBytesMin = 192;
}

/// <summary>What a member must remember across restarts besides its log (figure 2, "persistent state").</summary>
/// <param name="Commit">A lower bound that shortens the replay after a restart. Safety does not depend on it.</param>
public readonly record struct HardState(Term Term, MemberId Vote, LogIndex Commit);

/// <summary>
/// The configuration: who belongs to the group. With <see cref="OutgoingVoters"/> it is a joint configuration, and
/// every decision needs a majority of both lists of voters (section 6). All lists are sorted by id. A member is a voter
/// or a learner, not both.
/// </summary>
/// <param name="NextLearners">Voters of the outgoing half that become learners when the joint configuration
/// ends.</param>
/// <param name="AutoLeave">The leader ends the joint configuration by itself once it is committed.</param>
public sealed record Membership(
    IReadOnlyList<MemberId> Voters,
    IReadOnlyList<MemberId> OutgoingVoters,
    IReadOnlyList<MemberId> Learners,
    IReadOnlyList<MemberId> NextLearners,
    bool AutoLeave
)
{
    /// <summary>
    /// Bytes of the host about the members, such as names and addresses. Raft replicates, stores and compacts them with
    /// the configuration and does not read them. At most <see cref="MembershipCodec.MaxContextBytes"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    public static Membership Empty { get; } = new([], [], [], [], false);

    public bool IsJoint => OutgoingVoters.Count > 0;

    /// <summary>All votes are those of stores (<see cref="MemberId.IsStore"/>), and the servers are learners.</summary>
    public bool IsDecidedByStores =>
        Voters.Count > 0 && Voters.All(static id => id.IsStore) && OutgoingVoters.All(static id => id.IsStore);

    /// <summary>Whether a member may lead now.</summary>
    public bool MayLead(MemberId member) => MaySucceed(member) || (!member.IsStore && OutgoingVoters.Contains(member));

    /// <summary>
    /// Whether a member may lead, also after a joint configuration has ended: a server with a vote, or any server if
    /// all votes are those of stores.
    /// </summary>
    public bool MaySucceed(MemberId member) =>
        !member.IsStore && (Voters.Contains(member) || (IsDecidedByStores && Learners.Contains(member)));

    public static Membership Of(params IReadOnlyList<MemberId> voters) => Empty with { Voters = [.. voters.Order()] };
}

/// <summary>
/// Describes a snapshot. It holds the state after the entry <see cref="Index"/> was applied (section 7).
/// </summary>
public sealed record SnapshotMetadata(LogIndex Index, Term Term, Membership Membership);
