using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Replica.Stores;
using Concord.Simulator.Disk;
using Concord.Simulator.Runs;
using Concord.Simulator.Stores;
using Concord.Storage;
using Concord.Store;

namespace Concord.Simulator.Hosts;

/// <summary>
/// The process ended while one of its threads was suspended. The exception ends the code of that thread.
/// </summary>
internal sealed class ProcessEndedException : Exception;

/// <summary>
/// A simulated server process with the real replica. Work that a server does on threads is done in events, and the seed
/// determines the time between them. Each thread may also be suspended in the middle of its work while the others
/// continue.
/// </summary>
internal sealed class HostProcess
{
    private readonly ReplicaEngine _engine;
    private readonly LocalReplica _replica;
    private readonly Dice _dice;
    private readonly int _clockPerMille;
    private long _lastToken = long.MaxValue / 2;
    private bool _isTurnPlanned;
    private bool _isTurnDue;
    private bool _isInTurn;
    private bool _isTickPlanned;
    private bool _isGatheringPlanned;
    private bool _isStopping;
    private long _lateness;
    private (bool IsWaiting, long TrimsAtOnce) _counted;
    private (long Spills, long LogReads) _countedWork;

    public HostProcess(SimulatedHost host, ReplicaStorage storage, StoredState found, bool isForced)
    {
        Host = host;
        _dice = new(host.NextSeed());
        _clockPerMille = host.Rules.ClockPerMille(host.ClockPerMille);
        Disk = new(this, storage);
        Release = host.Release;
        var clock = new HostClock(World.Events, _clockPerMille);
        var peers = World.RunSettings.PeersOf(host, clock);
        var steps = new ReplicaSteps
        {
            Seed = host.NextSeed(),
            Transport = snapshots => Transport = new(this, peers, snapshots, new(host.NextSeed())),
            Network = network => new HostNetwork(this, network),
            Received = Received,
            Watches = view => (Watches = new(this, view)).Hub,
            TurnIsDue = TurnIsDue,
            WriteIsDue = Disk.WriteIsDue,
            RunOnPool = work => After(host.TurnDelay(), work),
            RunOnThread = work => After(host.FlushDelay() + LongWorkDelay(), work),
            Raft = options => host.Rules.Core(World.RunSettings.Raft(options)),
            Node = options => host.Rules.Node(World.RunSettings.Node(options) with { Decode = Release.Decode }),
            BelievesOneMember = host.Rules.BelievesOneMember,
            LooksUpLeasesAtOnce = host.Rules.LooksUpLeasesAtOnce,
        };
        var options = World.RunSettings.ReplicaOf(host, steps, clock, World.Metrics) with
        {
            Peers = peers,
            ForceNewCluster = isForced,
            VoterStore = World.Store is { } store ? OptionsOf(store) : null,
        };
        _engine = ReplicaEngine.Load(
            options,
            storage,
            found,
            new SnapshotLoad(World.ReplicaLog, CancellationToken.None, isStepped: true),
            World.ReplicaLog,
            World.PeerLog,
            started: 0
        );
        _replica = new(options, _engine);
    }

    public SimulatedHost Host { get; }

    public HostDisk Disk { get; }

    public Release Release { get; }

    public HostTransport Transport { get; private set; } = null!;

    public HostWatches Watches { get; private set; } = null!;

    public Simulation World => Host.World;

    public NodeCore Node => _engine.Node;

    public RaftCore Raft => Node.Raft;

    internal ReplicaLoop Loop => _engine.Loop;

    internal LogWriter Writer => _engine.Writer;

    internal ReplicaInbox Inbox => _engine.Shared.Inbox;

    public bool IsAlive { get; private set; } = true;

    /// <summary>True if a write is durable and the node does not know it yet.</summary>
    public bool HasUnreported { get; set; }

    public void Begin()
    {
        Run(() => Loop.StepFirst());
        PlanTick();
    }

    public void End()
    {
        IsAlive = false;
        World.StateChecks.Forget(this);
        Watches.Dispose();
        Transport.Dispose();
    }

    /// <summary>
    /// Runs an action of this process later, if the process still runs then. If the process is paused, the action runs
    /// after the pause.
    /// </summary>
    public void After(long delay, Action action) => World.Events.After(delay, () => Run(action));

    /// <summary>
    /// Like the other overload, but the clock of this machine measures the delay. It is for pauses in the server's
    /// code.
    /// </summary>
    public void After(TimeSpan delay, Action action) =>
        After(delay.Ticks / TimeSpan.TicksPerMicrosecond * 1000 / _clockPerMille, action);

