using Concord.Client.Balancing;
using CsCheck;

namespace Concord.Tests.Client.Balancing;

/// <summary>Tests which keys move to another instance when the list changes.</summary>
public sealed class DisruptionTests
{
    private const int Keys = 20_000;

    [Fact]
    public void On_a_ring_one_that_goes_moves_its_own_keys_and_no_others() =>
        Gen.Select(Gen.Int[2, 40], Gen.Int[0, 39])
            .Sample(
                (n, which) =>
                {
                    which %= n;
                    var instances = Fleet.Instances(n);
                    var policy = BalancingPolicies.RingHash(seed: 1);
                    var before = policy.Build(Fleet.Weighted(instances), null);
                    var after = policy.Build(Fleet.Weighted(instances.Where((_, i) => i != which)), null);
                    for (var key = 0; key < 2000; key++)
                    {
                        var owner = before.Owner(key);
                        if (owner != instances[which].Id)
                        {
                            Assert.Equal(owner, after.Owner(key));
                        }
                    }
                },
                iter: 40
            );

    /// <summary>
    /// Figure 12 of the paper: few keys of other instances move. With 65,537 slots for ten instances, a tenth of the
    /// keys must move, and about one more key in a hundred does.
    /// </summary>
    [Fact]
    public void With_maglev_one_that_goes_moves_little_more_than_its_own_keys()
    {
        var instances = Fleet.Instances(10);
        var policy = BalancingPolicies.Maglev(1);
        var before = policy.Build(Fleet.Weighted(instances), null);
        var after = policy.Build(Fleet.Weighted(instances.Where((_, i) => i != 4)), null);
        var moved = Enumerable.Range(0, Keys).Count(key => before.Owner(key) != after.Owner(key));

        Assert.InRange(moved, Keys * 0.09, Keys * 0.15);
    }

    [Theory]
    [InlineData("ring_hash")]
    [InlineData("maglev")]
    public void All_callers_agree_whatever_they_saw_before_and_a_restarted_instance_has_its_keys_back(string name)
    {
        var instances = Fleet.Instances(8);
        var one = BalancingPolicies.Parse(name, 1).Build(Fleet.Weighted(instances), null);
        var policy = BalancingPolicies.Parse(name, 2);
        var two = policy.Build(
            Fleet.Weighted(instances.Select(instance => Fleet.Instance(instance.Id, generation: 99))),
            policy.Build(Fleet.Weighted(Fleet.Instances(3)), null)
        );

        Assert.All(Enumerable.Range(0, 2000), key => Assert.Equal(one.Owner(key), two.Owner(key)));
    }

    [Fact]
    public void Another_weight_moves_only_keys_of_that_instance_or_to_it()
    {
        var policy = BalancingPolicies.RingHash(seed: 1);
        var before = policy.Build(Fleet.Weighted(100, 100, 100, 100), null);
        var after = policy.Build(Fleet.Weighted(100, 50, 100, 100), null);

        Assert.All(Enumerable.Range(0, 5000), key =>
        {
            if (before.Owner(key) != "i001")
            {
                Assert.Equal(before.Owner(key), after.Owner(key));
            }
        });
    }

    [Theory]
    [InlineData("ring_hash")]
    [InlineData("maglev")]
    public void A_table_is_rebuilt_only_when_keys_can_move(string name)
    {
        var policy = BalancingPolicies.Parse(name, 1);
        var endpoints = Fleet.Weighted(100, 100, 100);
        var table = policy.Build(endpoints, null);

        Assert.Same(table, policy.Build([.. endpoints.Select(one => one with { Ramp = 0.3 })], table));
        Assert.NotSame(table, policy.Build([.. endpoints.Select(one => one with { Weight = 3 })], table));
    }

    [Fact]
    public void A_bound_on_the_load_sends_what_is_above_on_to_the_next()
    {
        var endpoints = Fleet.Weighted(100, 100, 100, 100);
        var selector = BalancingPolicies.RingHash(balanceFactor: 1.25, seed: 1).Build(endpoints, null);
        var hot = SelectionContext.ForKey("everybody wants this");
        for (var i = 0; i < 100; i++)
        {
            selector.Select(hot).Enter();
        }

        // 1.25 times a quarter of a hundred, rounded up.
        Assert.InRange(endpoints.Max(one => one.Endpoint.Active), 26, 32);
        Assert.All(endpoints, one => Assert.InRange(one.Endpoint.Active, 1, 32));
    }

    [Fact]
    public void A_subset_is_the_same_each_time_and_another_for_another_caller()
    {
        var endpoints = Fleet.Weighted(Fleet.Instances(50));

        Assert.Equal(SubsetOf("a", endpoints), SubsetOf("a", endpoints));
        Assert.NotEqual(SubsetOf("a", endpoints), SubsetOf("b", endpoints));
        Assert.Equal(10, SubsetOf("a", endpoints).Count);
    }

