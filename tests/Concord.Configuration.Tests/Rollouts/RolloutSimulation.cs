using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Tests.Configs;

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
}

internal sealed class RolloutViolationException(string message) : Exception(message);

/// <summary>
/// One rollout on three members, second by second. The controller, its transactions, the key space and the selection of
/// views are real. In half of the runs, other keys of the same document or of the defaults are released meanwhile.
/// Raft is one ordered store: members lag behind it, and proposals arrive late or never.
/// </summary>
internal sealed class RolloutSimulation(int seed, RolloutBug bug) : IAsyncDisposable
{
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

    /// <summary>The value of the other key in the newest release, and by the revision that wrote it.</summary>
    private readonly List<(long Revision, int Value)> _others = [(0, 0)];

    private enum Effect
    {
        Works,
        IsRejected,
        Crashes,
        MakesUnhealthy,
    }

    /// <summary>Half of the releases are good.</summary>
    private Effect OfRelease => (Effect)Math.Max(0, (seed % 6) - 2);

    /// <exception cref="RolloutViolationException">A check has failed.</exception>
    public async Task RunAsync()
    {
        await StartAsync();
        for (; _rollout.IsActive || _proposals.Count > 0 || !_instances.TrueForAll(HasSettled); _now++)
        {
            Check(_now < SecondsMax, "it does not end");
            _faults.FindAll(fault => fault.Due == _now).ForEach(static fault => fault.Strike());
            _members.ForEach(Replicate);
            _instances.ForEach(Follow);
            _members.ForEach(Lead);
            if (_rollout.IsActive && seed / 6 % 2 == 1 && _random.Next(5) == 0)
            {
                await ReleaseOtherKeyAsync();
            }

            foreach (var proposal in _proposals.FindAll(one => one.Due <= _now))
            {
                _proposals.Remove(proposal);
                await CommitAsync(proposal.Transaction);
            }
        }

        Check(OfRelease == Effect.Works || _rollout.State == RolloutState.Aborted, "a bad release is completed");
        Check(OfRelease != Effect.Works || _rollout.State == RolloutState.Completed, "a good release is aborted");
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    private async Task StartAsync()
    {
        await _centre.PutAsync("shop/default", "other=0");
        await _centre.PutAsync("shop/prod", "mode=old");
        await _centre.PublishAsync("shop/default", "shop/prod");
        await _centre.PutAsync("shop/prod", "mode=new");
        string[] steps = _random.Next(2) == 0 ? ["10", "50"] : ["zone:b", "20", "70"];
        var plan = RolloutPlan.From("", new(steps, BakeSeconds * 1000, SecondsMax * 1000, 0, "", []));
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
            "bob",
            default
        );
        _others.Add(((await _centre.PublishAsync(layer)).Revision, _others.Count));
    }

    private void Join() => _instances.Add(new($"{seed}-{_instances.Count}", _instances.Count % 2 == 0 ? "a" : "b"));

    /// <summary>The former leader does not notice it at once.</summary>
    private void Elect()
    {
        _members.ForEach(one => one.LeadsUntil = Math.Min(one.LeadsUntil, _now + _random.Next(6)));
        var elected = AnyMember();
        (elected.Controller, elected.LeadsUntil) = (null, int.MaxValue);
    }

    private void Crash()
    {
        var member = AnyMember();
        (member.Controller, member.DownUntil) = (null, _now + _random.Next(1, 8));
        _instances.FindAll(one => one.At == member).ForEach(static one => one.At = null);
    }

    private void Partition() => AnyMember().CutOffUntil = _now + _random.Next(1, 25);

    private void Replicate(Member member)
    {
        if (IsReachable(member) && _random.Next(4) > 0)
        {
            member.State = _centre.Store.State();
        }
    }

    private void Follow(Instance instance)
    {
        // As in ConfigReader, a member does not serve a client that is ahead of it.
        if ((instance.At is null || _random.Next(10) == 0) && !instance.HasCrashed)
        {
            var able = _members.FindAll(one => one.DownUntil <= _now && one.State.Store.Revision >= instance.Revision);
            instance.At = able.Count > 0 ? able[_random.Next(able.Count)] : null;
        }

        if (instance.At is not { State: var state } || state.Store.Revision == instance.ServedFrom)
        {
            return;
        }

        var selection = new ViewSelection(state, new(ConfigCentre.Key("shop", "prod"), new(instance.Id, "", 0, "")));
        var view =
            bug == RolloutBug.CanariesMissOtherReleases && selection.Key.Staged != 0
                ? ResolvedView.Of(state, ConfigCentre.Key("shop", "prod", "", Release))
                : ResolvedView.Of(state, selection);
        var isNew = view.Settings.Find("mode")!.Value.Value == "new";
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
        instance.Revision = Math.Max(instance.Revision, view.Revision);
        if (Shows(instance, Effect.Crashes))
        {
            (instance.HasCrashed, instance.At) = (true, null);
        }
    }

