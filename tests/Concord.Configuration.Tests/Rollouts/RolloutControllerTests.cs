using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;

namespace Concord.Tests.Rollouts;

public sealed class RolloutControllerTests
{
    private readonly List<Goodbye> _goodbyes = [];
    private readonly List<Subscriber> _fleet =
    [
        .. Enumerable
            .Range(0, 10)
            .Select(static i => new Subscriber($"i{i}", $"h{i}", "shop", $"n={i % 3},zone=z{i % 2}", Uptake.Applied)),
    ];
    private readonly List<RegisteredInstance> _registered = [];
    private readonly List<GateReading> _remote = [];
    private RolloutController _controller = new();
    private Rollout _rollout = null!;
    private CanarySet _canaries;
    private Vacancy? _vacancy;
    private long _now;

    [Theory]
    [InlineData("1", 1)]
    [InlineData("11", 2)]
    [InlineData("n=0", 4)]
    [InlineData("zone=z0&n=0", 2)]
    [InlineData("zone:z1", 5)]
    [InlineData("instance:H1+i2+other", 2)]
    public void A_step_chooses_its_instances(string step, int canaries)
    {
        Start(step);
        Assert.Equal(canaries, _canaries.Count);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(7)]
    public void An_instance_that_reports_is_chosen_first(int index)
    {
        _fleet[index] = _fleet[index] with { Reports = true };
        Start("1");
        Assert.True(_canaries.Contains(CanarySet.KeyOf(_rollout.Release, $"i{index}")));
    }

    [Theory]
    [InlineData("20", 5, 2, 5, 1)]
    [InlineData("99", 5, 2, 5, 1)]
    [InlineData("1,50", 1000, 10, 100, 1)]
    [InlineData("10,50", 1000, 2, 200, 1)]
    [InlineData("10,zone:a", 1000, 2, 1000, 1)]
    [InlineData("50", 3, 10, 3, 5)]
    [InlineData("10", 1000, 1, 100, 1)]
    [InlineData("80", 1, 2, 1, 1)]
    public void A_share_counts_within_each_environment(string steps, int environments, int size, int reached, int each)
    {
        _fleet.Clear();
        _fleet.AddRange(
            from environment in Enumerable.Range(0, environments)
            from i in Enumerable.Range(0, size)
            select new Subscriber($"{environment}-{i}", "", $"app{environment / 2}", "", Uptake.Applied)
            {
                Environment = $"env{environment % 2}",
            }
        );

        Start(steps);

        var canaries = _fleet.Where(IsCanary).CountBy(static one => (one.Application, one.Environment));
        Assert.Equal(Enumerable.Repeat(each, reached), canaries.Select(static one => one.Value));
    }

    [Fact]
    public void An_only_instance_is_chosen_last()
    {
        _fleet.Add(new("only", "", "mail", "", Uptake.Applied) { Reports = true });
        Start("15");
        Assert.Equal(["shop", "shop"], _fleet.Where(IsCanary).Select(static one => one.Application));
    }

    [Theory]
    [InlineData(true, RolloutState.Completed)]
    [InlineData(false, RolloutState.Aborted)]
    public void Each_paced_program_has_the_whole_timeout(bool isPaced, RolloutState end)
    {
        List<Subscriber> applied = [.. _fleet.Select(one => one with { IsPaced = isPaced })];
        _fleet.Clear();
        _fleet.AddRange(applied.Select(static one => one with { Uptake = Uptake.Pending }));
        Start("100");
        foreach (var (index, one) in applied.Index())
        {
            Run(60);
            _fleet[index] = one;
        }

        Assert.Equal(end, Run(30));
    }

    [Theory]
    [InlineData(false, 0, 0, "is completed.")]
    [InlineData(false, 1, 0, "is completed, but 1 restart is pending.")]
    [InlineData(false, 1, 9, "is completed, but 10 restarts are pending.")]
    [InlineData(true, 0, 9, "is completed, but 9 restarts are pending.")]
    public void A_webhook_names_the_pending_restarts(bool restarts, int pending, int stable, string text)
    {
        Start("10");
        var completed = _rollout with
        {
            State = RolloutState.Completed,
            Plan = _rollout.Plan with { Restarts = restarts },
            Instances = new(1, 0, 0, 0, stable) { RestartPending = pending },
        };
        var (_, _, _, _, said) = RolloutEvent.Between(_rollout, completed)!.ToWebhooks(completed, new("", ""), default);
        Assert.Equal(text, said);
    }

