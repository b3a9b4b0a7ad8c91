using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Simulator.Checks;
using Concord.Simulator.Clients;
using Concord.Simulator.Faults;
using Concord.Simulator.Hosts;
using Concord.Simulator.Network;
using Concord.Simulator.Stores;

namespace Concord.Simulator.Runs;

/// <summary>The options of a run besides its seed.</summary>
internal sealed record SimulationOptions
{
    /// <summary>The number of members. Null means that the seed determines it.</summary>
    public int? Members { get; init; }

    /// <summary>A store has the only vote (<see cref="Stores.SharedStore"/>).</summary>
    public bool HasStore { get; init; }

    /// <summary>Operators update the cluster (<see cref="Upgrades"/>). Otherwise the seed determines it.</summary>
    public bool HasUpgrades { get; init; }

    /// <summary>See <see cref="RunSettings.IsBusy"/>. Null means that the seed determines it.</summary>
    public bool? IsBusy { get; init; }

    /// <summary>See <see cref="RunSettings.Spills"/>. Null means that the seed determines it.</summary>
    public bool? Spills { get; init; }

    public TextWriter? Trace { get; init; }

    /// <summary>The rules of the hosts. A canary breaks one of them.</summary>
    public Func<HostRules> Rules { get; init; } = static () => new();
}

/// <summary>
/// Simulates a whole cluster in one thread: the real replicas, simulated disks, network and time, clients and faults.
/// The seed determines the run exactly.
/// </summary>
internal sealed class Simulation
{
    /// <summary>
    /// The most hosts of a run, including those that join later. The numbers of clients begin after it.
    /// </summary>
    public const int HostsMax = 64;

    private readonly ulong _seed;
    private readonly SimulationOptions _options;
    private readonly Dice _dice;
    private readonly List<SimulatedHost> _hosts = [];
    private readonly List<SharedStore> _stores = [];

    public Simulation(ulong seed, SimulationOptions options)
    {
        _seed = seed;
        _options = options;
        _dice = new Dice(seed);
        RunSettings = new RunSettings(_dice.Fork(), options);
        Rules = options.Rules();
        ClusterId = _dice.Next() | 1;
        Events = new EventQueue();
        Trace = new Trace(Events, options.Trace);
        ReplicaLog = new(new TraceLogger(Trace));
        PeerLog = new(new TraceLogger(Trace));
        Network = new SimulatedNetwork(Events, _dice.Fork(), RunSettings.Network);
        RaftChecks = new RaftChecks(this);
        StateChecks = new StateChecks(this);
        Upgrades = new Upgrades(this, new Dice(~seed), options);
        MemberId[] servers =
        [
            .. Enumerable.Range(1, RunSettings.Members).Select(number => new MemberId((ulong)number)),
        ];
        var founders = options.HasStore
            ? Membership.Of(AddStore().Id) with
            {
                Learners = servers,
            }
            : Membership.Of(servers);
        var directory = servers.Aggregate(MemberDirectory.Empty, (known, id) =>
            known.With(id, SimulatedHost.InfoOf(id))
        );
        founders = founders with { Context = directory.Encode() };
        for (int i = 0; i < RunSettings.Members; i++)
        {
            AddHost(founders);
        }

        Workload = new Workload(this, _dice.Fork());
        Nemesis = new Nemesis(this, _dice.Fork());
    }

    public RunSettings RunSettings { get; }

    public HostRules Rules { get; }

    /// <summary>The newest of the stores that vote, or are about to. Null if only servers ever vote.</summary>
    public SharedStore? Store => _stores.LastOrDefault();

    public ulong ClusterId { get; }

    public EventQueue Events { get; }

    public Trace Trace { get; }

    public Figures Figures { get; } = new();

    public SimulatedNetwork Network { get; }

    public RaftChecks RaftChecks { get; }

    public StateChecks StateChecks { get; }

    public Workload Workload { get; }

    public Nemesis Nemesis { get; }

    public Upgrades Upgrades { get; }

    public ReplicaMetrics Metrics { get; } = new();

    public ReplicaLog ReplicaLog { get; }

    public PeerLog PeerLog { get; }

    public Wire Wire { get; } = new();

    /// <summary>True while a thread is suspended and other events run.</summary>
    public bool IsHeldUp { get; private set; }

    /// <summary>All hosts, including retired ones. The host with number n is at index n - 1.</summary>
    public IReadOnlyList<SimulatedHost> Hosts => _hosts;

