namespace Concord.Tests.Rollouts;

public sealed class RolloutSimulationTests
{
    [Fact]
    public Task Rollouts_survive_a_crash_a_partition_and_a_leader_change_in_every_step() =>
        RunAsync(60, RolloutBug.None);

    [Fact]
    [SystemTest]
    [LongTest("it runs many seeds")]
    public Task A_thousand_rollouts_survive_them() => RunAsync(1_000, RolloutBug.None);

    [Fact]
    public Task Canaries_restart_in_every_step_under_the_same_faults() => RunAsync(36, RolloutBug.None, restarts: true);

    [Fact]
    [SystemTest]
    [LongTest("it runs many seeds")]
    public Task Canaries_restart_in_a_thousand_rollouts() => RunAsync(1_000, RolloutBug.None, restarts: true);

    [Fact]
    public Task Slow_pods_are_replaced_under_the_same_faults() => RunAsync(6, RolloutBug.None, pods: true);

    [Fact]
    [SystemTest]
    [LongTest("it runs many seeds")]
    public Task Pods_are_replaced_in_a_hundred_rollouts() => RunAsync(100, RolloutBug.None, pods: true);

    [Fact]
    public Task Steps_wait_for_a_person_under_the_same_faults() => RunAsync(36, RolloutBug.None, manual: true);

    [Fact]
    [SystemTest]
    [LongTest("it runs many seeds")]
    public Task Steps_wait_for_a_person_in_a_thousand_rollouts() => RunAsync(1_000, RolloutBug.None, manual: true);

    [Fact]
    public Task Canaries_say_goodbye_under_the_same_faults() => RunAsync(60, RolloutBug.None, goodbyes: true);

    [Fact]
    [SystemTest]
    [LongTest("it runs many seeds")]
    public Task Canaries_say_goodbye_in_a_thousand_rollouts() => RunAsync(1_000, RolloutBug.None, goodbyes: true);

    [Theory]
    [InlineData(RolloutBug.WritesWithoutComparing, "a step runs twice")]
    [InlineData(RolloutBug.NewLeaderEndsTheStep, "a step is cut short")]
    [InlineData(RolloutBug.CountsPastAStep, "a step is skipped")]
    [InlineData(RolloutBug.DrawsCanariesAgain, "an instance hops")]
    [InlineData(RolloutBug.StepKeepsItsRevision, "an instance hops")]
    [InlineData(RolloutBug.AbortKeepsTheHeads, "an instance hops")]
    [InlineData(RolloutBug.MissingCountsAsApplied, "a bad release passes a step")]
    [InlineData(RolloutBug.CanariesMissOtherReleases, "an instance lacks another release")]
    [InlineData(RolloutBug.CompletionOvertakes, "a reader has wrong settings")]
    [InlineData(RolloutBug.SharesCountOverTheFleet, "an importer has no")]
    [InlineData(RolloutBug.RestartIsNotAwaited, "stays on the values", true)]
    [InlineData(RolloutBug.AllRestartAtOnce, "two instances restart at once", true)]
    [InlineData(RolloutBug.NewcomersInherit, "gets the release early", true)]
    [InlineData(RolloutBug.AbortRestartsNobody, "stays on the values", true)]
    [InlineData(RolloutBug.ReplacedPodsAreListed, "a good release is aborted. The gate 'healthy'", false, true)]
    [InlineData(RolloutBug.ReadyPodsAreNotSeen, "a good release is aborted. The gate 'applied'", false, true)]
    [InlineData(RolloutBug.FlappingIsProgress, "it does not end", false, true)]
    [InlineData(RolloutBug.LeaderIgnoresManual, "a step ends without a person", false, false, true)]
    [InlineData(RolloutBug.ContinueCoversAllSteps, "a step ends without a person", false, false, true)]
    [InlineData(RolloutBug.WaitingIsNotGuarded, "a bad release keeps waiting", false, false, true)]
    [InlineData(RolloutBug.GoodbyeIsACrash, "a good release is aborted", false, false, false, true)]
    [InlineData(RolloutBug.ReplacementKeepsTheBakeTime, "a step is cut short", false, false, false, true)]
    [InlineData(RolloutBug.EveryInstanceIsNew, "stops too many instances", false, false, false, true)]
    public async Task A_deliberate_bug_is_found(
        RolloutBug bug,
        string violation,
        bool restarts = false,
        bool pods = false,
        bool manual = false,
        bool goodbyes = false
    )
    {
        var found = await Assert.ThrowsAsync<RolloutViolationException>(() =>
            RunAsync(200, bug, restarts, pods, manual, goodbyes)
        );
        Assert.Contains(violation, found.Message, StringComparison.Ordinal);
    }

    private static async Task RunAsync(
        int seeds,
        RolloutBug bug,
        bool restarts = false,
        bool pods = false,
        bool manual = false,
        bool goodbyes = false
    )
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            await using var simulation = new RolloutSimulation(seed, bug, restarts, pods, manual, goodbyes);
            await simulation.RunAsync();
        }
    }
}
