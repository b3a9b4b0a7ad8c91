using Concord.Api.Redis;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Redis;

/// <summary>Tests that only a few commands do work that takes much memory at the same time.</summary>
public sealed class PermitTests
{
    [Theory]
    [InlineData(":1\r\n", "HLEN orders")]
    [InlineData(":2\r\n", "EXISTS known orders")]
    [InlineData(":2\r\n", "DBSIZE")]
    [InlineData("*1\r\n$6\r\norders\r\n", "KEYS o*")]
    [InlineData("*2\r\n$1\r\n0\r\n*1\r\n$6\r\norders\r\n", "SCAN 0 MATCH o*")]
    [InlineData("*2\r\n:1\r\n$1\r\n1\r\n", "MULTI", "HLEN known", "HGET orders a", "EXEC")]
    public async Task A_command_waits_for_a_permit_unless_its_hashes_are_made(string answer, params string[] commands)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("known/default", "a=1\n");
        await server.ReleaseAsync("orders/default", "a=1\n");
        using var client = await server.ConnectAsync();
        using var other = await server.ConnectAsync();
        await other.AskAsync("HLEN known");
        var resolving = server.Server.Services.GetRequiredService<RedisPort>().Resolving;
        for (var i = 0; i < resolving.Class.Concurrency; i++)
        {
            await resolving.OccupyAsync("others", TestContext.Current.CancellationToken);
        }

        foreach (var command in commands[..^1])
        {
            await client.AskAsync(command);
        }

        var asking = client.AskAsync(commands[^1]);
        await Wait.UntilAsync(() => asking.IsCompleted || resolving.HasWaitingBesides("others"), "the command waits");

        Assert.Equal(":1\r\n", await other.AskAsync("HLEN known"));
        Assert.False(asking.IsCompleted);
        resolving.Vacate();
        Assert.Equal(answer, await asking);
    }

    [Theory]
    [InlineData("a/b/c")]
    [InlineData("?")]
    public async Task A_missing_key_waits_for_a_permit_unless_it_is_known_to_be_missing(string key)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("a/default", "a=1\n");
        using var client = await server.ConnectAsync();
        await client.AskAsync("EXISTS a missing");
        var resolving = server.Server.Services.GetRequiredService<RedisPort>().Resolving;
        for (var i = 0; i < resolving.Class.Concurrency; i++)
        {
            await resolving.OccupyAsync("others", TestContext.Current.CancellationToken);
        }

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(":0\r\n", await client.AskAsync("EXISTS missing").WaitAsync(Wait.Bound));
        }

        var asking = client.AskAsync($"EXISTS a {string.Join(' ', Enumerable.Repeat(key, 19_999))} a");
        await Wait.UntilAsync(() => asking.IsCompleted || resolving.HasWaitingBesides("others"), "the search waits");

        Assert.False(asking.IsCompleted);
        resolving.Vacate();
        Assert.Equal(":2\r\n", await asking);
    }

    [Fact]
    public void A_search_can_be_ended_before_each_name()
    {
        var options = new ScanOptions(IsFirst: true, "*a"u8.ToArray(), null);

        Assert.Throws<OperationCanceledException>(() => options.Matches("b"u8, new(new(canceled: true))));
    }

    [Fact]
    public async Task A_long_search_in_a_hash_waits_for_a_permit()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", $"a={new string('x', 2_000)}\n");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HLEN orders");
        var resolving = server.Server.Services.GetRequiredService<RedisPort>().Resolving;
        for (var i = 0; i < resolving.Class.Concurrency; i++)
        {
            await resolving.OccupyAsync("others", TestContext.Current.CancellationToken);
        }

        var nothing = await client.AskAsync("HSCAN orders 0 MATCH b*");
        var asking = client.AskAsync($"HSCAN orders 0 MATCH {new string('b', 1_000)}");
        await Wait.UntilAsync(() => asking.IsCompleted || resolving.HasWaitingBesides("others"), "the search waits");

        Assert.False(asking.IsCompleted);
        resolving.Vacate();
        Assert.Equal(nothing, await asking);
    }
}
