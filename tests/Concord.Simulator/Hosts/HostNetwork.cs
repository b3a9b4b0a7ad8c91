using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Simulator.Hosts;

/// <summary>
/// Stands between the replica and its real network. It checks each message at the moment when the replica sends it, and
/// may suspend the thread there.
/// </summary>
internal sealed class HostNetwork(HostProcess process, PeerNetwork network) : IPeerNetwork
{
    public void Start() => network.Start();

    public void Follow(Membership membership) => network.Follow(membership);

    public void Publish(ClusterInfo facts) => network.Publish(facts);

    public bool Send(RaftMessage message)
    {
        process.Disk.MarkDurable();
        process.World.RaftChecks.Sent(process.Host, message);
        return Sent(network.Send(message));
    }

    public bool Send(MemberId to, PeerMessage message, int bytes) =>
        Sent(network.Send(to, process.Release.Sending(message), bytes));

    public void Flush()
    {
        network.Flush();
        process.HoldUp();
    }

    public bool IsConnected(MemberId member) => network.IsConnected(member);

    public IReadOnlyList<MemberId> ConnectedMembers => network.ConnectedMembers;

    private bool Sent(bool isQueued)
    {
        if (isQueued)
        {
            process.HoldUp();
        }

        return isQueued;
    }
}
