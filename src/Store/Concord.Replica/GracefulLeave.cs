using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Replica;

/// <summary>
/// Stops a replica so that no call of another member is lost. A member that learns late of the new leader still
/// forwards calls to the former one. If that one no longer reads, it is unknown whether they were applied. So a replica
/// tells the others that it is leaving, and answers their calls until each of them has confirmed with a LeavingAck
/// message that no more calls follow. Only the replica's turns use this class.
/// </summary>
internal sealed class GracefulLeave(IPeerNetwork network)
{
    private const int Bytes = 16;

    private readonly HashSet<MemberId> _waitingFor = [];
    private TaskCompletionSource? _done;

    /// <param name="done">Completed when no other member will send a call any more.</param>
    public void Start(TaskCompletionSource done)
    {
        _done = done;
        var leaving = new PeerMessage.Leaving();
        _waitingFor.UnionWith(network.ConnectedMembers.Where(member => network.Send(member, leaving, Bytes)));
        EndIfAllAnswered();
    }

    public void Receive(PeerMessage.LeavingAck leavingAck) => Forget(leavingAck.From);

    /// <summary>Stops waiting for the LeavingAck message of a member whose connection has ended.</summary>
    public void ConnectionLost(MemberId member) => Forget(member);

    public void End() => _done?.TrySetResult();

    private void Forget(MemberId member)
    {
        if (_waitingFor.Remove(member))
        {
            EndIfAllAnswered();
        }
    }

    private void EndIfAllAnswered()
    {
        if (_waitingFor.Count == 0)
        {
            End();
        }
    }
}
