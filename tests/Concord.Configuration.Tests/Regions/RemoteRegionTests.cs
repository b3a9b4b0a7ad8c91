using Concord.Regions;
using Concord.Tests.Client;

namespace Concord.Tests.Regions;

/// <summary>
/// A list may contain all values. A slow connection must not end the transfer, but a lost region must.
/// </summary>
public sealed class RemoteRegionTests
{
    private static readonly RegionStep Look = new([], ["values/a"], []);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_list_may_take_longer_than_a_step()
    {
        await using var world = await RegionWorld.StartAsync(1);
        await world[0].Kv.PutAsync("values/a", "1", cancellationToken: Cancellation);
        await using var line = new FreezingProxy(new(world.Region(0).Urls[0]));
        using var region = await ConnectAsync(line);
        var arrival = new TaskCompletionSource();
        line.Delay = arrival.Task;

        var list = region.ListAsync("values/", 0, Cancellation);
        await Assert.ThrowsAsync<RegionException>(() => region.RunAsync(Look, Cancellation));
        arrival.SetResult();

        Assert.Equal("values/a", Assert.Single((await list).Items).Key);
    }

    [SystemTest]
    [Fact]
    public async Task A_list_ends_when_the_region_is_lost()
    {
        await using var world = await RegionWorld.StartAsync(1);
        await using var line = new FreezingProxy(new(world.Region(0).Urls[0]));
        using var region = await ConnectAsync(line);
        line.Freeze();

        var error = await Assert.ThrowsAsync<RegionException>(() =>
            region.ListAsync("values/", 0, Cancellation).WaitAsync(Wait.Bound, Cancellation)
        );
        Assert.StartsWith("Region 'eu' does not answer at", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_may_take_an_eighth_of_the_memory()
    {
        await using var world = await RegionWorld.StartAsync(1);
        using var region = new RemoteRegion(new("eu", world.Region(0).Urls), memoryBytes: 800_000);
        await world[0].Kv.PutAsync("values/a", new string('v', 60_000), cancellationToken: Cancellation);
        Assert.Single((await region.ListAsync("values/", 0, Cancellation)).Items);

        await world[0].Kv.PutAsync("values/b", new string('v', 60_000), cancellationToken: Cancellation);

        var error = await Assert.ThrowsAsync<RegionException>(() => region.ListAsync("values/", 0, Cancellation));
        Assert.Contains("message size", error.Message, StringComparison.Ordinal);
    }

    private static async Task<RemoteRegion> ConnectAsync(FreezingProxy line)
    {
        var region = new RemoteRegion(new("eu", [line.Endpoint.ToString()]));
        await region.ListAsync("values/", 0, Cancellation);
        return region;
    }
}
