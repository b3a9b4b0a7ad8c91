using Concord.Admission;
using Concord.Api.Redis;
using Concord.Configuration.Delivery;
using Concord.Documents.Model;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Redis;

/// <summary>Tests that only a few commands do work that takes much memory at the same time.</summary>
public sealed class PlaceTests
{
    [Theory]
    [InlineData(":1\r\n", "HLEN orders")]
    [InlineData(":2\r\n", "EXISTS known orders")]
    [InlineData(":2\r\n", "DBSIZE")]
    [InlineData("*1\r\n$6\r\norders\r\n", "KEYS o*")]
    [InlineData("*2\r\n$1\r\n0\r\n*1\r\n$6\r\norders\r\n", "SCAN 0 MATCH o*")]
    [InlineData("*2\r\n:1\r\n$1\r\n1\r\n", "MULTI", "HLEN known", "HGET orders a", "EXEC")]
    public async Task A_command_waits_for_a_place_unless_its_hashes_are_made(string answer, params string[] commands)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("known/default", "a=1\n");
        await server.ReleaseAsync("orders/default", "a=1\n");
        using var client = await server.ConnectAsync();
        using var other = await server.ConnectAsync();
        await other.AskAsync("HLEN known");
        var places = server.Server.Services.GetRequiredService<ConfigHub>().Resolving;
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await places.EnterAsync("others", TestContext.Current.CancellationToken);
        }

        foreach (var command in commands[..^1])
        {
            await client.AskAsync(command);
        }

        var asking = client.AskAsync(commands[^1]);
        await Wait.UntilAsync(() => asking.IsCompleted || places.HasWaitingBesides("others"), "the command waits");

        Assert.Equal(":1\r\n", await other.AskAsync("HLEN known"));
        Assert.False(asking.IsCompleted);
        places.Leave();
        Assert.Equal(answer, await asking);
    }

    [Theory]
    [InlineData("a/b/c")]
    [InlineData("?")]
    public async Task A_long_search_for_missing_keys_waits_for_a_place(string key)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("a/default", "a=1\n");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HLEN a");
        var places = server.Server.Services.GetRequiredService<ConfigHub>().Resolving;
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await places.EnterAsync("others", TestContext.Current.CancellationToken);
        }

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(":0\r\n", await client.AskAsync($"EXISTS {key}").WaitAsync(Wait.Bound));
        }

        var asking = client.AskAsync($"EXISTS a {string.Join(' ', Enumerable.Repeat(key, 19_999))} a");
        await Wait.UntilAsync(() => asking.IsCompleted || places.HasWaitingBesides("others"), "the search waits");

        Assert.False(asking.IsCompleted);
        places.Leave();
        Assert.Equal(":2\r\n", await asking);
    }

    [Fact]
    public void A_search_can_be_ended_before_each_name()
    {
        var options = new ScanOptions(IsFirst: true, "*a"u8.ToArray(), null);

        Assert.Throws<TimeoutException>(() =>
            LongWork.Run(() => options.Matches("b"u8), static () => throw new TimeoutException())
        );
    }

    [Fact]
    public async Task A_long_search_in_a_hash_waits_for_a_place()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", $"a={new string('x', 2_000)}\n");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HLEN orders");
        var places = server.Server.Services.GetRequiredService<ConfigHub>().Resolving;
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await places.EnterAsync("others", TestContext.Current.CancellationToken);
        }

        var nothing = await client.AskAsync("HSCAN orders 0 MATCH b*");
        var asking = client.AskAsync($"HSCAN orders 0 MATCH {new string('b', 1_000)}");
        await Wait.UntilAsync(() => asking.IsCompleted || places.HasWaitingBesides("others"), "the search waits");

        Assert.False(asking.IsCompleted);
        places.Leave();
        Assert.Equal(nothing, await asking);
    }
}
