using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;
using Concord.Tests.Extensions.Balancing;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client.Balancing;

/// <summary>Tests pools that other code has created and that a directory keeps up to date.</summary>
public sealed class ServiceDirectoryTests
{
    private readonly FakeRegistry _registry = new();

    [Fact]
    public async Task Pools_of_ones_own_share_one_watch_and_the_last_one_ends_it()
    {
        _registry.Set(Fleet.Instance("a"), Fleet.Instance("b"));
        await using var directory = _registry.Directory();
        using var one = new EndpointPool(Fleet.Service);
        using var other = new EndpointPool(Fleet.Service, new() { Policy = BalancingPolicies.RoundRobin() });
        var first = directory.Feed(one);
        await one.Filled.WaitAsync(Wait.Bound);
        var second = directory.Feed(other);

        // The pool gets the known instances at once.
        Assert.Equal(2, other.Endpoints.Count);
        Assert.Equal(1, _registry.Watches);
        await first.DisposeAsync();
        _registry.Set(Fleet.Instance("c"));
        await Wait.UntilAsync(
            () => other.Endpoints.Any(endpoint => endpoint.Instance.Id == "c"),
            "the one that stays is told"
        );
        Assert.Equal(2, one.Endpoints.Count);

        await second.DisposeAsync();
        await second.DisposeAsync();
        await using var third = directory.Feed(one);
        await Wait.UntilAsync(() => one.Endpoints.Any(endpoint => endpoint.Instance.Id == "c"), "it is followed anew");
        Assert.Equal(2, _registry.Watches);
    }

    [ResourceTest]
    [Fact]
    public async Task A_service_that_does_not_fit_keeps_its_last_instances_until_it_fits_again()
    {
        var many = Enumerable.Range(0, 1000).Select(static n => Fleet.Instance($"i{n}")).ToList();
        _registry.Set(many);
        await using var directory = _registry.Directory(new() { CacheDirectory = null, InstanceBytesMax = 1 << 20 });
        var pool = directory.Get(new(Fleet.Service));
        await pool.Filled.WaitAsync(Wait.Bound);
        Assert.Empty(pool.Endpoints);

        _registry.Set(many.Take(100));
        await Wait.UntilAsync(() => pool.Endpoints.Count == 100, "the smaller view is used");
        var watches = _registry.Watches;
        _registry.Set(many);
        await Wait.UntilAsync(() => _registry.Watches > watches, "the service is asked for again");
        Assert.Equal(100, pool.Endpoints.Count);
    }

    [Fact]
    public async Task A_further_pool_without_room_stays_empty_until_another_one_leaves()
    {
        _registry.Set(Enumerable.Range(0, 200).Select(static n => Fleet.Instance($"i{n}")));
        await using var directory = _registry.Directory(new() { CacheDirectory = null, InstanceBytesMax = 1 << 20 });
        var pools = Enumerable.Range(0, 10).Select(static _ => new EndpointPool(Fleet.Service)).ToList();
        var feedings = pools.ConvertAll(directory.Feed);
        await Task.WhenAll(pools.Select(static pool => pool.Filled)).WaitAsync(Wait.Bound);

        var fitting = pools.FindIndex(static pool => pool.Endpoints.Count == 0);
        Assert.InRange(fitting, 2, 8);
        await feedings[0].DisposeAsync();

        Assert.Equal(200, pools[fitting].Endpoints.Count);
        Assert.Empty(pools[fitting + 1].Endpoints);
        pools.ForEach(static pool => pool.Dispose());
    }

    [Fact]
    public async Task A_pool_that_loses_its_room_frees_its_endpoints_at_once()
    {
        _registry.Set(Fleet.Instances(50));
        await using var directory = _registry.Directory(new() { CacheDirectory = null, InstanceBytesMax = 1 << 20 });
        var options = new EndpointPoolOptions { EmptyGrace = TimeSpan.FromDays(1) };
        var pools = Enumerable.Range(0, 10).Select(_ => new EndpointPool(Fleet.Service, options)).ToList();
        pools.ForEach(pool => directory.Feed(pool));
        await Wait.UntilAsync(() => pools[^1].Endpoints.Count == 50, "all pools have room");

        _registry.Set(Fleet.Instances(200));
        await Wait.UntilAsync(() => pools[0].Endpoints.Count == 200, "the service has grown");

        Assert.Empty(pools[^1].Endpoints);
        pools.ForEach(static pool => pool.Dispose());
    }