    [Fact]
    public void Without_an_instance_that_can_be_a_canary_it_pauses()
    {
        _fleet[0] = _fleet[0] with { Uptake = Uptake.Unreported };
        Start("instance:i0");
        Assert.Equal((RolloutState.Paused, 0), (Run(200), _canaries.Count));
    }

    [Theory]
    [InlineData(GateVerdict.Pass, RolloutState.Completed)]
    [InlineData(GateVerdict.Fail, RolloutState.Aborted)]
    [InlineData(GateVerdict.NoData, RolloutState.Paused)]
    [InlineData(GateVerdict.Error, RolloutState.Paused)]
    public void Only_a_pass_goes_on(GateVerdict verdict, RolloutState end)
    {
        _remote.Add(new("webhook", verdict, null, 0, ""));
        Start("10");
        Assert.Equal(end, Run(200));
    }

    [Theory]
    [InlineData(true, 0, RolloutState.Aborted)]
    [InlineData(false, 0, RolloutState.Paused)]
    [InlineData(true, 10, RolloutState.Completed)]
    public void A_lost_canary_fails_unless_a_silent_member_may_have_it(bool isComplete, int tolerance, RolloutState end)
    {
        Start("100", tolerance);
        _fleet.RemoveAt(0);
        Assert.Equal(RolloutState.Running, Run(10, isComplete));
        Assert.Equal(end, Run(200, isComplete));
    }

    [Fact]
    public void A_canary_that_never_answers_fails()
    {
        _fleet[0] = _fleet[0] with { Uptake = Uptake.Pending };
        Start("100");
        Assert.Equal(RolloutState.Running, Run(100));
        Assert.Equal(RolloutState.Aborted, Run(30));
    }

    [Fact]
    public void A_paused_rollout_stays_at_its_step_but_still_aborts()
    {
        Start("100");
        _rollout = _rollout with { State = RolloutState.Paused };
        Assert.Equal(RolloutState.Paused, Run(200));
        _fleet[0] = _fleet[0] with { Uptake = Uptake.Rejected };
        Assert.Equal(RolloutState.Aborted, Run(1));
        Assert.Equal("The gate 'accepted' failed: 1 of 10 canaries rejected the release (limit 0).", _rollout.Reason);
    }

    [Theory]
    [InlineData("h1", "h0", RolloutState.Aborted)]
    [InlineData("h0", "h1", RolloutState.Running)]
    [InlineData("h0", "unknown", RolloutState.Running)]
    [InlineData("h1", "unknown", RolloutState.Aborted)]
    public void A_critical_registration_counts_if_it_may_be_the_canary(
        string healthy,
        string critical,
        RolloutState end
    )
    {
        _registered.AddRange(new([healthy], [], "", true, null), new([critical], [], "", false, new(critical, "", [])));
        Start("instance:h0");
        Assert.Equal(end, Run(5));
    }

    [Theory]
    [InlineData(1, 0, RolloutState.Paused)]
    [InlineData(1, 10, RolloutState.Completed)]
    [InlineData(0, 0, RolloutState.Completed)]
    public void A_healthy_canary_does_not_hide_a_vanished_registration(int vanished, int tolerance, RolloutState end)
    {
        _registered.AddRange(new(["h0"], [], "", true, null), new(["h1"], [], "", true, null));
        Start("100", tolerance);
        _registered.RemoveRange(0, vanished);
        Assert.Equal(end, Run(200));
    }

    [Theory]
    [InlineData("old", 60, RolloutState.Completed)]
    [InlineData("new", 5, RolloutState.Completed)]
    [InlineData("new", 15, RolloutState.Aborted)]
    [InlineData("10.0.0.7", 15, RolloutState.Aborted)]
    public void Only_a_present_pod_that_stays_critical_fails(string critical, int seconds, RolloutState end)
    {
        _fleet.RemoveRange(1, 9);
        _fleet[0] = _fleet[0] with { Pods = new(2, 2, [new("new", ["10.0.0.7"], true), new("other", [], true)]) };
        _registered.AddRange(new([critical], [], "", false, new(critical, "", [])), new(["other"], [], "", true, null));
        Start("instance:h0");
        Run(seconds);
        _registered.RemoveAt(0);
        Assert.Equal(end, Run(200));
    }

