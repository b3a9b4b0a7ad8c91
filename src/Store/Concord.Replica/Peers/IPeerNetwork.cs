using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>
/// The network between the members, as the replica's turns use it. No method blocks. <see cref="PeerNetwork"/>
/// implements it, and tests put themselves in front of it. It delivers a message at most once, and the messages from
/// one member to another in order.
/// </summary>
internal interface IPeerNetwork
{
    /// <summary>Starts to accept connections from other members.</summary>
    void Start();

    /// <summary>Connects to the members of the newest configuration, committed or not.</summary>
    void Follow(Membership membership);

    /// <summary>Sets the answer for servers that ask for the cluster's members.</summary>
    void Publish(ClusterInfo facts);

    /// <summary>Queues a message until <see cref="Flush"/>. False if it was dropped: it is then never sent.</summary>
    /// <param name="bytes">The approximate size of the message.</param>
    bool Send(MemberId to, PeerMessage message, int bytes);

    bool Send(RaftMessage message);

    /// <summary>Sends the queued messages.</summary>
    void Flush();

    bool IsConnected(MemberId member);

    IReadOnlyList<MemberId> ConnectedMembers { get; }
}
