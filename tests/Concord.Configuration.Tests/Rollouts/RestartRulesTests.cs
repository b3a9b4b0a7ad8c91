using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Tests.Rollouts;

public sealed class RestartRulesTests
{
    private static readonly Rollout Rollout = new(2, 1, RolloutPlan.Named("restart"), [], "ann", "", 0);

    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(9, 1, 0)]
    [InlineData(30, 0, 3)]
    [InlineData(30, 2, 1)]
    public void A_tenth_may_be_unavailable(int waiting, int gone, int asked) =>
        Assert.Equal(asked, new RestartPacer().Choose(Of(Waiting(waiting), gone), Uptake.Applied).Count);

    [Fact]
    public void A_rollout_without_restarts_gets_them_when_a_canary_needs_one()
    {
        var plan = RolloutPlan.Named("quick");
        var (controller, rollout) = (new RolloutController(), Rollout with { Plan = plan, Steps = [new(0, 1, 3)] });
        var workloads = Waiting(3)
            .Select(static (one, i) => one with { NeedsRestart = i == 0, RestartMode = RestartMode.Manual })
            .ToList();
        var chosen = default(CanarySet).With([CanarySet.KeyOf(2, workloads[0].Id)]);
        var processes = workloads.ConvertAll(static one => one with { Workload = null });

        rollout = controller.Next(rollout, At(0, new(2, chosen, processes, [])))!.Next;
        Assert.Equal((true, 300_000), (rollout.Plan.Restarts, rollout.Plan.TimeoutMs));

        // Members that have not named the workloads yet must not let the step pass.
        rollout = Run(rollout, new(2, chosen, processes, []), 1);
        chosen = controller.Next(rollout, At(30, new(2, chosen, workloads, [])))!.Canaries!.Value;
        Assert.Equal((1, true), (chosen.Count, chosen.Contains(CanarySet.KeyOf(2, workloads[0].Workload!))));

        rollout = Run(rollout, new(2, chosen, workloads, []), 31);
        Assert.Equal((RolloutState.Running, 0), (rollout.State, rollout.Passed));
        Assert.Contains("must be restarted by hand", rollout.Reason, StringComparison.Ordinal);

        workloads[0] = workloads[0] with { Id = "successor", NeedsRestart = false };
        Assert.Equal(1, Run(rollout, new(2, chosen, workloads, []), 60, seconds: 11).Passed);

        Rollout Run(Rollout first, Fleet fleet, int from, int seconds = 29) =>
            Enumerable
                .Range(from, seconds)
                .Aggregate(first, (last, at) => controller.Next(last, At(at, fleet))?.Next ?? last);
    }

    [Fact]
    public void A_rejection_aborts_a_rollout_before_it_gets_restarts()
    {
        var rollout = Rollout with { Plan = RolloutPlan.Named("quick"), Steps = [new(0, 2, 2)] };
        var processes = Waiting(2).ConvertAll(static one => one with { Workload = null });
        processes[1] = processes[1] with { Uptake = Uptake.Rejected };

        var next = new RolloutController().Next(rollout, At(0, Of(processes)))!.Next;

        Assert.Equal((RolloutState.Aborted, false), (next.State, next.Plan.Restarts));
    }

    [Fact]
    public void A_small_importer_is_not_stopped_at_once()
    {
        var asked = new RestartPacer().Choose(Of([.. Waiting(50), .. Waiting(2, "cart")]), Uptake.Applied);
        Assert.Single(asked, static one => one.StartsWith("cart/", StringComparison.Ordinal));
    }

    [Fact]
    public void Processes_that_share_the_only_workload_are_not_stopped()
    {
        var fleet = Of([.. Waiting(3).Select(static one => one with { Workload = "shop/prod/host" })]);
        Assert.Empty(new RestartPacer().Choose(fleet, Uptake.Applied));
        Assert.Contains(
            "by hand",
            new RestartGate().Measure(Rollout, At(0, fleet), 0).Gate.Summary,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_successor_that_reports_and_then_crashes_fails_the_gate()
    {
        var gate = new RestartGate();
        var readings = Enumerable
            .Range(0, 3)
            .Select(i =>
                gate.Measure(Rollout, At(i, Of([Waiting(1)[0] with { Id = $"p{i}", NeedsRestart = false }])), 0)
            );
        Assert.Equal(
            [(GateVerdict.Pass, false), (GateVerdict.Pass, true), (GateVerdict.Fail, true)],
            readings.Select(static one => (one.Gate.Verdict, one.HasReplaced)).ToList()
        );
    }

    [Fact]
    public void A_successor_that_never_becomes_healthy_fails_the_gate()
    {
        var gate = new RestartGate();
        var fleet = Of(
            [Waiting(1)[0] with { NeedsRestart = false }],
            0,
            new RegisteredInstance(["h0"], [], "", false, null) { IsStarting = true }
        );
        var verdicts = Enumerable
            .Range(0, 301)
            .Select(i => gate.Measure(Rollout, At(i, fleet), 0).Gate.Verdict)
            .ToList();
        Assert.Equal([GateVerdict.NoData, GateVerdict.Fail], verdicts[^2..]);
    }

    [Fact]
    public void After_an_abort_nobody_is_stopped_while_a_canary_cannot_start()
    {
        var recovery = new RestartRecovery();
        var fleet = Of([.. Waiting(2).Select(static one => one with { Uptake = Uptake.Superseded })], gone: 1);
        Assert.Equal(
            [0, null],
            Enumerable.Range(0, 400).Select(i => recovery.Next(Rollout.Plan, At(i, fleet))?.Count).Distinct().ToList()
        );
    }

    [Fact]
    public void The_last_healthy_instance_is_not_stopped()
    {
        var fleet = new Fleet(2, Of(Waiting(1)).Chosen, Waiting(2), [new(["h1"], [], "", false, null)]);
        Assert.Empty(new RestartPacer().Choose(fleet, Uptake.Applied));
    }

    [Fact]
    public void One_of_two_is_not_stopped_while_the_other_is_down()
    {
        var (pacer, alone) = (new RestartPacer(), Of(Waiting(1)));
        Assert.Single(pacer.Choose(new(2, alone.Chosen, Waiting(2), []), Uptake.Applied));
        Assert.Empty(pacer.Choose(alone, Uptake.Applied));
    }

    [Fact]
    public void A_process_that_follows_two_applications_is_chosen_and_paced_as_one()
    {
        List<Subscriber> both =
        [
            .. Waiting(2).Concat(Waiting(2, "cart")).Select(static one => one with { Id = one.Host }),
        ];
        Assert.Equal(2, new Fleet(2, default, both, []).Choose(RolloutStep.Parse("1"))!.Value.Count);
        Assert.Single(new RestartPacer().Choose(Of(both), Uptake.Applied));
    }

    [Fact]
    public void A_policy_for_restarts_accepts_no_other_strategy() =>
        Assert.Equal(
            (true, false),
            (
                Rollout.Plan.Satisfies(RolloutPlan.Named("canary")),
                RolloutPlan.Named("canary").Satisfies(RolloutPlan.Named("restart"))
            )
        );

    private static Observation At(int second, Fleet fleet) => new(second * 1000L, 0, fleet, true, []);

    private static List<Subscriber> Waiting(int count, string application = "shop") =>
        [
            .. Enumerable
                .Range(0, count)
                .Select(i => new Subscriber($"{application}{i}", $"h{i}", application, "", Uptake.Applied)
                {
                    Workload = $"{application}/prod/h{i}",
                    NeedsRestart = true,
                    RestartMode = RestartMode.OnRequest,
                }),
        ];

    private static Fleet Of(List<Subscriber> canaries, int gone = 0, params RegisteredInstance[] registered)
    {
        var names = canaries
            .Select(static one => one.Name)
            .Concat(Enumerable.Range(0, gone).Select(static i => $"gone{i}"));
        return new(
            2,
            default(CanarySet).With(names.Select(static name => CanarySet.KeyOf(2, name))),
            canaries,
            registered
        );
    }
}
