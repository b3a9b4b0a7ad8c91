using System.Security.Cryptography;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Storage;

namespace Concord.Replica;

/// <summary>The options of a <see cref="LocalReplica"/>. The comment on each limit gives its reason.</summary>
public sealed record ReplicaOptions
{
    /// <summary>These are about 20,000 short versions. A store with few writes never has more.</summary>
    public const long UsualHistoryMemoryBytes = 8 << 20;

    private const int UsualRequestBytes = 1_572_864;

    public required MemberIdentity Identity { get; init; }

    /// <summary>
    /// The first configuration of a member whose data directory is empty. To found a cluster, it has all founders, this
    /// member included. To join a running cluster, it is <see cref="Membership.Empty"/>. Null means a cluster of this
    /// member alone. It is ignored once the member has a log.
    /// </summary>
    public Membership? FirstMembership { get; init; }

    /// <summary>The reason why this member must not start with an empty log, or null if it may.</summary>
    public string? EmptyLogProblem { get; init; }

    /// <summary>
    /// Removes all other members from the configuration, so that this member continues alone with its data.
    /// </summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>
    /// Called if neither the snapshot nor an entry of the log switches access control on, with the newest members and
    /// the last index. The replica has written and sent nothing yet, and an exception ends the start.
    /// </summary>
    public Action<Membership, LogIndex>? CheckOpenData { get; init; }

    /// <summary>The store that has a vote in this cluster. Null if only servers vote.</summary>
    public Stores.VoterStoreOptions? VoterStore { get; init; }

    /// <summary>The options of the peer network. Null means that the cluster has this member only.</summary>
    internal PeerOptions? Peers { get; init; }

    /// <summary>The size of the audit log. 0 means no limit.</summary>
    public long AuditRetentionBytes { get; init; }

    /// <summary>The age at which audit entries are dropped. Zero means no limit.</summary>
    public TimeSpan AuditRetention { get; init; }

    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    public int ElectionTicks { get; init; } = 10;

    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>
    /// Upper bound of the random delay before a follower starts an election when the leader's process has ended.
    /// </summary>
    public int QuickElectionTicks { get; init; } = 3;

    /// <inheritdoc cref="NodeOptions.AbsenceTicks"/>
    public TimeSpan AbsenceMax { get; init; } = TimeSpan.FromMinutes(10);

    public long SnapshotEntries { get; init; } = new NodeOptions().SnapshotEntries;

    /// <summary>Log entries kept before a snapshot, for members that are behind.</summary>
    public int CatchUpEntries { get; init; } = 5000;

    public long SnapshotLogBytes { get; init; } = new NodeOptions().SnapshotLogBytes;

    /// <summary>
    /// A member rests after a snapshot, because each snapshot slows the flushes of the log down. The rest lasts the
    /// time of the snapshot multiplied by this factor. It ends when the log takes too much memory
    /// (<see cref="SnapshotSchedule.MayWait"/>).
    /// </summary>
    internal int SnapshotRestFactor { get; init; } = 20;

    /// <summary>
    /// A snapshot is due when the entries since the last one took this long to apply, because a restart applies them
    /// again. Their size does not tell that time: a transaction of a hundred bytes can sort keys for a second.
    /// </summary>
    internal TimeSpan ReplayTimeMax { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Upper bound in bytes for the entries that <see cref="CatchUpEntries"/> keeps in memory.</summary>
    public long CatchUpBytes { get; init; } = 64L << 20;

    /// <inheritdoc cref="RaftOptions.TransferLogBytes"/>
    public long TransferLogBytes { get; init; } = long.MaxValue;

    /// <summary>Above this size of the key space, writes that add data are refused.</summary>
    public long QuotaBytes { get; init; } = 8L << 30;

    /// <summary>
    /// Old versions of keys may take this much memory. Those that were replaced first are then spilled to the disk.
    /// With the highest number, nothing is spilled, and the log since the last snapshot stays in memory too.
    /// </summary>
    public long HistoryMemoryBytes { get; init; } = UsualHistoryMemoryBytes;

    internal bool MaySpill => HistoryMemoryBytes != long.MaxValue;

    /// <summary>So many bytes are spilled together. A turn drops them from the memory in about a millisecond.</summary>
    internal int SpillRunBytes { get; init; } = 4 << 20;

    /// <summary>Spilling leaves this much room on the disk for the log, besides the room for snapshots.</summary>
    internal long SpillFreeBytes { get; init; } = 2L << 30;

    /// <summary>The largest encoded command.</summary>
    public int RequestBytesMax { get; init; } = UsualRequestBytes;

    /// <summary>
    /// The largest bulk write. Members accept entries of 16 MiB from each other. A lowered request limit still holds.
    /// </summary>
    internal int BulkBytesMax =>
        RequestBytesMax < UsualRequestBytes ? RequestBytesMax : (int)Math.Min(15 << 20, PendingBytesMax);

    /// <summary>
    /// The most calls in progress. This many take a fraction of a second. It is better to refuse a call at once than to
    /// let it wait longer. Users share a few more (<see cref="SpareRoom"/>).
    /// </summary>
    public int PendingMax { get; init; } = 10_000;

    /// <summary>
    /// The most bytes of commands in progress. With large values, memory is the limit, not their number.
    /// </summary>
    public long PendingBytesMax { get; init; } = 32 << 20;

    /// <summary>
    /// How long a call waits for the disk and the other members. After this it fails, and its outcome is unknown.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>
    /// How long the member may be without a leader before it refuses the calls that need one. Until then they wait,
    /// so that an election fails no call.
    /// </summary>
    public TimeSpan ElectionWait { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>
    /// How long a command may wait for others. Under steady load, <see cref="CommandGathering"/> may raise this limit.
    /// On Windows, a thread would wait for 15 milliseconds instead of one, so commands are not gathered there.
    /// </summary>
    internal TimeSpan GatheringTime { get; init; } = TimeSpan.FromMilliseconds(OperatingSystem.IsWindows() ? 0 : 1);

    /// <summary>
    /// Commands wait only for a group of at least so many callers that were answered together. Independent callers
    /// often make smaller groups by chance, and they do not come back together.
    /// </summary>
    internal int GatheringCallersMin { get; init; } = 8;

    /// <summary>How long a stop waits for calls in progress.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How often a write to a full disk is tried again.</summary>
    public TimeSpan DiskFullRetry { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How often the members compare hashes of their states. Each comparison reads all data.</summary>
    public TimeSpan StateCheckInterval { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    public StorageOptions Storage { get; init; } = new();

    internal ReplicaMetrics Metrics { get; init; } = new();

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Set by the simulator, which runs the replica without threads. Null in a server.</summary>
    internal ReplicaSteps? Steps { get; init; }

    internal ulong NewSeed() => Steps?.Seed ?? BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
}
