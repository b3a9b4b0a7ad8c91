using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>
/// A message between the members: Raft's messages, and client calls that only the leader can execute. The network
/// delivers each at most once, and the messages from one member to another in order.
/// </summary>
/// <remarks>
/// A call has a number that its sender never uses again, not even after a restart. A call is sent at most once, so the
/// leader never executes it twice.
/// </remarks>
internal abstract record PeerMessage
{
    private PeerMessage() { }

    /// <summary>The receiver sets it from the connection, so that no member can send in another's name.</summary>
    public MemberId From { get; init; }

    public sealed record Raft(RaftMessage Message) : PeerMessage;

    /// <summary>A snapshot that was received completely and is durable.</summary>
    /// <param name="Space">Null if the state has to be loaded from the file.</param>
    public sealed record Snapshot(RaftMessage.InstallSnapshot Message, KeySpace? Space) : PeerMessage;

    /// <summary>Asks the leader to append these commands to the log, one after the other.</summary>
    /// <param name="Numbers">The number of each command.</param>
    public sealed record Propose(IReadOnlyList<long> Numbers, ReadOnlyMemory<byte>[] Commands) : PeerMessage;

    /// <summary>
    /// Answers <see cref="Propose"/>. Either all commands are in the log, in their order, starting at
    /// <see cref="First"/>, or none is. It is sent before the entries, so that the other member knows which entries to
    /// wait for.
    /// </summary>
    public sealed record Proposed(IReadOnlyList<long> Numbers, RequestOutcome Outcome, LogIndex First, Term Term)
        : PeerMessage;

    /// <summary>Asks the leader to renew a lease or for its remaining time. It may be sent again.</summary>
    public sealed record LeaseCall(long Number, LeaseId Lease, bool Renew) : PeerMessage;

    public sealed record LeaseReply(long Number, RequestOutcome Outcome, long? Seconds) : PeerMessage;

    /// <summary>Asks the leader to change the members, or their names and addresses.</summary>
    /// <param name="Info">It omits the names and addresses that do not change.</param>
    public sealed record Change(
        long Number,
        IReadOnlyList<MemberChange> Changes,
        JointMode Mode,
        IReadOnlyDictionary<MemberId, MemberInfo> Info
    ) : PeerMessage;

    public sealed record ChangeReply(long Number, RequestOutcome Outcome, string? Reason) : PeerMessage;

    /// <summary>The hash of the sender's state after a log entry, see <see cref="StateCheck"/>.</summary>
    /// <param name="AuthChanges">The number of changes of users and roles in the state.</param>
    public sealed record StateHash(LogIndex Index, long Revision, long Compacted, long AuthChanges, uint Hash)
        : PeerMessage;

    /// <summary>Tells the other members whether the sender's disk is full or its quota is reached.</summary>
    public sealed record Condition(MemberCondition What) : PeerMessage;

    /// <summary>News for a feature, which is in no log. The replica never sees it.</summary>
    public sealed record Notice(ReadOnlyMemory<byte> Content) : PeerMessage;

    /// <summary>
    /// The sender is about to stop. The receiver must send it no more calls, and answers with <see cref="LeavingAck"/>.
    /// </summary>
    public sealed record Leaving : PeerMessage;

    /// <summary>
    /// The sender has sent its last call. Messages arrive in order, so the stopping member has then received all calls.
    /// </summary>
    public sealed record LeavingAck : PeerMessage;
}
