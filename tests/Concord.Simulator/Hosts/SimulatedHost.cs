using Concord.Node;
using Concord.Raft;
using Concord.Simulator.Disk;
using Concord.Simulator.Runs;
using Concord.Storage;

namespace Concord.Simulator.Hosts;

/// <summary>The ways in which a process can end without being asked.</summary>
internal enum CrashKind
{
    /// <summary>Only the process ends. The cache of the disk remains.</summary>
    Kill,

    /// <summary>The machine loses power. Each unflushed sector and file name is lost or kept at random.</summary>
    PowerLoss,
}

/// <summary>A simulated machine with a disk, a clock and at most one server process.</summary>
internal sealed class SimulatedHost
{
    /// <summary>
    /// The longest flush, in microseconds. It must end within the time that members have to recover after the faults.
    /// </summary>
    private const long FlushMax = 8 * RunSettings.Second;

    private readonly Dice _dice;

    public SimulatedHost(Simulation world, int number, Membership founders, Dice dice)
    {
        World = world;
        Number = number;
        Founders = founders;
        _dice = dice;
        Identity = new(world.ClusterId, (ulong)number, $"n{number}");
        Url = InfoOf(Id).PeerUrls[0];
        Release = world.Upgrades.Wanted;
        Disk = new SimulatedDisk((int)(dice.Next() >> 33));
        int skew = world.RunSettings.ClockSkewPerMille;
        ClockPerMille = 1000 + dice.Between(-skew, skew);
    }

    public Simulation World { get; }

    public int Number { get; }

    public MemberId Id => new((ulong)Number);

    public MemberIdentity Identity { get; }

    /// <summary>The address at which the other members reach this one.</summary>
    public string Url { get; }

    /// <summary>The installed release. A running process keeps the one that it was started with.</summary>
    public Release Release { get; set; }

    /// <summary>The first configuration of the cluster. Empty for a member that joins later.</summary>
    public Membership Founders { get; }

    public SimulatedDisk Disk { get; private set; }

    public DurableModel Durable { get; private set; } = new();

    public HostProcess? Process { get; private set; }

    public HostRules Rules => World.Rules;

    /// <summary>The speed of the clock. 1000 is exact, and more is fast.</summary>
    public int ClockPerMille { get; }

    /// <summary>The process is paused until this time.</summary>
    public long PausedUntil { get; set; }

    /// <summary>True if the host has left the cluster permanently. Its number is never used again.</summary>
    public bool IsRetired { get; set; }

    /// <summary>
    /// True if the host was forced to continue alone although the others are healthy. From then on, its history differs
    /// from theirs.
    /// </summary>
    public bool IsApart { get; set; }

    /// <summary>True if the host has damaged data and refuses to start. It must be replaced.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>True if the disk was damaged since the last start.</summary>
    public bool IsTampered { get; set; }

    /// <summary>True if the host was in a committed configuration.</summary>
    public bool WasMember { get; set; }

    /// <summary>True if the host waits to replace a damaged member.</summary>
    public bool IsReserve { get; set; }

    /// <summary>True if clients know the host: it is or was a member and is not retired.</summary>
    public bool IsKnown => !IsRetired && (WasMember || Founders.Voters.Count > 0);

    public bool IsRunning => Process is { IsAlive: true };

    /// <summary>What an operator says about a member when founding the cluster or adding it.</summary>
    public static MemberInfo InfoOf(MemberId id) => new($"n{id.Value}", [$"http://n{id.Value}:2380"], []);

    public long DiskDelay() => _dice.Around(50);

    public long FlushDelay() =>
        Math.Min(
            _dice.Around(World.RunSettings.FlushMean) * (Disk.IsSlow ? World.RunSettings.SlowDiskFactor : 1),
            FlushMax
        );

    /// <summary>
    /// The delay before the next turn of the process. It is sometimes so long that later events come first.
    /// </summary>
    public long TurnDelay() =>
        _dice.Below(100) == 0 ? _dice.Between(60, 10_000) : _dice.Between(10, World.RunSettings.TurnDelayMax);

    public ulong NextSeed() => _dice.Next();

    /// <param name="isForced">True if the operator starts it with <c>--force-new-cluster</c>, which removes all other
    /// members.</param>
    public void Start(bool isForced = false)
    {
        PausedUntil = 0;
        ReplicaStorage storage;
        StoredState found;
        try
        {
            storage = ReplicaStorage.Open(Disk, Identity, Rules.Storage(World.RunSettings.Storage), out found);
        }
        catch (StorageDamagedException error)
        {
            if (!Rules.RefusesDamage)
            {
                World.Trace.Note($"{Identity.Name} is damaged and starts with an empty disk");
                Disk = new SimulatedDisk((int)(_dice.Next() >> 33));
                Start();
                return;
            }

            if (!IsTampered)
            {
                throw new SimulationFailedException(
                    $"{Identity.Name} finds damage that nobody did: {error.Message}",
                    error
                );
            }

            IsDamaged = true;
            World.Trace.Note($"{Identity.Name} refuses to start: {error.Path} at byte {error.Offset}: {error.Found}");
            return;
        }

        Disk.Faults.IgnoresFlushes = !Rules.Flushes;
        CheckRecovery(found);
        Process = new HostProcess(this, storage, found, isForced);
        if (isForced)
        {
            // The recovery has written an entry itself, which the model of the disk does not know yet.
            using var copy = ReplicaStorage.Open(
                Disk.CloneAfterKill(0),
                Identity,
                World.RunSettings.Storage,
                out found
            );
            Durable = DurableModel.Of(found);

            // That entry counts as committed, although no quorum has confirmed it.
            World.RaftChecks.AfterTurn(this);
        }

        World.Trace.Note($"{Identity.Name} starts, log to {found.Snapshot?.Index.Value ?? 0}+{found.Entries.Count}");
        Process.Begin();
    }

    /// <summary>Ends the process. The kind of crash determines what happens to the disk's cache.</summary>
    public void Crash(CrashKind kind)
    {
        if (Process is not { } process)
        {
            return;
        }

        process.End();
        _undurable = [.. process.Disk.Undurable];
        Process = null;
        int seed = (int)(_dice.Next() >> 33);
        Disk = kind == CrashKind.Kill ? Disk.CloneAfterKill(seed) : Disk.CloneAfterCrash(seed);
    }

    private LogWrite[] _undurable = [];

    /// <summary>
    /// Checks the result of a recovery. All durable writes must be there. Of the unflushed writes, the first ones may
    /// be there, each completely or not at all.
    /// </summary>
    private void CheckRecovery(StoredState found)
    {
        var model = Durable.Copy();
        string? difference = model.DifferenceTo(found);
        string? first = difference;
        foreach (var write in _undurable)
        {
            if (difference is null)
            {
                break;
            }

            if (write.Snapshot is not null)
            {
                model.Apply(write with { Entries = default });
                difference = model.DifferenceTo(found);
                if (difference is null)
                {
                    break;
                }
            }

            model.Apply(write.Snapshot is null ? write : write with { Snapshot = null });
            difference = model.DifferenceTo(found);
        }

        if (difference is not null)
        {
            throw new SimulationFailedException($"{Identity.Name} lost what was durable on its disk: {first}");
        }

        _undurable = [];
        IsTampered = false;
        Durable = model;
    }
}