    [Fact]
    public async Task Instances_that_have_all_disappeared_count_until_their_grace_time_ends()
    {
        var (time, room) = (new FakeTimeProvider(), new InstanceRoom(1 << 20));
        await using var followed = new FollowedService(
            Fleet.Service,
            "",
            _registry.WatchAsync,
            new() { TimeProvider = time },
            null,
            room
        );
        var (pool, _) = followed.Pool(new(Fleet.Service), () => new() { TimeProvider = time }, "");
        _registry.Set(Fleet.Instances(200));
        await Wait.UntilAsync(() => pool.Endpoints.Count == 200, "the pool is filled");

        _registry.Set();
        await Wait.UntilAsync(() => pool.GetStatus().IsEmptyHeld, "the pool keeps the instances");
        time.Advance(TimeSpan.FromSeconds(20));
        Assert.False(room.TrySet("other", 1 << 19));

        time.Advance(TimeSpan.FromSeconds(20));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(pool.Endpoints);
        Assert.True(room.TrySet("other", 1 << 19));
    }

    [Fact]
    public async Task An_empty_service_frees_the_room_that_a_refused_list_has_reserved()
    {
        var (time, room) = (new FakeTimeProvider(), new InstanceRoom(1 << 20));
        Assert.True(room.TrySet(Fleet.Service, 1 << 18));
        await using var followed = new FollowedService(
            Fleet.Service,
            "",
            _registry.WatchAsync,
            new() { TimeProvider = time },
            null,
            room
        );
        var (pool, _) = followed.Pool(new(Fleet.Service), () => new() { TimeProvider = time }, "");
        _registry.Set();
        await Wait.UntilAsync(() => pool.Filled.IsCompleted, "the pool has the empty view");
        Assert.False(room.TrySet("other", 1 << 19));

        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True(room.TrySet("other", 1 << 19));
    }

    [Fact]
    public async Task The_pools_of_two_full_sets_of_routes_can_be_fed_at_once()
    {
        await using var directory = _registry.Directory();
        var pools = Enumerable.Range(0, 2000).Select(static n => new EndpointPool($"s{n}")).ToList();

        pools.ForEach(pool => directory.Feed(pool));

        Assert.Equal(pools.Count, directory.GetStatus().Count);
        pools.ForEach(static pool => pool.Dispose());
    }

    [Fact]
    public async Task A_name_with_capital_letters_means_the_same_service_as_in_the_registry()
    {
        _registry.Set(Fleet.Instance("a"));
        await using var directory = _registry.Directory();
        var name = Fleet.Service.ToUpperInvariant();
        var asked = directory.Get(new(name));
        using var own = new EndpointPool(name);
        await using var feeding = directory.Feed(own);

        await Task.WhenAll(asked.Filled, own.Filled).WaitAsync(Wait.Bound);

        Assert.Equal((1, 1, 1), (asked.Callable.Count, own.Callable.Count, _registry.Watches));
    }

    [Fact]
    public async Task A_service_that_the_directory_was_asked_for_is_followed_on()
    {
        _registry.Set(Fleet.Instance("a"));
        await using var directory = _registry.Directory();
        await directory.GetFilledAsync(new(Fleet.Service));
        using var own = new EndpointPool(Fleet.Service);
        await directory.Feed(own).DisposeAsync();

        var pool = directory.Get(new(Fleet.Service));
        _registry.Set(Fleet.Instance("b"));
        await Wait.UntilAsync(() => pool.Endpoints.Any(endpoint => endpoint.Instance.Id == "b"), "it is told");
        Assert.Equal(1, _registry.Watches);
    }
}
