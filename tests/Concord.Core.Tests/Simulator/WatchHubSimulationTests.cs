using Concord.Simulator.Runs;

namespace Concord.Tests.Simulator;

/// <summary>
/// Checks that the simulated runs test the watch hub: each watcher gets all events once and in order, across elections,
/// crashes, installed snapshots and compactions.
/// </summary>
[SystemTest]
public sealed class WatchHubSimulationTests
{
    private const int EventsMin = 5_000;

    private static readonly ulong Seeds = Tier.IsLong ? 500UL : 15UL;

    [Fact]
    public void Watchers_of_the_hub_get_every_event_once_and_in_order()
    {
        var total = new Figures();

        // Some runs have no watchers, and each change of the simulator gives other runs.
        for (ulong seed = 1; seed <= Seeds || (total.WatchEvents <= EventsMin && seed <= 3 * Seeds); seed++)
        {
            var report = RunReport.Of(seed, new());
            report.ThrowIfFailed();
            total.Add(report.Run.Figures);
        }

        Assert.True(total.WatchEvents > EventsMin, $"{total.WatchEvents} events");
        Assert.True(
            total.WatchesCompacted > 0 && total.SnapshotsReceived > 0,
            $"{total.WatchesCompacted} watches overtaken, {total.SnapshotsReceived} snapshots"
        );
    }
}
