using Concord.Client;
using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;
using Concord.Client.Connection;
using Concord.Client.Registry;
using Concord.Tests.Extensions.Balancing;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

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

    [Fact]
    public async Task A_service_whose_list_is_too_long_keeps_its_last_instances_until_it_fits_again()
    {
        _registry.Set(Fleet.Instances(3));
        await using var directory = _registry.Directory();
        var pool = directory.Get(new(Fleet.Service));
        await pool.Filled.WaitAsync(Wait.Bound);

        _registry.Fail(
            new ConcordServerException(StatusCode.ResourceExhausted, new() { Message = CallErrors.TooLong }, null)
        );
        await Wait.UntilAsync(() => _registry.Watches == 2, "the service is asked for again");
        Assert.Equal((3, false), (pool.Endpoints.Count, pool.GetStatus().IsEmptyHeld));

        _registry.Set(Fleet.Instances(2));
        await Wait.UntilAsync(() => pool.Endpoints.Count == 2, "the shorter list is used");
    }

    [Theory]
    [InlineData(InstanceState.Draining, true, "new")]
    [InlineData(InstanceState.Critical, true, "new")]
    [InlineData(InstanceState.Draining, false, "")]
    [InlineData(InstanceState.Critical, false, "old")]
    public async Task A_saved_list_without_a_healthy_instance_serves_only_if_no_server_answers(
        InstanceState saved,
        bool answers,
        string called
    )
    {
        var cache = Directory.CreateTempSubdirectory("concord-saved-");
        try
        {
            new InstanceCacheFile(cache.FullName, Fleet.Service, NullLogger.Instance).Save(
                Fleet.View(Fleet.Instance("old", state: saved))
            );
            _registry.IsAway = true;
            await using var directory = _registry.Directory(
                new() { CacheDirectory = cache.FullName, FirstAnswer = TimeSpan.FromHours(1) }
            );

            var filled = directory.GetFilledAsync(new(Fleet.Service)).AsTask();
            await Wait.UntilAsync(() => _registry.Watches == 1, "the server is asked");
            Assert.False(filled.IsCompleted);
            if (answers)
            {
                _registry.Set(Fleet.Instance("new"));
            }
            else
            {
                _registry.Interrupt();
            }

            var pool = await filled.WaitAsync(Wait.Bound);
            Assert.Equal(called, string.Concat(pool.Callable.Select(static one => one.Instance.Id)));
        }
        finally
        {
            cache.Delete(recursive: true);
        }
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