    private void Lead(Member leader)
    {
        if (
            leader.LeadsUntil <= _now
            || leader.DownUntil > _now
            || leader.State.Rollout(Release) is not { IsActive: true } stored
        )
        {
            return;
        }

        var (isNew, seen) = (leader.Controller is null, Observe(leader));
        var transition = (leader.Controller ??= new()).Next(stored, seen);
        transition = bug switch
        {
            RolloutBug.NewLeaderEndsTheStep when isNew && stored.Passed < stored.Steps.Count => new(
                RolloutController.Pass(stored)
            ),
            RolloutBug.CountsPastAStep when transition?.Next.Passed == 1 => new(
                RolloutController.Pass(transition.Next)
            ),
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

    private Observation Observe(Member leader)
    {
        var answering = _members.FindAll(one => one == leader || (IsReachable(one) && IsReachable(leader)));
        var subscribers =
            from one in _instances
            where answering.Contains(one.At!) || bug == RolloutBug.MissingCountsAsApplied
            let uptake = Shows(one, Effect.IsRejected) ? Uptake.Rejected
            : one.HasChange ? Uptake.Applied
            : Uptake.Pending
            select new Subscriber(one.Id, one.Id, "shop", $"zone={one.Zone}", uptake);
        var registered =
            from one in _instances
            let failure = Shows(one, Effect.MakesUnhealthy) ? new Finding(one.Id, "", []) : null
            select new RegisteredInstance([one.Id], [], one.Zone, failure is null, failure);
        var fleet = new Fleet(Release, leader.State.Canaries(Release), [.. subscribers], [.. registered]);
        var clock = leader.ClockOffsetMs + (1000L * _now);
        return new(clock, clock, fleet, answering.Count == _members.Count, []);
    }

    private async Task CommitAsync(TransactionOperation transaction)
    {
        if (await _centre.Store.TryWriteAsync(transaction, [], default) is null)
        {
            return;
        }

        (var before, _rollout) = (_rollout, _centre.Store.State().Rollout(Release)!);
        var keepsSteps = _rollout.Steps.Take(before.Steps.Count).SequenceEqual(before.Steps);
        Check(before.IsActive && keepsSteps && _rollout.Passed >= before.Passed, "a step runs twice");
        Check(_rollout.Passed <= before.Steps.Count, "a step is skipped");
        Check(_rollout.Passed == before.Passed || _now - _stepBegan >= BakeSeconds, "a step is cut short");
        Check(OfRelease == Effect.Works || _rollout.Passed == 0, "a bad release passes a step");
        var isCompleted = _rollout.State == RolloutState.Completed;
        Check(isCompleted == (_rollout.Passed == _rollout.Plan.Steps.Count), "a step is skipped");
        Check(
            _centre.Settings("shop", "prod") == $"mode={(isCompleted ? "new" : "old")} other={_others[^1].Value}",
            "a reader has wrong settings"
        );
        if (_rollout.Steps.Count > before.Steps.Count)
        {
            _stepBegan = _now;
            _faults.AddRange(
                new[] { Crash, Partition, Elect, Join }.Select(fault => (_now + 1 + _random.Next(BakeSeconds), fault))
            );
        }
    }

    private bool Shows(Instance instance, Effect effect) => instance.HasChange && OfRelease == effect;

    private bool HasSettled(Instance instance) =>
        instance.HasCrashed || instance.Release == _centre.Store.State().LastRelease().Number;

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
        public int LeadsUntil { get; set; }
        public int DownUntil { get; set; }
        public int CutOffUntil { get; set; }
    }

    private sealed class Instance(string id, string zone)
    {
        public string Id => id;
        public string Zone => zone;
        public Member? At { get; set; }
        public long Release { get; set; }
        public bool HasChange { get; set; }

        public long Revision { get; set; }
        public long ServedFrom { get; set; }
        public bool HasCrashed { get; set; }
    }
}