    /// <summary>
    /// Runs code of the process. Exceptions that the simulated environment causes end the process. All others are bugs.
    /// </summary>
    public void Run(Action action)
    {
        if (!IsAlive)
        {
            return;
        }

        if (World.Events.Now < Host.PausedUntil)
        {
            World.Events.At(Host.PausedUntil, () => Run(action));
            return;
        }

        try
        {
            action();
            if (IsAlive && _engine.Shared.HasFailed)
            {
                Failed(_engine.Shared.Failure.Task.Result);
            }
        }
        catch (StorageFailedException)
        {
            World.ProcessFailed(Host, "its disk failed");
        }
        catch (SimulatedCrashException)
        {
            World.CrashedInWrite(Host);
        }
        catch (ProcessEndedException)
        {
            // The code that ended the process has done everything else.
        }
    }

    /// <summary>
    /// Suspends the present thread, sometimes for a long time. Everything else continues, also the other threads of
    /// this process. So a message that was just sent may be delivered and answered before the next line runs.
    /// </summary>
    public void HoldUp()
    {
        if (World.IsHeldUp || !_dice.Chance(World.RunSettings.HoldUpPerMille))
        {
            return;
        }

        if (_isInTurn)
        {
            World.RaftChecks.AfterTurn(Host);
        }

        // The threads that send may be awake, and then take what is queued without waiting for a flush.
        _engine.Network!.Flush();
        World.HoldUp(_dice.Around(World.RunSettings.HoldUpMean));
        if (!IsAlive)
        {
            throw new ProcessEndedException();
        }
    }

    /// <summary>Takes a call of a client, as on a thread of the server.</summary>
    public void Request(ClientRequest request, Action<ClientAnswer> answer) => Run(() => Take(request, answer));

    /// <param name="changes">The changes. If empty, the cluster leaves the joint configuration.</param>
    /// <param name="isWanted">Called before the change is made, which may be after a pause. If it returns false, there
    /// is no change.</param>
    public void ChangeMembership(MemberChange[] changes, JointMode mode, Func<bool>? isWanted = null) =>
        Call(() =>
        {
            if (isWanted?.Invoke() == false)
            {
                return;
            }

            if (changes.Length == 0)
            {
                Raft.ProposeMembership(MembershipChange.LeaveJoint);
            }
            else
            {
                var added = changes
                    .Where(change => change.Kind != MemberChangeKind.Remove && !change.Member.IsStore)
                    .ToDictionary(static change => change.Member, static change => SimulatedHost.InfoOf(change.Member));
                Node.ProposeMembership(new(++_lastToken), changes, mode, added);
            }
        });

    /// <summary>Connects the replica to a store that the cluster moves to.</summary>
    public void Use(SharedStore store) => Run(() => _engine.Use(OptionsOf(store)));

    public void Watch(HostWatch watch) => Run(() => Watches.Add(watch));

    /// <summary>Runs an action within a turn of the replica.</summary>
    public void Call(Action call) => Inbox.Call(call);

    /// <summary>Takes a backup of this member. <paramref name="done"/> gets the state and must dispose it.</summary>
    public void Export(Action<StateExport> done)
    {
        var export = _engine.ExportAsync();
        After(_dice.Around(1_000), Look);

        void Look()
        {
            if (export.IsCompletedSuccessfully)
            {
                done(export.Result);
            }
            else if (!export.IsCompleted)
            {
                After(_dice.Around(20_000), Look);
            }
        }
    }

    /// <summary>
    /// Stops the process in an orderly way, with the same steps and timeouts as the server
    /// (<see cref="ReplicaEngine.Dispose"/>). It transfers leadership, waits until the others confirm that it leaves,
    /// and waits for calls in progress.
    /// </summary>
    public void Stop()
    {
        if (!_isStopping)
        {
            Run(() =>
                WaitFor(Loop.HandOverAsync(MemberId.None), 700_000, () =>
                    WaitFor(Loop.TakeLeaveAsync(), 300_000, EndTurns)
                )
            );
        }
    }

    /// <summary>Announces the address of this member to the cluster through the leader.</summary>
    public void Announce(string url) =>
        Run(() =>
            _ = _replica.ChangeMembershipAsync(
                [],
                new Dictionary<MemberId, MemberInfo> { [Host.Id] = new(Host.Identity.Name, [], [url]) },
                CancellationToken.None
            )
        );