    [Theory]
    [InlineData("shop.default.svc", true, RolloutState.Completed)]
    [InlineData("shop.default.svc", false, RolloutState.Aborted)]
    [InlineData("stable", true, RolloutState.Completed)]
    public void All_registrations_count_while_no_pod_of_a_canary_has_one(string host, bool isHealthy, RolloutState end)
    {
        _fleet[0] = _fleet[0] with { Pods = new(1, 1, [new("new", [], true)]) };
        _fleet[1] = _fleet[1] with { Pods = new(1, 1, [new("stable", [], true)]) };
        _registered.Add(new([host], [], "", isHealthy, isHealthy ? null : new(host, "", [])));
        Start("instance:h0");
        Assert.Equal(end, Run(200));
    }

    [Fact]
    public void A_replaced_pod_does_not_count_while_its_successor_starts()
    {
        _fleet.RemoveRange(1, 9);
        _fleet[0] = _fleet[0] with { Pods = new(1, 1, [new("old", [], true)]) };
        _registered.Add(new(["old"], [], "", true, null));
        Start("instance:h0");
        _fleet[0] = _fleet[0] with { Pods = new(0, 1, [new("new", [], false)]) };
        _registered[0] = new(["old"], [], "", false, new("old", "", []));
        Run(45);
        _registered.Add(new(["new"], [], "", true, null));
        Assert.Equal(RolloutState.Completed, Run(200));
    }

    [Theory]
    [InlineData("2:0 2:1 2:2", RolloutState.Completed)]
    [InlineData("2:0 2:1 2:2 3:0 3:1 3:2", RolloutState.Completed)]
    [InlineData("2:0 2:1 2:0 2:1 2:0", RolloutState.Aborted)]
    public void The_timeout_begins_again_with_each_further_pod(string releasesAndReadyPods, RolloutState end)
    {
        _fleet[0] = _fleet[0] with { Uptake = Uptake.Pending };
        Start("100");
        foreach (var state in releasesAndReadyPods.Split(' '))
        {
            _fleet[0] = _fleet[0] with { PodsRelease = state[0] - '0', Pods = new(state[2] - '0', 3, []) };
            Run(45);
        }

        _fleet[0] = _fleet[0] with { Uptake = Uptake.Applied };
        Assert.Equal(end, Run(30));
    }

    [Fact]
    public void A_release_without_a_canary_completes_at_the_second_observation()
    {
        _fleet.Clear();
        _vacancy = Vacancy.Nobody;
        Start("50");
        Assert.Equal([RolloutState.Running, RolloutState.Completed], [_rollout.State, Run(1)]);
    }

    [Fact]
    public void A_fleet_that_returns_gets_its_canaries()
    {
        List<Subscriber> fleet = [.. _fleet];
        _fleet.Clear();
        _vacancy = Vacancy.Returning;
        Start("50");
        Assert.Equal(RolloutState.Running, Run(130));

        _fleet.AddRange(fleet);
        _vacancy = null;
        Assert.Equal((RolloutState.Running, 5), (Run(1), _canaries.Count));
    }

    [Fact]
    public void A_canary_that_says_goodbye_is_replaced_by_the_newest_instance_and_the_bake_begins_again()
    {
        Start("10");
        Run(15);
        Leave(_fleet.Single(IsCanary));
        Connect("newer");

        Run(20);
        Assert.Equal(("newer", 0), (_fleet.Single(IsCanary).Id, _rollout.Passed));
        Run(3);
        Assert.Equal((1, 1, 1), (_rollout.Passed, _rollout.Goodbyes, _rollout.Replacements));
    }

    [Fact]
    public void A_step_waits_for_the_successor_of_an_only_instance()
    {
        _fleet.RemoveRange(1, 9);
        Start("100");
        Leave(_fleet[0]);
        Assert.Equal(RolloutState.Running, Run(100));
        Assert.Contains("no successor is connected yet", _rollout.Reason, StringComparison.Ordinal);

        Connect("successor");
        Assert.Equal(RolloutState.Completed, Run(25));
    }

    [Theory]
    [InlineData("10", false, 8, RolloutState.Paused)]
    [InlineData("50", false, 4, RolloutState.Paused)]
    [InlineData("10", true, 9, RolloutState.Aborted)]
    [InlineData("50", true, 5, RolloutState.Aborted)]
    public void A_release_that_stops_each_canary_spares_the_rest_under_any_leader(
        string steps,
        bool hasSuccessors,
        int spared,
        RolloutState end
    )
    {
        Start(steps);
        for (var round = 0; round < 10 && _rollout.IsActive; round++)
        {
            foreach (var one in _fleet.FindAll(IsCanary))
            {
                Leave(one);
                if (hasSuccessors)
                {
                    Connect($"next-{one.Id}");
                }
            }

            _controller = new();
            Run(5);
        }

        Assert.Equal((end, spared), (Run(200), _fleet.Count(static one => one.ConnectedUnixMs == 0)));
    }

