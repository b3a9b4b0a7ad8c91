using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>The options of the peer network. The comment on each limit gives its reason.</summary>
internal sealed record PeerOptions
{
    public required MemberIdentity Identity { get; init; }

    /// <summary>The addresses at which the other members can reach this one.</summary>
    public required IReadOnlyList<string> AdvertiseUrls { get; init; }

    public required IReadOnlyList<Uri> ListenUrls { get; init; }

    /// <summary>The gossip address of this member. Empty if it does not gossip.</summary>
    public string GossipAddress { get; init; } = "";

    /// <summary>
    /// The protocol versions that this member speaks. Tests set it to simulate an older or newer program.
    /// </summary>
    public PeerVersions Versions { get; init; } = PeerVersions.Spoken;

    /// <summary>The version of Concord, which the other members show to operators.</summary>
    public string Release { get; init; } = Store.FeatureLevels.Release(Store.FeatureLevels.Newest);

    /// <summary>Listens also while the cluster has this member only, so that others can be added.</summary>
    public bool ListensAlone { get; init; } = true;

    /// <summary>Null means that connections are not encrypted.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>
    /// The most bytes that wait to be sent to one member. This is more than Raft sends to a follower without an answer.
    /// Raft messages beyond it are dropped, and Raft repeats them. Calls beyond it are refused, so that their clients
    /// learn of it.
    /// </summary>
    public long QueueBytesMax { get; init; } = 32L << 20;

    /// <summary>
    /// The most received bytes that wait for the replica. Beyond it, connections are not read, and TCP slows the sender
    /// down.
    /// </summary>
    public long ReceivedBytesMax { get; init; } = 64L << 20;

    /// <summary>The timeout for connecting. It is needed because a host that is off does not answer at all.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The timeout for the hello and the welcome, which take one round trip, or three with TLS. It also limits how long
    /// a write to a dead host can block.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The first pause before a new try to connect. It doubles each time, and half of it is random, so that members do
    /// not all connect at the same moment.
    /// </summary>
    public TimeSpan RetryMin { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The longest pause between tries. It is far below an election timeout, so that a member that is back is connected
    /// in time.
    /// </summary>
    public TimeSpan RetryMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Limits the speed of snapshots, so that other traffic keeps enough of the network and the disks.
    /// </summary>
    public long SnapshotBytesPerSecond { get; init; } = 128L << 20;

    /// <summary>
    /// How often the transfer of a snapshot is tried before it counts as failed and Raft decides what to do.
    /// </summary>
    public int SnapshotAttempts { get; init; } = 5;

    /// <summary>
    /// The largest piece of a snapshot. A server sends whole chunks of the file. Simulated snapshots are smaller than
    /// one chunk, and need smaller pieces to be interrupted.
    /// </summary>
    public int SnapshotPieceBytes { get; init; } = int.MaxValue;

    /// <summary>The clock for the speed of snapshots.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public PeerHello HelloTo(MemberId member, PeerConnectionKind lane) =>
        new(Versions, lane, Identity.ClusterId, new(Identity.MemberId), member, Identity.Name, AdvertiseUrls);
}
