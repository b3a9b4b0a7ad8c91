using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Simulator.Hosts;
using Concord.Simulator.Network;
using Concord.Storage;

namespace Concord.Simulator.Runs;

/// <summary>
/// The settings of a run. They are chosen from the seed, so that some runs are calm and others have many faults. Times
/// are in microseconds unless a name says otherwise.
/// </summary>
internal sealed record RunSettings
{
    public const long Second = 1_000_000;

    private const int TickMilliseconds = 100;
    private const int ElectionTicks = 10;

    private readonly long _snapshotEntries;
    private readonly int _expirePerCommandMax;
    private readonly int _requestTimeout;
    private readonly int _heartbeatTicks;
    private readonly bool _preVote;
    private readonly int _messageBytes;
    private readonly int _inflightEntries;
    private readonly int _catchUpEntries;
    private readonly long _queueBytes;

    /// <summary>Null if the members have memory for any history.</summary>
    private readonly long? _untrimmedBytes;

    public RunSettings(Dice dice, SimulationOptions options)
    {
        Members = options.Members ?? dice.Pick([1, 1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 7]);
        Network = new()
        {
            DelayMean = dice.Pick<long>([100, 300, 300, 1_000, 5_000, 20_000]),
            LossPerMille = dice.Pick([0, 0, 5, 20, 80]),
            DuplicatePerMille = dice.Pick([0, 0, 10, 50]),
            ReorderPerMille = dice.Pick([0, 0, 20, 200]),
        };
        FlushMean = dice.Pick<long>([200, 500, 1_000, 5_000, 20_000]);
        SlowDiskFactor = dice.Pick([20, 100, 1000]);
        ClockSkewPerMille = dice.Pick([0, 10, 30, 50]);
        FaultPhase = dice.Between(20, 40) * Second;
        _snapshotEntries = dice.Pick([20L, 50, 100, 300, 1000]);
        _expirePerCommandMax = dice.Pick([1, 3, 500]);
        Storage = new() { SegmentBytes = dice.Pick([16L << 10, 64L << 10, 256L << 10]) };
        Clients = dice.Between(3, 8);
        Keys = dice.Pick([1, 3, 6, 12]);
        ThinkTime = dice.Pick<long>([2_000, 10_000, 30_000, 60_000]);
        Patience = dice.Pick<long>([300_000, 1_000_000, 3_000_000]);
        _heartbeatTicks = dice.Pick([1, 1, 1, 2]);
        _preVote = dice.Below(8) != 0;
        _messageBytes = dice.Pick([200, 2_000, 1 << 20]);

        // With slow flushes, four entries per flush are hardly more than the clients write. A member that is behind
        // would never catch up (seed 900203).
        _inflightEntries = Math.Max(dice.Pick([4, 16, 8192]), FlushMean >= 20_000 ? 16 : 4);
        _catchUpEntries = dice.Pick([0, 5, 50, 5000]);
        _requestTimeout = dice.Pick([1, 3, 7]);
        VotersMax = Members == 1 && dice.Flip() ? 1 : 7;
        HoldUpPerMille = dice.Pick([0, 0, 1, 10, 50]);
        HoldUpMean = dice.Pick<long>([200, 2_000, 20_000]);
        if (dice.Below(10) == 0 && Network.DelayMean <= 1_000)
        {
            (HoldUpPerMille, HoldUpMean) = (1000, 3 * Network.DelayMean);
        }

        TurnDelayMax = dice.Pick<long>([60, 60, 60, 3_000]);
        Network = Network with { DamagesOneIn = dice.Pick([0, 0, 0, 2_000]) };
        (_queueBytes, BlockedWritesPerMille) = dice.Below(4) == 0 ? (1_000, 5) : (32 << 20, 0);
        _untrimmedBytes = dice.Below(4) == 0 ? dice.Pick([100, 500, 3_000]) : null;

        // Both are always drawn, so that setting one does not change the other.
        var (isBusy, spills) = (dice.Below(4) == 0, dice.Below(4) == 0);
        (IsBusy, Spills) = (options.IsBusy ?? isBusy, options.Spills ?? spills);
    }

    /// <summary>The number of founding members.</summary>
    public int Members { get; }

    public NetworkSettings Network { get; init; }

    public long FlushMean { get; init; }

    public int SlowDiskFactor { get; init; }

    /// <summary>The largest deviation of the clocks.</summary>
    public int ClockSkewPerMille { get; init; }

    /// <summary>How long the faults last.</summary>
    public long FaultPhase { get; init; }

    /// <summary>
    /// The share of messages and flushes after which the thread is suspended while everything else continues. With
    /// 1000, most messages are delivered and answered before the rest of the turn runs.
    /// </summary>
    public int HoldUpPerMille { get; }

    public long HoldUpMean { get; }

    /// <summary>The longest time that a thread may be suspended within one turn, over all its suspensions.</summary>
    public long HeldUpMax => HoldUpPerMille == 0 ? 0 : 30 * HoldUpMean;

