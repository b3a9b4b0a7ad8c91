using System.Diagnostics;
using System.Globalization;
using Concord.IntegrationTests.Faults;

namespace Concord.IntegrationTests.Chaos;

/// <summary>
/// Checks that services keep working while servers and hosts are killed, frozen, cut off, restarted and replaced. No
/// call may fail, and every reachable instance must have the newest release. The usual run has a few faults. With
/// CONCORD_LONG=1, all faults occur in a random order for ten minutes, and the use of resources must not grow.
/// </summary>
/// <remarks>It runs alone, because its many processes make the calls of other tests time out.</remarks>
[Collection(nameof(ChaosTests))]
[SystemTest]
public sealed class ChaosTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Length = TimeSpan.FromMinutes(
        double.Parse(Environment.GetEnvironmentVariable("CONCORD_CHAOS_MINUTES") ?? "10", CultureInfo.InvariantCulture)
    );

    /// <summary>This many calls are enough for a caller to notice the failing process.</summary>
    private const int CallsWithin = 200;

    [Fact]
    public async Task No_caller_is_failed_and_every_follower_has_the_newest_release_whatever_happens()
    {
        var (network, reason) = await NetworkNamespaces.TryMakeAsync(ChaosWorld.Servers + ChaosWorld.Hosts);
        Assert.SkipWhen(network is null, reason ?? "");
        using (network)
        using (var folder = new TemporaryFolder())
        {
            var started = Stopwatch.GetTimestamp();
            await using var world = await ChaosWorld.StartAsync(network!);
            await using var releases = new Releases(world);
            await using var callers = new Callers(world, folder["cache"]);
            await callers.MoreAsync(CallsWithin);
            output.WriteLine($"{Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s to start");
            var usage = new UsageBook(world);
            usage.Take();
            try
            {
                await RunAsync(new Faults(world, releases), world, releases, callers, usage);
            }
            catch
            {
                output.WriteLine(world.Output);
                throw;
            }
            finally
            {
                await callers.StopAsync();
                output.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{callers.Count} calls, {callers.Failures.Count} failed, "
                            + $"the longest took {callers.Worst.TotalSeconds:0.0} s; {releases.Count} releases, "
                            + $"the last follower that could have one had it after {releases.Worst.TotalSeconds:0.0} s"
                    )
                );
                output.WriteLine(string.Join("\n", callers.Failures.Take(20)));
            }

            output.WriteLine(usage.ToString());
            Assert.Empty(callers.Failures);
            if (Tier.IsLong)
            {
                usage.AssertLevel();
            }
        }
    }

    private async Task RunAsync(Faults faults, ChaosWorld world, Releases releases, Callers callers, UsageBook usage)
    {
        var seed = Environment.TickCount;
        var random = new Random(seed);
        output.WriteLine($"seed {seed}");

        // The long run compares the last round with the first one, so it needs two of them on a slow machine too.
        var (begun, rounds) = (Stopwatch.GetTimestamp(), 0);
        do
        {
            var round = Tier.IsLong ? faults.All.ToArray() : [.. faults.Some];
            if (Tier.IsLong)
            {
                random.Shuffle(round);
                round = [.. round, faults.Last];
            }

            foreach (var fault in round)
            {
                var (at, began) = (Stopwatch.GetTimestamp(), callers.Failures.Count);
                callers.Meanwhile = fault.Name;
                var host = await fault.BeginAsync(random);
                var happened = Stopwatch.GetElapsedTime(at);
                if (fault.TakesReleases)
                {
                    await releases.PublishAsync(without: host);
                }

                await callers.MoreAsync(CallsWithin);
                await fault.EndAsync();
                var undone = Stopwatch.GetElapsedTime(at);
                await (fault.TakesReleases ? releases.HaveAsync() : releases.PublishAsync());
                await Chaos.UntilAsync(world.IsWholeAsync, $"all instances are there again after '{fault.Name}'");
                output.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{fault.Name}: {callers.Failures.Count - began} calls failed; it took "
                            + $"{happened.TotalSeconds:0.0} s to happen, was undone after {undone.TotalSeconds:0.0} s, "
                            + $"and all was well after {Stopwatch.GetElapsedTime(at).TotalSeconds:0.0} s"
                    )
                );
            }

            usage.Take();
        } while (Tier.IsLong && (++rounds < 2 || Stopwatch.GetElapsedTime(begun) < Length));
    }
}

[CollectionDefinition(nameof(ChaosTests), DisableParallelization = true)]
public sealed class ChaosRunsAlone;
