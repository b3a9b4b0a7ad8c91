using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;

namespace Concord.Tests.Rollouts;

public sealed class RolloutControllerTests
{
    private readonly RolloutController _controller = new();
    private readonly List<Subscriber> _fleet =
    [
        .. Enumerable
            .Range(0, 10)
            .Select(static i => new Subscriber($"i{i}", $"h{i}", "shop", $"n={i % 3},zone=z{i % 2}", Uptake.Applied)),
    ];
    private readonly List<RegisteredInstance> _registered = [];
    private readonly List<GateReading> _remote = [];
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
    public void A_first_release_without_instances_completes_at_once()
    {
        _fleet.Clear();
        _vacancy = Vacancy.FirstRelease;
        Start("50");
        Assert.Equal(RolloutState.Completed, _rollout.State);
    }

    [Fact]
    public void Another_release_completes_only_after_two_minutes_without_any_sign_of_a_fleet()
    {
        _fleet.Clear();
        _vacancy = Vacancy.NobodyKnown;
        Start("50");
        Assert.Equal(RolloutState.Running, Run(110));

        Run(1, isComplete: false);
        Assert.Equal(RolloutState.Running, Run(110));
        Assert.Equal(RolloutState.Completed, Run(20));
    }

    [Fact]
    public void A_fleet_that_is_away_pauses_the_rollout()
    {
        _fleet.Clear();
        _vacancy = Vacancy.FleetAway;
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
                new(_now, _now, new(2, _canaries, _fleet, _registered), isComplete, _remote) { Vacancy = _vacancy }
            );
            (_rollout, _canaries) = (next?.Next ?? _rollout, next?.Canaries ?? _canaries);
        }

        return _rollout.State;
    }
}
