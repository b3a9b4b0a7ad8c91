using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Replica;

/// <summary>
/// Handles the messages of other members: those of Raft, and the calls that they forward to this replica because it
/// leads. Only the replica's turns use this class.
/// </summary>
internal sealed class PeerMessageHandler(
    NodeCore node,
    ReplicaCalls calls,
    LeaderCalls leader,
    IPeerNetwork network,
    StateCheck check,
    GracefulLeave leave,
    MemberConditions conditions,
    LogWriter writer,
    Func<SnapshotMetadata, KeySpace> loadSnapshot
)
{
    private const int AnswerBytes = 64;

    /// <summary>
    /// Forwarded calls that the node has not answered yet, by the number that this replica has given them.
    /// </summary>
    private readonly Dictionary<long, (MemberId From, long Number)> _served = [];

    /// <summary>
    /// The snapshot that the node will ask to install as soon as it is durable. Its state is usually in memory. The
    /// file may be gone by then, because on a full disk the log writer removes it as soon as a newer snapshot exists.
    /// </summary>
    public PeerMessage.Snapshot? Received { get; private set; }

    public void Receive(PeerMessage message)
    {
        switch (message)
        {
            case PeerMessage.Raft raft:
                if (raft.Message.To == node.Id)
                {
                    node.Receive(raft.Message);
                }

                break;
            case PeerMessage.Snapshot snapshot:
                node.Receive(snapshot.Message);
                if (IsNewest(snapshot.Message.Snapshot))
                {
                    Received = snapshot;
                }
                else if (Received is { Space: null } earlier)
                {
                    // From now on, the log writer may remove the earlier file.
                    Received = earlier with { Space = loadSnapshot(earlier.Message.Snapshot) };
                }

                writer.Received(snapshot.Message.Snapshot);
                break;
            case PeerMessage.Propose propose:
                Propose(propose.From, propose.Numbers, propose.Commands);
                break;
            case PeerMessage.LeaseCall lease when lease.Renew:
                node.KeepAlive(Serve(lease.From, lease.Number), lease.Lease);
                break;
            case PeerMessage.LeaseCall lease:
                node.TimeToLive(Serve(lease.From, lease.Number), lease.Lease);
                break;
            case PeerMessage.Change change:
                node.ProposeMembership(Serve(change.From, change.Number), change.Changes, change.Mode, change.Info);
                break;
            case PeerMessage.Proposed word:
                leader.Receive(word);
                break;
            case PeerMessage.LeaseReply word:
                leader.Receive(word);
                break;
            case PeerMessage.ChangeReply word:
                leader.Receive(word);
                break;
            case PeerMessage.StateHash hash:
                check.Receive(hash);
                break;
            case PeerMessage.Condition condition:
                conditions.Receive(condition);
                break;
            case PeerMessage.Leaving:
                leader.Leaves(message.From);
                break;
            case PeerMessage.LeavingAck leavingAck:
                leave.Receive(leavingAck);
                break;
        }
    }

    /// <summary>Sends the answer if the call came from another member. False if it did not.</summary>
    public bool TryAnswer(in LeaseAnswer answer)
    {
        if (!_served.Remove(answer.Token.Value, out var asker))
        {
            return false;
        }

        network.Send(asker.From, new PeerMessage.LeaseReply(asker.Number, answer.Outcome, answer.Seconds), AnswerBytes);
        return true;
    }

    public bool TryAnswer(RequestToken token, RequestOutcome outcome, string? reason)
    {
        if (!_served.Remove(token.Value, out var asker))
        {
            return false;
        }

        network.Send(asker.From, new PeerMessage.ChangeReply(asker.Number, outcome, reason), AnswerBytes);
        return true;
    }

    /// <summary>The received snapshot, if it is this one.</summary>
    public PeerMessage.Snapshot? TakeReceived(SnapshotMetadata snapshot)
    {
        var received = Received;
        if (
            received is null
            || received.Message.Snapshot.Index != snapshot.Index
            || received.Message.Snapshot.Term != snapshot.Term
        )
        {
            return null;
        }

        Received = null;
        return received;
    }

    /// <summary>Releases the memory of a received state that the node no longer needs.</summary>
    public void DropReceivedIfOld()
    {
        if (Received is { } received && received.Message.Snapshot.Index <= node.AppliedIndex)
        {
            Received = null;
        }
    }

    /// <summary>
    /// False when the node has no use for the snapshot, because its log holds those entries or the sender no longer
    /// leads.
    /// </summary>
    private bool IsNewest(SnapshotMetadata snapshot) =>
        snapshot.Index == node.NewestSnapshot.Index && snapshot.Term == node.NewestSnapshot.Term;

    private void Propose(MemberId from, IReadOnlyList<long> numbers, ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        var (outcome, first, term) = node.ProposeFor(commands);
        if (outcome == RequestOutcome.Overloaded && commands.Length > 1)
        {
            // The commands may be of several users, and there may be room for some of them.
            for (var i = 0; i < commands.Length; i++)
            {
                Propose(from, [numbers[i]], commands.Slice(i, 1));
            }

            return;
        }

        if (outcome == RequestOutcome.Done)
        {
            node.ReportAwaited(from, first + (commands.Length - 1));
        }

        // The reply is sent before the entries. The entries are sent later, when the effects are performed.
        network.Send(
            from,
            new PeerMessage.Proposed(numbers, outcome, first, term),
            AnswerBytes + numbers.Count * sizeof(long)
        );
    }

    private RequestToken Serve(MemberId from, long number)
    {
        var token = calls.NextNumber();
        _served.Add(token, (from, number));
        return new(token);
    }
}
