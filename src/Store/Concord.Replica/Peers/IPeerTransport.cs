using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>
/// Moves frames between the members and waits for them. It decides nothing: <see cref="PeerNetwork"/>,
/// <see cref="PeerSender"/>, <see cref="SnapshotUpload"/> and <see cref="SnapshotReceiver"/> do that. The server uses
/// <see cref="SocketTransport"/>, and the simulator has connections in simulated time. No method blocks, except the one
/// that disposes it.
/// </summary>
internal interface IPeerTransport : IDisposable
{
    /// <summary>Starts to accept connections, and gives their hellos and messages to the network.</summary>
    void Start(PeerNetwork network);

    /// <summary>Returns a sender that keeps a connection to a member.</summary>
    PeerSender Connect(PeerRoute route);

    /// <summary>Takes the steps of an upload, and disposes it after the last one.</summary>
    void Send(SnapshotUpload upload);

    /// <summary>
    /// Closes the connections from these members. They may connect again, and are then accepted or refused again.
    /// </summary>
    void Close(IReadOnlySet<MemberId> members);
}