    [Fact]
    public void An_environment_that_has_lost_its_canaries_holds_the_step_until_a_person_resumes_it()
    {
        _fleet.Add(new("only", "", "mail", "", Uptake.Applied));
        Start("100");
        Leave(_fleet[0]);
        Leave(_fleet[^1]);
        Assert.Equal(RolloutState.Paused, Run(200));

        _rollout = Succession.Forgive(_rollout) with { State = RolloutState.Running };
        Assert.Equal(RolloutState.Completed, Run(25));
    }

    [Theory]
    [InlineData(1, 0, RolloutState.Paused)]
    [InlineData(1, 40, RolloutState.Paused)]
    [InlineData(2, 40, RolloutState.Completed)]
    public void A_step_does_not_pass_on_a_few_surviving_canaries(int survivors, int tolerance, RolloutState end)
    {
        Start("50", tolerance);
        _fleet.FindAll(IsCanary).Skip(survivors).ToList().ForEach(Leave);

        Assert.Equal(end, Run(200));
        Assert.Equal(end == RolloutState.Paused, _rollout.Reason.Contains("lacks 3", StringComparison.Ordinal));
    }

    [Fact]
    public void A_goodbye_that_arrives_late_counts_too()
    {
        Start("50");
        var (first, late) = (_fleet.First(IsCanary), _fleet.Last(IsCanary));
        Leave(first);
        _fleet.Remove(late);
        Run(3);
        Leave(late);

        Assert.Equal((RolloutState.Paused, 0), (Run(200), _rollout.Passed));
    }