    /// <summary>Makes the whole run: the faults, the recovery and the final checks.</summary>
    /// <exception cref="SimulationFailedException">A check has failed.</exception>
    public void Run()
    {
        try
        {
            foreach (var host in _hosts)
            {
                host.Start();
            }

            Workload.Begin();
            Nemesis.Begin();
            Upgrades.Begin();
            RunUntil(RunSettings.FaultPhase);
            Nemesis.Heal();
            new Convergence(this).Run();
            Workload.CheckAll();
            switch (_dice.Below(4))
            {
                case < 2 when Store is not null:
                    new StoreFailover(this).Run();
                    break;
                case 0:
                    new ForcedRecovery(this).Run();
                    break;
                case 1:
                    new ForcedByMistake(this).Run();
                    break;
                case 2:
                    new FrozenLeader(this).Run();
                    break;
            }

            Count();
        }
        catch (Exception error) when (error is not SimulationFailedException and not OutOfMemoryException)
        {
            throw new SimulationFailedException($"{error.GetType().Name}: {error.Message}", error);
        }
    }

    public SimulatedHost AddHost(Membership founders)
    {
        var host = new SimulatedHost(
            this,
            _hosts.Count + 1,
            founders,
            new Dice(_seed + ((ulong)(_hosts.Count + 1) * 0xD1342543DE82EF95))
        );
        _hosts.Add(host);
        return host;
    }

    /// <summary>Adds a store that the cluster can move to. All servers are connected to it.</summary>
    public SharedStore AddStore()
    {
        var store = new SharedStore(ClusterId, new(MemberId.FirstStore + (ulong)_stores.Count));
        _stores.Add(store);
        foreach (var host in _hosts)
        {
            host.Process?.Use(store);
        }

        return store;
    }

    public SharedStore StoreOf(MemberId id) => _stores[(int)(id.Value - MemberId.FirstStore)];

    public void RunUntil(long end)
    {
        while (Events.TryStep(end)) { }
    }

    /// <summary>Runs all events of the next time span while the caller is suspended.</summary>
    public void HoldUp(long time)
    {
        IsHeldUp = true;
        try
        {
            RunUntil(Events.Now + time);
        }
        finally
        {
            IsHeldUp = false;
        }
    }

    public void AfterTurn(SimulatedHost host)
    {
        Trace.Mix(1, host.Number, host.Process!.Node.AppliedIndex.Value);
        RaftChecks.AfterTurn(host);
        StateChecks.AfterTurn(host);
        if (host.Process.Node is { IsSoleVoter: true, Limits.IsWaiting: true } node)
        {
            Workload.AnswerChecks.WaitsAlone(node.AppliedIndex);
        }
    }

    /// <summary>A process has stopped because of a fault in its environment.</summary>
    public void ProcessFailed(SimulatedHost host, string reason)
    {
        Trace.Note($"{host.Identity.Name} stops: {reason}");
        Nemesis.Stopped(host, CrashKind.Kill);
    }

    /// <summary>A crash that <see cref="Nemesis"/> had planned has interrupted a write.</summary>
    public void CrashedInWrite(SimulatedHost host)
    {
        var kind = (host.Disk.Operations & 1) == 0 ? CrashKind.Kill : CrashKind.PowerLoss;
        Trace.Note($"{host.Identity.Name} crashes in the middle of a write ({kind})");
        Nemesis.Stopped(host, kind);
    }

    /// <summary>An entry was committed. Called once per entry, for the first member that knows it.</summary>
    public void Committed(in LogEntry entry)
    {
        Workload.AnswerChecks.Committed(entry);
        if (entry.Kind == EntryKind.Membership)
        {
            Trace.Line(
                $"entry {entry.Index} commits voters {string.Join(',', MembershipCodec.Decode(entry.Data)!.Voters)}, "
                    + $"learners {string.Join(',', MembershipCodec.Decode(entry.Data)!.Learners)}"
            );
        }

        if (entry.Kind == EntryKind.Membership)
        {
            Nemesis.Operators.Committed(MembershipCodec.Decode(entry.Data)!);
        }
    }

    private void Count()
    {
        Figures.Committed = RaftChecks.MaxCommit.Value;
        Figures.Leaders = RaftChecks.Leaders;
        Figures.Events = Events.Done;
    }
}