    [Fact]
    public void When_one_goes_only_callers_that_had_it_choose_one_other()
    {
        var instances = Fleet.Instances(50);
        var all = Fleet.Weighted(instances);
        var without = Fleet.Weighted(instances.Where(one => one.Id != "i013"));
        for (var caller = 0; caller < 100; caller++)
        {
            var (before, after) = (SubsetOf($"caller-{caller}", all), SubsetOf($"caller-{caller}", without));
            if (before.Contains("i013"))
            {
                Assert.Single(after.Except(before));
            }
            else
            {
                Assert.Equal(before, after);
            }
        }
    }

    /// <summary>
    /// The figure in docs/reference/balancing.md: with subsets of 20 the busiest of 100 instances has at most 1.5 times
    /// the mean number of callers.
    /// </summary>
    [Fact]
    public void Subsets_of_twenty_spread_callers_well_enough()
    {
        var endpoints = Fleet.Weighted(Fleet.Instances(100));
        var callers = Enumerable
            .Range(0, 200)
            .SelectMany(caller => SubsetOf($"caller-{caller}", endpoints))
            .CountBy(id => id)
            .ToDictionary();

        Assert.Equal(100, callers.Count);
        Assert.InRange(callers.Values.Max(), 40, 60);
    }

    [Theory]
    [InlineData(4, 4, 4, 1.0)]
    // The zone has two of twelve instances and a third of the callers. So half of their calls stay in the zone.
    [InlineData(2, 5, 5, 0.5)]
    [InlineData(8, 2, 2, 1.0)]
    [InlineData(0, 6, 6, 0.0)]
    public void A_zone_keeps_as_many_calls_as_it_can_carry(int here, int there, int elsewhere, double stays)
    {
        List<WeightedEndpoint> endpoints = Fleet.Weighted([
            .. Enumerable.Range(0, here).Select(i => Fleet.Instance($"a{i}", zone: "a")),
            .. Enumerable.Range(0, there).Select(i => Fleet.Instance($"b{i}", zone: "b")),
            .. Enumerable.Range(0, elsewhere).Select(i => Fleet.Instance($"c{i}", zone: "c")),
        ]);
        var counts = BalancingPolicies
            .ZoneAware("a", BalancingPolicies.RoundRobin(1), seed: 1)
            .Build(endpoints, null)
            .Count(10_000);
        var local = counts.Where(one => one.Key.StartsWith('a')).Sum(one => one.Value);

        Assert.InRange(local, (10_000 * stays) - 250, (10_000 * stays) + 250);
    }

    /// <summary>
    /// The total load is even, although the three zones have unequal sizes and the callers are equally spread.
    /// </summary>
    [Fact]
    public void Zones_of_unequal_size_are_loaded_evenly_by_all_callers_together()
    {
        List<WeightedEndpoint> endpoints = Fleet.Weighted([
            .. Enumerable.Range(0, 6).Select(i => Fleet.Instance($"a{i}", zone: "a")),
            .. Enumerable.Range(0, 3).Select(i => Fleet.Instance($"b{i}", zone: "b")),
            .. Enumerable.Range(0, 1).Select(i => Fleet.Instance($"c{i}", zone: "c")),
        ]);
        var total = new Dictionary<string, int>();
        foreach (var zone in new[] { "a", "b", "c" })
        {
            foreach (
                var (id, count) in BalancingPolicies
                    .ZoneAware(zone, BalancingPolicies.RoundRobin(1), seed: 1)
                    .Build(endpoints, null)
                    .Count(30_000)
            )
            {
                total[id] = total.GetValueOrDefault(id) + count;
            }
        }

        Assert.All(total.Values, count => Assert.InRange(count, 8_000, 10_000));
    }

    [Fact]
    public void A_key_stays_in_one_zone()
    {
        List<WeightedEndpoint> endpoints = Fleet.Weighted([
            Fleet.Instance("a0", zone: "a"),
            .. Enumerable.Range(0, 5).Select(i => Fleet.Instance($"b{i}", zone: "b")),
        ]);
        var selector = BalancingPolicies
            .ZoneAware("a", BalancingPolicies.RingHash(seed: 1), seed: 1)
            .Build(endpoints, null);

        Assert.All(Enumerable.Range(0, 200), key =>
            Assert.Single(Enumerable.Range(0, 5).Select(_ => selector.Owner(key)).Distinct())
        );
        Assert.True(Enumerable.Range(0, 200).Select(selector.Owner).Distinct().Count() > 3);
    }

    private static List<string> SubsetOf(string caller, List<WeightedEndpoint> endpoints) =>
        [
            .. BalancingPolicies
                .Subset(caller, 10 + (endpoints.Count == 100 ? 10 : 0), BalancingPolicies.RoundRobin(1))
                .Build(endpoints, null)
                .Count(500)
                .Keys.Order(),
        ];
}
