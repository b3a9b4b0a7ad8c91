using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>What serves the connections that a <see cref="PeerListener"/> accepts.</summary>
internal interface IPeerHost
{
    /// <inheritdoc cref="PeerNetwork.Greet"/>
    PeerConnectionKind? Greet(PeerHello hello, string address, FrameBuffer answer);

    /// <inheritdoc cref="PeerNetwork.Receive"/>
    bool Receive(MemberId from, FrameReader reader);

    /// <inheritdoc cref="PeerNetwork.Ended"/>
    void Ended(MemberId member, string reason);
}
