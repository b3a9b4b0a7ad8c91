using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Tests.Configs;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Tests.Rollouts;

/// <summary>Faults in what the controller sees, decides or writes. They prove that the checks can fail.</summary>
public enum RolloutBug
{
    None,
    WritesWithoutComparing,
    NewLeaderEndsTheStep,
    CountsPastAStep,
    DrawsCanariesAgain,
    StepKeepsItsRevision,
    AbortKeepsTheHeads,
    MissingCountsAsApplied,
    CanariesMissOtherReleases,
    CompletionOvertakes,
    RestartIsNotAwaited,
    AllRestartAtOnce,
    NewcomersInherit,
    AbortRestartsNobody,
    SharesCountOverTheFleet,
    ReplacedPodsAreListed,
    ReadyPodsAreNotSeen,
    FlappingIsProgress,
    LeaderIgnoresManual,
    ContinueCoversAllSteps,
    WaitingIsNotGuarded,
    GoodbyeIsACrash,
    ReplacementKeepsTheBakeTime,
    EveryInstanceIsNew,
}

internal sealed class RolloutViolationException(string message) : Exception(message);

/// <summary>
/// One rollout on three members, second by second. The controller, its transactions, the key space and the selection of
/// views are real. In half of the runs, other keys of the same document or of the defaults are released meanwhile.
/// In some, the instances count as those of three importers.
/// Raft is one ordered store: members lag behind it, and proposals arrive late or never.
/// </summary>
/// <param name="restarts">
/// The key is read only at start, and some good releases are aborted by a person. Half of the plans begin without
/// restarts.
/// </param>
/// <param name="pods">
/// Each instance is a workload of three slow pods, under the default timeout. A release that crashes makes them flap.
/// </param>
/// <param name="manual">
/// A person continues each step, through any member. A bad release shows its effect only once a step has waited.
/// </param>
/// <param name="goodbyes">
/// A deployment replaces each instance once. A bad release makes its canaries say goodbye, and half of those have no
/// successors.
/// </param>
internal sealed class RolloutSimulation(int seed, RolloutBug bug, bool restarts, bool pods, bool manual, bool goodbyes)
    : IAsyncDisposable
{
    private const int Replicas = 3;
    private const int PodSeconds = 45;

    /// <summary>How long a replaced pod stays registered as critical.</summary>
    private const int StopSeconds = 30;
    private const long Release = 2;
    private const int BakeSeconds = 4;
    private const int SecondsMax = 1_000;

    private readonly Random _random = new(seed);
    private readonly ConfigCentre _centre = new();
    private readonly List<Member> _members = [];
    private readonly List<Instance> _instances = [];
    private readonly List<(int Due, TransactionOperation Transaction)> _proposals = [];
    private readonly List<(int Due, Action Strike)> _faults = [];
    private Rollout _rollout = null!;
    private int _now;
    private int _stepBegan;
    private bool _isAbortedByHand;
    private int? _firstWaited;

    /// <summary>No member has taken a goodbye, or that member has crashed. It looks like a crash then.</summary>
    private bool _isGoodbyeLost;

    /// <summary>The steps that a person has asked to continue, counted from 0.</summary>
    private readonly HashSet<int> _continued = [];

    /// <summary>The value of the other key in the newest release, and by the revision that wrote it.</summary>
    private readonly List<(long Revision, int Value)> _others = [(0, 0)];

    private enum Effect
    {
        Works,
        IsRejected,
        Crashes,
        MakesUnhealthy,
        SaysGoodbye,
    }

    private enum Life
    {
        Stopping,
        Down,
        Starting,
        Running,
    }

    /// <summary>Half of the releases are good.</summary>
    private Effect OfRelease =>
        !goodbyes ? (Effect)Math.Max(0, (seed % 6) - 2)
        : seed % 2 == 0 ? Effect.Works
        : Effect.SaysGoodbye;

    /// <exception cref="RolloutViolationException">A check has failed.</exception>
    public async Task RunAsync()
    {
        await StartAsync();
        for (
            ;
            _rollout.IsActive
                || _proposals.Count > 0
                || _centre.Store.State().RecoveringRollouts().Any()
                || !_instances.TrueForAll(HasSettled);
            _now++
        )
        {
            Check(_now < SecondsMax, "it does not end");
            _faults.FindAll(fault => fault.Due == _now).ForEach(static fault => fault.Strike());
            _members.ForEach(Replicate);
            Deploy();
            _instances.ForEach(Supervise);
            _instances.ForEach(Follow);
            _members.ForEach(Lead);
            if (manual && OfRelease == Effect.Works && _random.Next(8) == 0)
            {
                Continue(AnyMember());
            }

            Check(
                OfRelease == Effect.Works || !_rollout.IsWaiting || _now < _firstWaited + SecondsMax / 2,
                "a bad release keeps waiting"
            );
            if (_rollout.IsActive && seed / 6 % 2 == 1 && _random.Next(5) == 0)
            {
                await ReleaseOtherKeyAsync();
            }

            if (
                (restarts && seed % 6 == 0 && _rollout is { IsActive: true, Passed: > 0 } && _random.Next(15) == 0)
                || (OfRelease == Effect.SaysGoodbye && _rollout.State == RolloutState.Paused)
            )
            {
                _isAbortedByHand = true;
                var abort = new Transition(_rollout with { State = RolloutState.Aborted });
                await CommitAsync(
                    TransitionEncoder.Encode(_centre.Store.State(), abort, new("", "ann"), default).Transaction!
                );
            }

            foreach (var proposal in _proposals.FindAll(one => one.Due <= _now))
            {
                _proposals.Remove(proposal);
                await CommitAsync(proposal.Transaction);
            }
        }

        Check(OfRelease == Effect.Works || _rollout.State == RolloutState.Aborted, "a bad release is completed");
        Check(
            OfRelease != Effect.Works || _isAbortedByHand || _isGoodbyeLost || _rollout.State == RolloutState.Completed,
            "a good release is aborted"
        );
        Check(
            OfRelease != Effect.SaysGoodbye
                || _instances.Count(static one => one.Process > 0)
                    <= _rollout.Steps[0].Canaries + _instances.DistinctBy(static one => one.Application).Count(),
            "a bad release stops too many instances"
        );
        Check(!_instances.Exists(NeedsRestart), "an instance stays on the values of another release");
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    private async Task StartAsync()
    {
        await _centre.PutAsync("shop/default", "other=0");
        await _centre.PutAsync("shop/prod", "mode=old");
        await _centre.PublishAsync("shop/default", "shop/prod");
        await _centre.PutAsync("shop/prod", "mode=new");
        string[] steps = _random.Next(2) == 0 ? ["10", "50"] : ["zone:b", "20", "70"];
        var timeoutSeconds = restarts || goodbyes ? 90 : SecondsMax;
        var plan = RolloutPlan.From(
            restarts && seed / 24 % 2 == 0 ? "restart" : "",
            new(steps, BakeSeconds * 1000, pods ? 0 : timeoutSeconds * 1000, 0, "", []) { Manual = manual }
        );
        await _centre.Releases.PublishAsync(
            [ConfigCentre.Target("shop/prod")],
            new("ann", "") { Rollout = plan },
            default
        );
        _rollout = _centre.Store.State().Rollout(Release)!;
        _members.AddRange(Enumerable.Range(0, 3).Select(_ => new Member(_centre.Store.State(), _random.Next())));
        for (var count = _random.Next(2, 12); count > 0; count--)
        {
            Join();
        }

        Elect();
    }

    private async Task ReleaseOtherKeyAsync()
    {
        var layer = seed / 12 % 2 == 0 ? "shop/prod" : "shop/default";
        await _centre.Drafts.EditAsync(
            ConfigCentre.Path(layer),
            [new("other", $"{_others.Count}")],
            [],
            null,
            "ann",
            default
        );
        _others.Add(((await _centre.PublishAsync(layer)).Revision, _others.Count));
    }

    private void Join() =>
        _instances.Add(
            new($"{seed}-{_instances.Count}", _instances.Count % 2 == 0 ? "a" : "b")
            {
                Application = restarts || seed % 5 < 3 ? "shop" : $"importer-{_instances.Count % 3}",
            }
        );

    /// <summary>The former leader does not notice it at once.</summary>
    private void Elect()
    {
        _members.ForEach(one => one.LeadsUntil = Math.Min(one.LeadsUntil, _now + _random.Next(6)));
        var elected = AnyMember();
        (elected.Controller, elected.Recovery, elected.LeadsUntil) = (null, null, int.MaxValue);
    }

    private void Crash()
    {
        var member = AnyMember();
        (member.Controller, member.Recovery, member.DownUntil) = (null, null, _now + _random.Next(1, 8));
        _isGoodbyeLost |= member.Goodbyes.Exists(one => IsChosen(one.Name));
        member.Goodbyes.Clear();
        _instances.FindAll(one => one.At == member).ForEach(static one => one.At = null);
    }

    /// <summary>The member may be behind, and its write may arrive after those of others.</summary>
    private void Continue(Member member)
    {
        if (member.State.Rollout(Release) is { IsWaiting: true } waiting)
        {
            _continued.Add(waiting.Passed);
            var next = RolloutController.Continue(waiting);
            next = bug == RolloutBug.ContinueCoversAllSteps ? next with { Continued = int.MaxValue } : next;
            var update = TransitionEncoder.Encode(member.State, new(next), new("", "ann"), default);
            _proposals.Add((Math.Max(_now, member.CutOffUntil) + _random.Next(20), update.Transaction!));
        }
    }

    private void Partition() => AnyMember().CutOffUntil = _now + _random.Next(1, 25);

    private void Replicate(Member member)
    {
        if (IsReachable(member) && _random.Next(4) > 0)
        {
            member.State = _centre.Store.State();
        }
    }

    private void Deploy()
    {
        if (
            goodbyes
            && OfRelease == Effect.Works
            && _random.Next(3) == 0
            && _instances.Find(static one => one.Process == 0) is { } next
        )
        {
            SayGoodbye(next);
        }
    }

    private void SayGoodbye(Instance one)
    {
        _isGoodbyeLost |= one.At is null;
        one.At?.Goodbyes.Add(new(one.Id, $"{one.Application}/"));
        End(one);
    }

    /// <summary>The last known good file has no staged release, so the successor accepts any member.</summary>
    private void End(Instance one)
    {
        (one.Life, one.At, one.Uses, one.HasChange) = (Life.Down, null, null, false);
        (one.Release, one.Revision, one.ServedFrom) = (0, 0, 0);
        (one.Process, one.StartedAt) = (one.Process + 1, _now + 1);
    }

    private bool IsChosen(string name) =>
        _centre.Store.State().Canaries(Release).Contains(CanarySet.KeyOf(Release, name));

    /// <summary>A process takes some seconds to stop, to be started again, and to become ready.</summary>
    private void Supervise(Instance one)
    {
        if (one.Life == Life.Running || (goodbyes && one.HasCrashed) || _random.Next(2) == 0)
        {
            return;
        }

        if (
            one.Life == Life.Stopping
            || (one.Life == Life.Starting && Shows(one, Effect.Crashes))
            || (one.Life == Life.Starting && Shows(one, Effect.IsRejected) && !one.HasChange)
        )
        {
            End(one);
        }
        else if (one.Life == Life.Down || (one.Uses is not null && !Shows(one, Effect.IsRejected)))
        {
            one.Life++;
        }
    }

    private void Restart(Member leader, IEnumerable<string> workloads)
    {
        foreach (
            var one in _instances.Where(one => bug == RolloutBug.AllRestartAtOnce || workloads.Contains(one.Workload))
        )
        {
            if (
                one.Life == Life.Running
                && NeedsRestart(one)
                && Answering(leader).Contains(one.At!)
                && _random.Next(5) > 0
            )
            {
                Check(
                    _instances.TrueForAll(static other => other.Life == Life.Running),
                    "two instances restart at once"
                );
                one.Life = Life.Stopping;
            }
        }
    }

    private void Recover(Member leader, Rollout aborted)
    {
        if (
            bug != RolloutBug.AbortRestartsNobody
            && (leader.Recovery ??= new()).Next(aborted.Plan, Observe(leader)) is { } workloads
        )
        {
            Restart(leader, workloads);
        }
        else
        {
            _proposals.Add((Math.Max(_now, leader.CutOffUntil), TransitionEncoder.Recovered(Release).Transaction!));
        }
    }

    private void Follow(Instance instance)
    {
        // As in ConfigReader, a member does not serve a client that is ahead of it.
        if ((instance.At is null || _random.Next(10) == 0) && !instance.HasCrashed && instance.Life != Life.Down)
        {
            var able = _members.FindAll(one => one.DownUntil <= _now && one.State.Store.Revision >= instance.Revision);
            instance.At = able.Count > 0 ? able[_random.Next(able.Count)] : null;
        }

        if (manual && Shows(instance, Effect.Crashes))
        {
            (instance.HasCrashed, instance.At) = (true, null);
        }

        if (instance.At is not { State: var state } || state.Store.Revision == instance.ServedFrom)
        {
            return;
        }

        var selection = new ViewSelection(
            state,
            new(
                ConfigCentre.Key("shop", "prod"),
                new(instance.Id, "", 0, "")
                {
                    Workload = (
                        bug == RolloutBug.NewcomersInherit && instance.Uses is null ? _instances[1] : instance
                    ).Host,
                }
            )
        );
        var view =
            bug == RolloutBug.CanariesMissOtherReleases && selection.Key.Staged != 0
                ? ResolvedView.Of(state, ConfigCentre.Key("shop", "prod", "", Release))
                : ResolvedView.Of(state, selection);
        var isNew = view.Settings.Find("mode")!.Value.Value == "new";
        Check(
            !isNew
                || state.Rollout(Release)!.State == RolloutState.Completed
                || state.Canaries(Release).Contains(CanarySet.KeyOf(Release, instance.Id))
                || (restarts && state.Canaries(Release).Contains(CanarySet.KeyOf(Release, instance.Workload))),
            "a stable instance gets the release early"
        );
        Check(view.Release >= instance.Release, $"an instance hops from release {instance.Release} to {view.Release}");
        Check(
            isNew || !instance.HasChange || state.Rollout(Release)!.State == RolloutState.Aborted,
            "an instance hops back to the stable value"
        );
        Check(
            view.Settings.Find("other")!.Value.Value
                == $"{_others.FindLast(one => one.Revision <= state.Store.Revision).Value}",
            "an instance lacks another release"
        );
        (instance.Release, instance.HasChange, instance.ServedFrom) = (view.Release, isNew, state.Store.Revision);
        instance.WasCanary |= view.IsStaged;
        instance.Revision = Math.Max(instance.Revision, view.Revision);
        instance.Uses = restarts ? instance.Uses ?? isNew : isNew;
        instance.ChangedAt ??= isNew ? _now : null;
        if (!restarts && !pods && Shows(instance, Effect.Crashes))
        {
            (instance.HasCrashed, instance.At) = (true, null);
        }

        if (Shows(instance, Effect.SaysGoodbye))
        {
            SayGoodbye(instance);
            instance.HasCrashed = seed % 4 == 1;
        }
    }

    private void Lead(Member leader)
    {
        if (leader.LeadsUntil <= _now || leader.DownUntil > _now)
        {
            return;
        }

        var stored = leader.State.Rollout(Release)!;
        if (!stored.IsActive)
        {
            if (leader.State.RecoveringRollouts().Any())
            {
                Recover(leader, stored);
            }

            return;
        }

        var (isNew, seen) = (leader.Controller is null, Observe(leader));
        var transition = (leader.Controller ??= new()).Next(stored, seen);
        Restart(leader, leader.Controller.Restarts);
        if (transition?.Canaries is { } canaries && transition.Next.Departures is null)
        {
            CheckShares(stored, seen.Fleet, canaries);
        }

        transition = bug switch
        {
            RolloutBug.NewLeaderEndsTheStep when isNew && stored.Passed < stored.Steps.Count => new(
                RolloutController.Pass(stored)
            ),
            RolloutBug.CountsPastAStep when transition?.Next.Passed == 1 => new(
                RolloutController.Pass(transition.Next)
            ),
            RolloutBug.LeaderIgnoresManual when transition is { Next.IsWaiting: true } => new(
                RolloutController.Pass(stored)
            ),
            RolloutBug.ReplacementKeepsTheBakeTime when transition?.Canaries is not null => transition with
            {
                Next = transition.Next with { BakedMs = stored.BakedMs },
            },
            RolloutBug.WaitingIsNotGuarded when stored.IsWaiting => null,
            RolloutBug.DrawsCanariesAgain when transition?.Canaries is not null => transition with
            {
                Canaries = new Fleet(Release, default, seen.Fleet.Subscribers, []).Choose(
                    RolloutStep.Parse(stored.Plan.Steps[stored.Passed])
                ),
            },
            _ => transition,
        };
        if (transition is not null && _random.Next(10) > 0)
        {
            var update = TransitionEncoder.Encode(leader.State, transition, TransitionEncoder.Controller, default);
            _proposals.Add((Math.Max(_now, leader.CutOffUntil) + _random.Next(3), WithBug(update)));
        }
    }

    private void CheckShares(Rollout stored, Fleet fleet, CanarySet canaries)
    {
        // An instance that is still starting cannot be chosen.
        var importers = fleet
            .Subscribers.Where(static one => one.Uptake != Uptake.Unreported)
            .ToLookup(one => _instances.Find(other => other.Id == one.Id)!.Application);
        if (
            importers.Count < 2
            || RolloutStep.Parse(stored.Plan.Steps[stored.Passed]) is not RolloutStep.Share { Percent: < 100 }
        )
        {
            return;
        }

        foreach (
            var keys in importers.Select(same => same.Select(fleet.KeyOf).ToList()).Where(static keys => keys.Count > 1)
        )
        {
            Check(
                !keys.TrueForAll(canaries.Contains) || keys.TrueForAll(fleet.Chosen.Contains),
                "an importer has no stable instance"
            );
            Check(
                keys.Exists(canaries.Contains) || stored.Passed + 2 < stored.Plan.Steps.Count,
                "an importer has no canary"
            );
        }
    }

    private TransactionOperation WithBug(Update<Rollout> update)
    {
        var dropsHeads =
            (bug, update.Result.State)
            is
                (RolloutBug.StepKeepsItsRevision, RolloutState.Running)
                or
                (RolloutBug.AbortKeepsTheHeads, RolloutState.Aborted);
        var writes = update.Transaction!.Success.Where(one =>
            !(dropsHeads && one is PutOperation put && ConfigKeys.AllHeads.Contains(put.Key.Span))
        );
        var comparisons = update.Transaction.Comparisons.Where(one =>
            bug != RolloutBug.WritesWithoutComparing
            && (bug != RolloutBug.CompletionOvertakes || one.Range.Contains(RolloutKeys.Record(Release).Span))
        );
        return new([.. comparisons], [.. writes], []);
    }

    private List<Member> Answering(Member leader) =>
        _members.FindAll(one => one == leader || (IsReachable(one) && IsReachable(leader)));

    private Observation Observe(Member leader)
    {
        var answering = Answering(leader);
        var subscribers =
            from one in _instances
            where answering.Contains(one.At!) || bug == RolloutBug.MissingCountsAsApplied
            let uptake = Shows(one, Effect.IsRejected) ? Uptake.Rejected
            : one.Life == Life.Starting ? Uptake.Unreported
            : one.HasChange && (!pods || ReadyPods(one) == Replicas) ? Uptake.Applied
            : one.At?.State.Rollout(Release) is { State: RolloutState.Aborted } ? Uptake.Superseded
            : Uptake.Pending
            select new Subscriber(
                one.Id,
                one.Host,
                bug == RolloutBug.SharesCountOverTheFleet ? "shop" : one.Application,
                $"zone={one.Zone}",
                uptake
            )
            {
                Workload = (one.At ?? leader).State.Rollout(Release)!.Plan.Restarts ? one.Workload : null,
                ConnectedUnixMs = bug == RolloutBug.EveryInstanceIsNew ? long.MaxValue : 1000L * one.StartedAt,
                Pods = pods ? PodsOf(one) : null,
                PodsRelease = bug == RolloutBug.FlappingIsProgress ? _now : 0,
                NeedsRestart = NeedsRestart(one) && one.Life != Life.Starting && bug != RolloutBug.RestartIsNotAwaited,
                RestartMode = one.Life == Life.Stopping ? RestartMode.Stopping : RestartMode.OnRequest,
            };
        var registered =
            from one in _instances
            let failure = Shows(one, Effect.MakesUnhealthy) ? new Finding(one.Id, "", []) : null
            select new RegisteredInstance([pods ? PodName(one) : one.Host], [], one.Zone, failure is null, failure);
        registered = registered.Concat(
            from one in _instances
            let age = _now - one.ChangedAt
            where pods && age / PodSeconds is > 0 and <= Replicas && age % PodSeconds < StopSeconds
            select new RegisteredInstance([$"{one.Host}-old"], [], one.Zone, false, new(one.Id, "DOWN", []))
        );
        var fleet = new Fleet(Release, leader.State.Canaries(Release), [.. subscribers], [.. registered]);
        var clock = leader.ClockOffsetMs + (1000L * _now);
        return new(clock, goodbyes ? 1000L * _now : clock, fleet, answering.Count == _members.Count, [])
        {
            Goodbyes = bug == RolloutBug.GoodbyeIsACrash ? [] : [.. answering.SelectMany(static one => one.Goodbyes)],
        };
    }

    private static string PodName(Instance one) => $"{one.Host}-{(one.HasChange ? "new" : "old")}";

    private int ReadyPods(Instance one)
    {
        var started = (_now - one.ChangedAt ?? 0) / PodSeconds;
        return Shows(one, Effect.Crashes) ? started % Replicas : Math.Min(started, Replicas);
    }

    private WorkloadPods PodsOf(Instance one) =>
        new(
            bug == RolloutBug.ReadyPodsAreNotSeen ? 0 : ReadyPods(one),
            Replicas,
            [new(PodName(one), bug == RolloutBug.ReplacedPodsAreListed ? [$"{one.Host}-old"] : [], true)]
        );

    private async Task CommitAsync(TransactionOperation transaction)
    {
        if (
            await _centre.Store.TryWriteAsync(transaction, [], default) is null
            || transaction.Success is [DeleteOperation]
        )
        {
            return;
        }

        (var before, _rollout) = (_rollout, _centre.Store.State().Rollout(Release)!);
        var keepsSteps =
            before.Steps.Count <= _rollout.Steps.Count
            && before.Steps.Zip(_rollout.Steps).All(static one => one.First.StartedUnixMs == one.Second.StartedUnixMs);
        Check(before.IsActive && keepsSteps && _rollout.Passed >= before.Passed, "a step runs twice");
        Check(_rollout.Passed <= before.Steps.Count, "a step is skipped");
        Check(_rollout.Passed == before.Passed || _now - _stepBegan >= BakeSeconds, "a step is cut short");
        Check(OfRelease == Effect.Works || _rollout.Passed == 0, "a bad release passes a step");
        Check(
            !manual || _rollout.Passed == before.Passed || !_rollout.IsActive || _continued.Contains(before.Passed),
            "a step ends without a person"
        );
        _firstWaited ??= _rollout.IsWaiting ? _now : null;
        var isCompleted = _rollout.State == RolloutState.Completed;
        Check(isCompleted == (_rollout.Passed == _rollout.Plan.Steps.Count), "a step is skipped");
        Check(
            _centre.Settings("shop", "prod") == $"mode={(isCompleted ? "new" : "old")} other={_others[^1].Value}",
            "a reader has wrong settings"
        );
        var hasBegun = _rollout.Steps.Count > before.Steps.Count || (restarts && !_rollout.IsActive);
        _stepBegan = hasBegun || _rollout.Replacements > before.Replacements ? _now : _stepBegan;
        if (hasBegun || _rollout.IsWaiting != before.IsWaiting)
        {
            _faults.AddRange(
                new[] { Crash, Partition, Elect, Join }.Select(fault => (_now + 1 + _random.Next(BakeSeconds), fault))
            );
        }
    }

    private bool Shows(Instance instance, Effect effect) =>
        instance.Uses == true && OfRelease == effect && (!manual || _firstWaited is not null);

    /// <summary>Those that came after the last step had begun are never asked to restart.</summary>
    private static bool NeedsRestart(Instance one) => one.Uses is { } uses && uses != one.HasChange && one.WasCanary;

    private bool HasSettled(Instance instance) =>
        instance.HasCrashed
        || (instance.Life == Life.Running && instance.Release == _centre.Store.State().LastRelease().Number);

    private bool IsReachable(Member member) => Math.Max(member.DownUntil, member.CutOffUntil) <= _now;

    private Member AnyMember() => _members[_random.Next(_members.Count)];

    private void Check(bool holds, string violation)
    {
        if (!holds)
        {
            throw new RolloutViolationException($"Seed {seed}, second {_now}: {violation}. {_rollout.Reason}");
        }
    }

    private sealed class Member(ConfigState state, long clockOffsetMs)
    {
        public ConfigState State { get; set; } = state;
        public long ClockOffsetMs => clockOffsetMs;
        public RolloutController? Controller { get; set; }
        public RestartRecovery? Recovery { get; set; }
        public List<Goodbye> Goodbyes { get; } = [];
        public int LeadsUntil { get; set; }
        public int DownUntil { get; set; }
        public int CutOffUntil { get; set; }
    }

    private sealed class Instance(string host, string zone)
    {
        public required string Application { get; init; }
        public string Host => host;
        public string Id => Process == 0 ? host : $"{host}-{Process}";
        public string Workload => $"shop/prod/{host}";
        public int Process { get; set; }
        public int StartedAt { get; set; }
        public Life Life { get; set; } = Life.Running;
        public bool WasCanary { get; set; }

        /// <summary>Whether the value in use is the new one. Null before the process has settings.</summary>
        public bool? Uses { get; set; }
        public string Zone => zone;
        public Member? At { get; set; }
        public long Release { get; set; }
        public bool HasChange { get; set; }
        public int? ChangedAt { get; set; }

        public long Revision { get; set; }
        public long ServedFrom { get; set; }
        public bool HasCrashed { get; set; }
    }
}