    /// <summary>
    /// Asks for the kind of change that only future releases know. No leader carries it out: an older one must refuse
    /// it, and so does the code that stands for a newer one.
    /// </summary>
    public void AskForNewChange(MemberId member) =>
        Run(() =>
        {
            World.Trace.Note($"{Host.Identity.Name} is asked for a new kind of change of {member}");
            var change = _replica.ChangeMembershipAsync(
                [new(Release.NewChange, member)],
                new Dictionary<MemberId, MemberInfo>(),
                CancellationToken.None
            );
            WaitFor(change, RunSettings.Second, () =>
            {
                if (change.IsCompletedSuccessfully)
                {
                    throw new SimulationFailedException($"the leader has guessed what a change of {member} means");
                }
            });
        });

    /// <summary>Proposes a command of the server itself.</summary>
    public void Propose(Command command) =>
        Await(_replica.ProposeAsync(command, CancellationToken.None), static _ => { }, _ => Done);

    private PeerMessage Received(PeerMessage message)
    {
        if (message is PeerMessage.Snapshot)
        {
            World.Figures.SnapshotsReceived++;
            World.Nemesis.MayCrashDuringWrite(Host);
            MayBeLate();
        }

        return Host.Rules.Received(this, Release.Receiving(message));
    }

    /// <summary>Sometimes delays the next turn, so that events that usually follow it come before it.</summary>
    private void MayBeLate() =>
        _lateness = _dice.Chance(300)
            ? _dice.Around(_dice.Pick<long>([4 * World.RunSettings.Network.DelayMean, 100_000, 300_000]))
            : 0;

    private VoterStoreOptions OptionsOf(SharedStore store) =>
        new(store.Id, new StoreConnection(this, store, new(Host.NextSeed())), static membership => membership)
        {
            // The limit is low, so that runs have snapshots for this reason too.
            Voter = options => Host.Rules.Store(options with { TermsMax = 5 }),
        };

    private void TurnIsDue()
    {
        _isTurnDue = true;
        if (_isTurnPlanned || _isInTurn)
        {
            return;
        }

        _isTurnPlanned = true;
        After(Host.TurnDelay() + _lateness, TakeTurn);
        _lateness = 0;
    }

    private void TakeTurn()
    {
        _isTurnPlanned = _isTurnDue = HasUnreported = false;
        _isInTurn = true;
        bool isMore = Loop.Step();
        _isInTurn = false;
        CountLimits();
        Host.Rules.AfterTurn(this);
        Watches.PlanStep();
        World.AfterTurn(Host);
        if (_isStopping && Loop.StepEnd())
        {
            World.ProcessFailed(Host, "it was asked to");
            return;
        }

        if (isMore || _isTurnDue)
        {
            TurnIsDue();
        }

        PlanTick();
        PlanEndOfGathering();
    }

    /// <summary>
    /// With little memory, snapshots are often slow, so that members have to wait for them. A rare long delay must not
    /// use up the time that the cluster gets to recover.
    /// </summary>
    private long LongWorkDelay() =>
        World.RunSettings.HasLittleMemory && World.Events.Now < World.RunSettings.FaultPhase && _dice.Chance(300)
            ? Math.Min(
                _dice.Around(_dice.Pick<long>([100_000, 500_000, 500_000, 5_000_000])),
                World.RunSettings.FaultPhase + (10 * RunSettings.Second) - World.Events.Now
            )
            : 0;

    private void CountLimits()
    {
        var limits = Node.Limits;
        World.Figures.TrimsAtOnce += limits.TrimsAtOnce - _counted.TrimsAtOnce;
        if (limits.IsWaiting && !_counted.IsWaiting)
        {
            World.Figures.LeaderWaits += Node.Role == RaftRole.Leader ? 1 : 0;
            World.Figures.FollowerWaits += Node.Role == RaftRole.Leader ? 0 : 1;
        }

        _counted = limits;
        World.Figures.Spills += _engine.Spiller.Spills - _countedWork.Spills;
        World.Figures.LogReads += _engine.Unloader.Reads - _countedWork.LogReads;
        _countedWork = (_engine.Spiller.Spills, _engine.Unloader.Reads);
    }

    private void WaitFor(Task task, long patience, Action next)
    {
        const long Interval = 2_000;
        if (task.IsCompleted || patience <= 0)
        {
            next();
        }
        else
        {
            After(Interval, () => WaitFor(task, patience - Interval, next));
        }
    }

