using Concord.Simulator.Clients;
using Concord.Simulator.Runs;

namespace Concord.Tests.Simulator;

/// <summary>
/// Simulates whole clusters, each from one seed. CONCORD_LONG=1 runs more of them, and the simulator's program any
/// number.
/// </summary>
public sealed class SimulationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Promises_hold_in_one_run(bool hasStore) =>
        RunReport.Of(2, new() { HasStore = hasStore }).ThrowIfFailed();

    [SystemTest]
    [Fact]
    public void A_seed_is_one_run_bit_for_bit()
    {
        foreach (ulong seed in (ulong[])[1, 17, 18])
        {
            var first = Run(seed);
            var second = Run(seed);

            Assert.Equal(first.Trace.Hash, second.Trace.Hash);
            Assert.Equal(first.Events.Done, second.Events.Done);
        }

        Assert.NotEqual(Run(1).Trace.Hash, Run(2).Trace.Hash);
    }

    [SystemTest]
    [Fact]
    public void Promises_hold_under_faults_and_clusters_recover()
    {
        var all = new Figures();
        for (ulong seed = 1; seed <= (Tier.IsLong ? 500UL : 25UL); seed++)
        {
            all.Add(Run(seed).Figures);
        }

        // A change of the settings must not leave these seeds without the events that only some runs have.
        long[] rare =
        [
            all.SnapshotsContinued,
            all.QueuesFull,
            all.FramesDamaged,
            all.Upgrades,
            all.Rollbacks,
            all.NewMeanings,
            all.TrimsAtOnce,
            all.FollowerWaits,
            all.LeaderWaits,
            all.Gatherings,
            all.Spills,
        ];
        Assert.True(rare.All(static count => count > 0), all.ToString());
    }

    [SystemTest]
    [Fact]
    public void Promises_hold_if_a_store_has_the_only_vote()
    {
        for (ulong seed = 1; seed <= (Tier.IsLong ? 500UL : 15UL); seed++)
        {
            RunReport.Of(seed, new() { HasStore = true }).ThrowIfFailed();
        }
    }

    [SystemTest]
    [Fact]
    public void Promises_hold_if_members_act_as_under_heavy_load()
    {
        var waits = 0L;
        for (ulong seed = 1; seed <= (Tier.IsLong ? 300UL : 10UL); seed++)
        {
            var report = RunReport.Of(seed, new() { IsBusy = true });
            report.ThrowIfFailed();
            waits += report.Run.Figures.Gatherings;
        }

        Assert.True(waits > 100, $"Commands have waited only {waits} times.");
    }

    [SystemTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Promises_hold_if_history_and_entries_leave_the_memory(bool hasStore)
    {
        var all = new Figures();
        for (ulong seed = 1; seed <= (Tier.IsLong ? 300UL : 12UL); seed++)
        {
            var report = RunReport.Of(seed, new() { Spills = true, HasStore = hasStore });
            report.ThrowIfFailed();
            all.Add(report.Run.Figures);
        }

        Assert.True(all is { Spills: > 1000, LogReads: > 10 }, all.ToString());
    }

    [Fact]
    public void A_forced_member_may_refuse_writes_until_its_snapshot_is_finished()
    {
        using var trace = new StringWriter();

        RunReport
            .Of(
                1014901699,
                new()
                {
                    IsBusy = false,
                    Spills = false,
                    Trace = trace,
                }
            )
            .ThrowIfFailed();

        // If the seed no longer leads to this refusal, the test needs another one.
        Assert.Contains(
            "answers TooManyRequests",
            trace.ToString().Split("all members but")[1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Two_holders_with_one_token_are_noticed()
    {
        var resource = new FencedResource(new Simulation(1, new()), new Dice(1));
        resource.Write(client: 70, token: 5, relies: true);
        resource.Write(client: 71, token: 7, relies: true);
        resource.Write(client: 70, token: 5, relies: false);
        Assert.Throws<SimulationFailedException>(() => resource.Write(client: 70, token: 7, relies: true));
        Assert.Throws<SimulationFailedException>(() => resource.Write(client: 70, token: 5, relies: true));
    }

    private static Simulation Run(ulong seed)
    {
        var report = RunReport.Of(seed, new());
        report.ThrowIfFailed();
        return report.Run;
    }
}