    [Fact]
    public void Goodbyes_and_their_successors_do_not_hide_a_crash()
    {
        Start("50");
        Leave(_fleet.First(IsCanary));
        Run(3);
        _fleet.Remove(_fleet.First(IsCanary));
        for (var round = 0; round < 4; round++)
        {
            Leave(_fleet.First(IsCanary));
            Connect($"next-{round}");
            Run(5);
        }

        Assert.StartsWith("The gate 'connected' failed", _rollout.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_resume_accepts_a_scale_down_also_for_a_later_deployment()
    {
        Start("100");
        _fleet[..4].ForEach(Leave);
        Assert.Equal(RolloutState.Paused, Run(200));

        _rollout = Succession.Forgive(_rollout) with { State = RolloutState.Running };
        Run(5);
        Leave(_fleet[0]);
        Connect("successor");
        Assert.Equal(RolloutState.Completed, Run(25));
    }

    [Theory]
    [InlineData("50", 0)]
    [InlineData("100", 0)]
    [InlineData("100", 20)]
    public void A_deployment_goes_through_although_successors_come_before_the_goodbyes(string steps, int tolerance)
    {
        Start(steps, tolerance);
        foreach (var old in _fleet.ToList())
        {
            Connect($"next-{old.Id}");
            _fleet.Remove(old);
            Run(1);
            Leave(old);
            Run(1);
        }

        Assert.Equal(RolloutState.Completed, Run(60));
    }

    [Fact]
    public void A_step_does_not_count_a_canary_that_has_left_before_it()
    {
        Start("50");
        var canary = _fleet.First(IsCanary);
        _rollout = RolloutController.Pass(_rollout);
        _fleet.Remove(canary);
        Connect("successor");
        Run(3);
        Leave(canary);

        Assert.Equal(RolloutState.Completed, Run(60));
    }

    [Fact]
    public void A_goodbye_after_a_rejection_is_no_excuse()
    {
        Start("10");
        Leave(_fleet.Single(IsCanary));
        _goodbyes[0] = _goodbyes[0] with { HasRejected = true };
        Assert.Equal((RolloutState.Aborted, 0), (Run(20), _rollout.Replacements));
    }

    [Theory]
    [InlineData(false, false, RolloutState.Completed)]
    [InlineData(true, false, RolloutState.Aborted)]
    [InlineData(false, true, RolloutState.Aborted)]
    public void A_workload_must_come_back_if_it_stops_for_its_restart_or_just_after_it(
        bool awaitedRestart,
        bool stoppedEarly,
        RolloutState end
    )
    {
        Start("10");
        _rollout = _rollout with { Plan = _rollout.Plan.WithRestarts() };
        Leave(_fleet.Single(IsCanary));
        _goodbyes[0] = _goodbyes[0] with
        {
            IsWorkload = true,
            AwaitedRestart = awaitedRestart,
            StoppedEarly = stoppedEarly,
        };
        Assert.Equal(end, Run(400));
    }

    [Fact]
    public void A_workload_of_the_sync_is_still_a_canary_when_it_comes_back()
    {
        Start("instance:h0");
        var workload = _fleet[0];
        Leave(workload);
        _goodbyes[0] = _goodbyes[0] with { HasPods = true };
        Assert.Equal((RolloutState.Running, 0), (Run(10), _rollout.Goodbyes));
        Assert.Equal((RolloutState.Running, true), (Run(60), IsCanary(workload)));

        _fleet.Add(workload);
        Run(5);
        _fleet.Remove(workload);
        _goodbyes.Clear();
        Assert.Equal(RolloutState.Aborted, Run(20));
    }

    [Fact]
    public void A_goodbye_within_the_tolerance_leaves_the_bake_time_alone()
    {
        Start("100", tolerance: 10);
        Run(15);
        Leave(_fleet[0]);
        Assert.Equal(RolloutState.Completed, Run(7));
    }

    [Fact]
    public void A_step_that_waits_for_a_person_outlasts_any_number_of_deployments()
    {
        Start("10");
        _rollout = _rollout with { Plan = _rollout.Plan with { Manual = true } };
        for (var deployment = 0; deployment < 5; deployment++)
        {
            Run(30);
            Assert.True(_rollout.IsWaiting);
            Leave(_fleet.Single(IsCanary));
            Connect($"next-{deployment}");
            Run(2);
            Assert.False(_rollout.IsWaiting);
        }
    }

    [Fact]
    public void A_fleet_that_is_away_pauses_the_rollout()
    {
        _fleet.Clear();
        _vacancy = Vacancy.Lost;
        Start("50");
        Assert.Equal(RolloutState.Paused, Run(1_000));
    }

    [Fact]
    public void A_step_waits_briefly_for_a_silent_member()
    {
        Start("50", isComplete: false);
        Assert.Empty(_rollout.Steps);
        Run(3, isComplete: false);
        Assert.Single(_rollout.Steps);
    }

    [Theory]
    [InlineData("50")]
    [InlineData("100")]
    public void A_manual_step_ends_after_its_bake_time_a_person_and_its_gates(string steps)
    {
        Start(steps);
        _rollout = _rollout with { Plan = _rollout.Plan with { Manual = true } };
        Run(19);
        Assert.False(_rollout.IsWaiting);
        Run(1_000);
        Assert.True(_rollout.IsWaiting);

        _remote.Add(new("webhook", GateVerdict.NoData, null, 0, ""));
        _rollout = RolloutController.Continue(_rollout);
        Run(60);
        Assert.Equal(0, _rollout.Passed);

        _remote.Clear();
        Assert.Equal(RolloutState.Completed, Run(30));
    }

    private bool IsCanary(Subscriber one) => _canaries.Contains(CanarySet.KeyOf(_rollout.Release, one.Id));

    private void Leave(Subscriber one)
    {
        _fleet.Remove(one);
        _goodbyes.Add(new(one.Id, one.Scope));
    }

    private void Connect(string id) => _fleet.Add(new(id, id, "shop", "", Uptake.Applied) { ConnectedUnixMs = _now });

    private void Start(string steps, int tolerance = 0, bool isComplete = true)
    {
        _rollout = new(
            2,
            1,
            RolloutPlan.From("", new(steps.Split(','), 20_000, 0, tolerance, "", [])),
            [],
            "ann",
            "",
            0
        );
        Run(1, isComplete);
    }

    private RolloutState Run(int seconds, bool isComplete = true)
    {
        for (; seconds > 0 && _rollout.IsActive; seconds--, _now += 1000)
        {
            var next = _controller.Next(
                _rollout,
                new(_now, _now, new(2, _canaries, _fleet, _registered, _rollout.Retired), isComplete, _remote)
                {
                    Vacancy = _vacancy,
                    Goodbyes = _goodbyes,
                }
            );
            (_rollout, _canaries) = (next?.Next ?? _rollout, next?.Canaries ?? _canaries);
        }

        return _rollout.State;
    }
}
