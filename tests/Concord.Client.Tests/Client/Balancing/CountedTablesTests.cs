using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;
using Concord.Client.Balancing.Policies;
using Concord.Client.Balancing.Routing;

namespace Concord.Tests.Client.Balancing;

public sealed class CountedTablesTests
{
    private const int Keys = 10_000;

    [Theory]
    [InlineData("ring_hash")]
    [InlineData("maglev")]
    public void A_pool_without_room_has_no_table_until_another_pool_ends(string name)
    {
        var policy = (ITablePolicy)BalancingPolicies.Parse(name);
        var view = Fleet.View(Fleet.Instances(50));
        var endpoints = Fleet.Weighted(view.Instances);
        var options = new EndpointPoolOptions { Policy = policy, TableRoom = new(2 * policy.TableBytes(endpoints)) };
        using EndpointPool first = new(Fleet.Service, options),
            second = new(Fleet.Service, options),
            third = new(Fleet.Service, options);

        AssertChooses(first, policy.Build(endpoints, null));
        AssertChooses(second, policy.BuildWithoutTable(endpoints));
        first.Dispose();
        AssertChooses(third, policy.Build(endpoints, null));

        void AssertChooses(EndpointPool pool, IEndpointSelector expected)
        {
            pool.Update(view);
            Assert.All(Enumerable.Range(0, 100), key =>
                Assert.Equal(expected.Owner(key), pool.Count(1, SelectionContext.ForKey($"key-{key}")).Keys.Single())
            );
        }
    }

    [Fact]
    public void The_tables_of_one_pool_count_together_and_replace_its_earlier_ones()
    {
        var (policy, endpoints) = ((ITablePolicy)BalancingPolicies.Maglev(), Fleet.Weighted(100, 100));
        var tables = new CountedTables(policy, new InstanceRoom(4 * policy.TableBytes(endpoints)));
        for (var round = 0; round < 3; round++)
        {
            Assert.IsType<MaglevSelector>(tables.Build(endpoints, null));
            Assert.IsType<MaglevSelector>(tables.Build(endpoints, null));
            Assert.IsType<RendezvousSelector>(tables.Build(endpoints, null));
            tables.Replace();
        }
    }

    [Fact]
    public void Without_a_table_keys_follow_the_weights_and_leave_only_an_avoided_instance()
    {
        var endpoints = Fleet.Weighted(100, 100, 200);
        var selector = new RendezvousSelector([.. endpoints], new(1));

        Assert.InRange(Enumerable.Range(0, Keys).Count(key => selector.Owner(key) == "i002"), Keys * 0.47, Keys * 0.53);
        Assert.All(Enumerable.Range(0, Keys), key =>
        {
            var retry = SelectionContext.ForKey($"key-{key}") with { Avoid = [endpoints[0].Endpoint] };
            Assert.Equal(selector.Owner(key) == "i000", selector.Owner(key) != selector.Select(retry).Instance.Id);
        });
    }
}
