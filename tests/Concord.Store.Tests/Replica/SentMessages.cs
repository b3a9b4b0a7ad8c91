using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Tests.Replica;

/// <summary>A network on which all members are connected and none answers. It records the sent messages.</summary>
internal sealed class SentMessages : IPeerNetwork
{
    public List<PeerMessage> Messages { get; } = [];

    public void Start() { }

    public void Follow(Membership membership) { }

    public void Publish(ClusterInfo facts) { }

    public bool Send(MemberId to, PeerMessage message, int bytes)
    {
        Messages.Add(message);
        return true;
    }

    public bool Send(RaftMessage message) => Send(message.To, new PeerMessage.Raft(message), 0);

    public void Flush() { }

    public bool IsConnected(MemberId member) => true;

    public IReadOnlyList<MemberId> ConnectedMembers => [];
}