    /// <summary>The longest delay before a turn. On a busy machine, many events then come together.</summary>
    public long TurnDelayMax { get; }

    /// <summary>The share of writes to a connection that block for some time, so that its queue fills.</summary>
    public int BlockedWritesPerMille { get; }

    /// <summary>The most voters that operators add. With one, all other members are learners.</summary>
    public int VotersMax { get; }

    /// <summary>The members have room for only a little compacted history.</summary>
    public bool HasLittleMemory => _untrimmedBytes is not null;

    public StorageOptions Storage { get; init; }

    public int Clients { get; init; }

    public int Keys { get; init; }

    /// <summary>The mean pause between two calls of a client.</summary>
    public long ThinkTime { get; init; }

    /// <summary>
    /// How long a client waits for an answer. Patient clients wait through an election. Impatient ones are already at
    /// another member before an isolated leader notices that it is isolated.
    /// </summary>
    public long Patience { get; init; }

    /// <summary>The members act as under heavy load, which the few clients of a run cannot make.</summary>
    public bool IsBusy { get; }

    /// <summary>The members move history and applied entries out of the memory, although they have few.</summary>
    public bool Spills { get; }

    /// <summary>It is the mean pause of a client, so only some of the expected clients come in time.</summary>
    public TimeSpan GatheringTime => TimeSpan.FromMicroseconds(IsBusy ? ThinkTime : 0);

    public PeerOptions PeersOf(SimulatedHost host, TimeProvider clock) =>
        new()
        {
            Identity = host.Identity,
            AdvertiseUrls = [host.Url],
            ListenUrls = [],
            Versions = host.Release.Peers,
            QueueBytesMax = _queueBytes,

            // The partitions of a run are short. With the server's two seconds, a repaired link would hardly be used.
            ConnectTimeout = TimeSpan.FromMilliseconds(50),

            // Most snapshots have a few thousand bytes. They need several pieces and round trips so that faults can hit
            // them.
            SnapshotPieceBytes = 256,
            SnapshotBytesPerSecond = 1024 * Second / Math.Min(Network.DelayMean, 5_000),
            Time = clock,
        };

    /// <summary>The options of a member's replica, as a server would have them.</summary>
    public ReplicaOptions ReplicaOf(
        SimulatedHost host,
        ReplicaSteps steps,
        TimeProvider clock,
        ReplicaMetrics metrics
    ) =>
        new()
        {
            Identity = host.Identity,
            FirstMembership = host.Founders,
            TickInterval = TimeSpan.FromMilliseconds(TickMilliseconds),
            ElectionTicks = ElectionTicks,
            HeartbeatTicks = _heartbeatTicks,
            SnapshotEntries = _snapshotEntries,
            CatchUpEntries = _catchUpEntries,
            RequestTimeout = TimeSpan.FromSeconds(_requestTimeout),
            GatheringTime = GatheringTime,
            GatheringCallersMin = 1,
            SnapshotRestFactor = IsBusy ? 200 : 0,
            StateCheckInterval = TimeSpan.FromSeconds(2),
            HistoryMemoryBytes = Spills ? 0 : long.MaxValue,
            SpillRunBytes = 1024,
            SpillFreeBytes = 50_000,
            Storage = Storage,
            Metrics = metrics,
            Time = clock,
            Steps = steps,
        };

    public RaftOptions Raft(RaftOptions options) =>
        options with
        {
            PreVote = _preVote,
            MaxMessageBytes = _messageBytes,
            MaxInflightEntries = _inflightEntries,
            MaxInflightBytes = 4L * _messageBytes,
            SlowFlushTicks = 30,
            HeavyLoadEntries = IsBusy ? 1 : options.HeavyLoadEntries,
        };

    public NodeOptions Node(NodeOptions options) =>
        options with
        {
            SnapshotStateShare = 1000,
            ExpirePerCommandMax = _expirePerCommandMax,

            // Only the node gets this quota, so no caller is refused because of it.
            QuotaBytes = _untrimmedBytes is null ? options.QuotaBytes : 0,
            UntrimmedBytesMax = _untrimmedBytes ?? options.UntrimmedBytesMax,
        };

    public override string ToString() =>
        $"{Members} members, network {Network.DelayMean} µs, "
        + $"loss {Network.LossPerMille}‰, repeated {Network.DuplicatePerMille}‰, reordered "
        + $"{Network.ReorderPerMille}‰, flush {FlushMean} µs, "
        + $"clocks ±{ClockSkewPerMille}‰, snapshot each {_snapshotEntries} entries, "
        + $"pre-vote {(_preVote ? "on" : "off")}, {Clients} clients with {Patience / 1000} "
        + $"ms of patience on {Keys} keys, {FaultPhase / Second} s of faults, "
        + $"threads held up {HoldUpPerMille}‰ for {HoldUpMean} µs"
        + (IsBusy ? ", busy" : "")
        + (Spills ? ", spilling" : "")
        + (_untrimmedBytes is { } bytes ? $", room for {bytes} bytes of compacted history" : "");
}