    private void EndTurns()
    {
        _isStopping = true;
        Inbox.Stop();
    }

    private void PlanTick()
    {
        if (_isTickPlanned)
        {
            return;
        }

        _isTickPlanned = true;
        long wait = (long)Loop.StepWithin.TotalMicroseconds * 1000 / _clockPerMille;
        After(Math.Max(0, wait) + 1, () =>
        {
            _isTickPlanned = false;
            Host.Rules.Ticked(this);
            TurnIsDue();
        });
    }

    private void PlanEndOfGathering()
    {
        if (_isGatheringPlanned || !Inbox.IsGathering)
        {
            return;
        }

        _isGatheringPlanned = true;
        World.Figures.Gatherings++;
        After(World.RunSettings.GatheringTime, () =>
        {
            _isGatheringPlanned = false;
            TurnIsDue();
        });
    }

    private void Failed(Exception failure)
    {
        if (failure is not MemberRemovedException || World.Nemesis.Operators.IsMember(Host.Id))
        {
            throw new SimulationFailedException($"{Host.Identity.Name} stops: {failure.Message}", failure);
        }

        World.ProcessFailed(Host, "it was removed");
    }

    private void Take(ClientRequest request, Action<ClientAnswer> answer)
    {
        switch (request)
        {
            case ClientRequest.Propose propose:
                var command = propose.Command with { Version = Release.Writes };
                Await(_replica.ProposeAsync(command, CancellationToken.None), answer, result =>
                    Done with
                    {
                        Result = result,
                        Error = result.Error,
                        Revision = result.Revision,
                    }
                );
                break;
            case ClientRequest.Read { Linearizable: true } read when Host.Rules.AsksForReads:
                Await(_replica.ReadAsync(CancellationToken.None), answer, view => Read(view, read.Range));
                break;
            case ClientRequest.Read read:
                answer(Read(_replica.View, read.Range));
                break;
            case ClientRequest.KeepAlive keepAlive
                when !Host.Rules.ConfirmsRenewals
                    && Node.IsLeading
                    && _replica.View.LeaseTtl(keepAlive.Lease) is { } ttl:
                Await(_replica.KeepAliveAsync(keepAlive.Lease, CancellationToken.None), static _ => { }, _ => Done);
                answer(Done with { Seconds = ttl });
                break;
            case ClientRequest.KeepAlive keepAlive:
                Await(_replica.KeepAliveAsync(keepAlive.Lease, CancellationToken.None), answer, seconds =>
                    Done with
                    {
                        Seconds = seconds == 0 ? null : seconds,
                    }
                );
                break;
            case ClientRequest.TimeToLive timeToLive:
                Await(_replica.TimeToLiveAsync(timeToLive.Lease, CancellationToken.None), answer, left => Done with {
                        // The server takes the granted time and the keys from the view.
                        Seconds = left.View.LeaseTtl(timeToLive.Lease) is null ? null : left.SecondsLeft });
                break;
        }
    }

    private ClientAnswer Done => new(AnswerKind.Done, Host.Number);

    private ClientAnswer Read(KeySpaceView view, RangeOperation range)
    {
        var error = view.Range(range, out var result);
        return Done with { Error = error, Range = result, Revision = view.Revision };
    }

    /// <summary>
    /// Waits for a call. The continuation runs where the replica completes the call, as in the server.
    /// </summary>
    private void Await<T>(ValueTask<T> call, Action<ClientAnswer> answer, Func<T, ClientAnswer> done)
    {
        var awaiter = call.ConfigureAwait(false).GetAwaiter();
        if (awaiter.IsCompleted)
        {
            End();
        }
        else
        {
            awaiter.UnsafeOnCompleted(End);
        }

        void End()
        {
            ClientAnswer result;
            try
            {
                result = done(awaiter.GetResult());
            }
            catch (StoreException error)
            {
                World.Trace.Line($"{Host.Identity.Name} answers {error.Failure}");
                result = IsRefusal(error.Failure)
                    ? new(AnswerKind.Refused, Host.Number) { Leader = Node.Leader }
                    : ClientAnswer.Unknown;
            }

            answer(result);
        }
    }

    /// <summary>True for the failures that guarantee that the call was not executed and never will be.</summary>
    private static bool IsRefusal(StoreFailure failure) =>
        failure
            is StoreFailure.TooManyRequests
                or StoreFailure.NoLeader
                or StoreFailure.DiskFull
                or StoreFailure.NoSpace
                or StoreFailure.RequestTooLarge;
}
