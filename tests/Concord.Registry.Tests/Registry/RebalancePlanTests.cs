using Concord.Server.Administration;

namespace Concord.Tests.Registry;

/// <summary>Three members after a rolling restart. Each stream moves at most once.</summary>
public sealed class RebalancePlanTests
{
    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 6)]
    [InlineData(false, 0)]
    public void The_members_become_level(bool isBehindOneAddress, int roundsUntilReachable)
    {
        var random = new Random(1);
        var (streams, _) = Run([6250, 3750, 0], (from, round) => round < roundsUntilReachable ? random.Next(2)
            : isBehindOneAddress ? random.Next(3)
            : (from + random.Next(1, 3)) % 3);

        Assert.All(streams, static count => Assert.InRange(count, 2950, 3700));
    }

    [Fact]
    public void Most_clients_that_know_only_one_member_are_left_alone() =>
        Assert.InRange(Run([9000, 0, 0], static (from, _) => from).Moved, 1, 3600);

    [Theory]
    [InlineData(3, 1, 0)]
    [InlineData(1050, 1000, 950)]
    public void A_small_difference_moves_nobody(int a, int b, int c) =>
        Assert.Equal(0, Run([a, b, c], static (_, _) => 2).Moved);

    private static (int[] Streams, int Moved) Run(int[] streams, Func<int, int, int> target)
    {
        var movable = streams.ToArray();
        var plans = Enumerable.Range(0, 3).ToDictionary(static at => at, static _ => new RebalancePlan());
        for (var round = 0; plans.Count > 0; round++)
        {
            Assert.InRange(round, 0, 40);
            var seen = streams.ToArray();
            foreach (var (at, plan) in plans)
            {
                var surplus = plan.Next(seen[at], [.. seen.Where((_, other) => other != at)]);
                if (surplus is null)
                {
                    plans.Remove(at);
                }

                for (; surplus > 0 && movable[at] > 0; surplus--, movable[at]--)
                {
                    streams[at]--;
                    streams[target(at, round)]++;
                }
            }
        }

        return (streams, streams.Sum() - movable.Sum());
    }
}
