using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using InstanceState = Concord.Registry.Model.InstanceState;

namespace Concord.Tests.Registry;

/// <summary>Which instances a caller in an environment gets, and what a drain does to that.</summary>
public sealed class InstanceEnvironmentTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("prod", "any p")]
    [InlineData("Production", "any p")]
    [InlineData("dev", "any d")]
    [InlineData("pr-18", "any")]
    [InlineData("", "any d p")]
    [InlineData("default", "any d p")]
    public async Task A_caller_gets_the_instances_of_its_environment_and_those_without_one(string caller, string ids)
    {
        await AddAsync("p:prod", "d:dev", "any:");

        Assert.Equal(ids, _centre.Ids(From(caller)));
    }

    [Fact]
    public async Task An_outage_sends_nobody_to_another_environment()
    {
        await _centre.StartHubAsync();
        await AddAsync("p:prod", "d1:dev", "d2:dev");
        await _centre.Writer.SetStateAsync("shop", "p", 0, InstanceState.Critical, "", Stop);
        Assert.Equal("p", _centre.Ids(From("prod")));
        Assert.True(_centre.Resolve(From("prod")).Services[0].IsPanic);

        await _centre.Writer.DeregisterAsync("shop", "p", 0, Stop);
        using var following = await InstancesSubscription.StartAsync(_centre.Hub, _centre.Store, From("prod"), 0, Stop);
        Assert.Empty(WatchServicesResponse.Parser.ParseFrom((await following.NextAsync()).Span[5..]).Full.Instances);
    }

    [Theory]
    [InlineData("a:", "a is the last healthy instance of shop.")]
    [InlineData("a: b:", "")]
    [InlineData("a:prod b:dev", "a is the last healthy instance of shop in prod.")]
    [InlineData("a:prod b:prod", "")]
    [InlineData("a:prod b:", "")]
    [InlineData("a: b:dev", "a is the last healthy instance of shop that serves all environments.")]
    public async Task Draining_the_last_healthy_instance_warns(string instances, string warning)
    {
        await AddAsync(instances.Split(' '));

        Assert.Equal(new(null, InstanceState.Passing, warning), await DrainAsync(true, dryRun: true));
        Assert.Equal(warning, (await DrainAsync(true)).Warning);
    }

    [Theory]
    [InlineData(InstanceState.Passing, null, InstanceState.Passing)]
    [InlineData(InstanceState.Critical, null, InstanceState.Critical)]
    [InlineData(InstanceState.Passing, InstanceState.Critical, InstanceState.Critical)]
    public async Task The_end_of_a_drain_restores_the_last_known_state(
        InstanceState before,
        InstanceState? meanwhile,
        InstanceState after
    )
    {
        await AddAsync("a:prod");
        await _centre.Writer.SetStateAsync("shop", "a", 0, before, "", Stop);
        await DrainAsync(true);
        await DrainAsync(true);
        if (meanwhile is { } reported)
        {
            await _centre.Writer.SetStateAsync("shop", "a", 0, reported, "", Stop, isOwn: true);
        }

        Assert.Equal(after, (await DrainAsync(false)).State);
        Assert.Null((await DrainAsync(false)).Revision);
    }

    [Fact]
    public async Task An_instance_that_has_expired_or_is_stopping_gets_no_calls_again()
    {
        await AddAsync("a:prod");
        await DrainAsync(true);
        _centre.EndLeases("shop", "a");
        Assert.Equal(InstanceState.Critical, (await DrainAsync(false)).State);

        await _centre.Writer.SetStateAsync("shop", "a", 0, InstanceState.Draining, "", Stop, isOwn: true);
        await Assert.ThrowsAsync<RegistryException>(() => DrainAsync(false));
    }

    private static InstanceQuery From(string environment) =>
        RegistryCentre.Query("shop", healthy: true).In(environment, "");

    private Task<DrainResult> DrainAsync(bool enabled, bool dryRun = false) =>
        _centre.Writer.SetDrainAsync("shop", "a", enabled, "", dryRun, Stop);

    /// <param name="instances">Each as ID:ENV.</param>
    private async Task AddAsync(params string[] instances)
    {
        foreach (var parts in instances.Select(static one => one.Split(':')))
        {
            await _centre.Writer.RegisterAsync(
                RegistryCentre.Instance("shop", parts[0]) with
                {
                    Environment = parts[1],
                },
                0,
                10,
                Stop
            );
        }
    }
}
