using System.Collections.Concurrent;
using StackExchange.Redis;

namespace Concord.Tests.Redis;

/// <summary>Tests StackExchange.Redis, the usual Redis client of .NET services.</summary>
public sealed class StackExchangeTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(RedisProtocol.Resp2)]
    [InlineData(RedisProtocol.Resp3)]
    public async Task It_reads_a_service_s_settings_and_hears_of_releases(RedisProtocol protocol)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "Pricing.Discount=0.1");
        await server.ReleaseAsync("orders/prod", "Pricing.Discount=0.25\nGreeting=hello");
        await using var redis = await ConnectAsync(server, protocol);
        var database = redis.GetDatabase();

        var settings = await database.HashGetAllAsync("orders/prod");
        Assert.Equal(
            ["Greeting=hello", "Pricing:Discount=0.25"],
            settings.Select(static one => $"{one.Name}={one.Value}")
        );
        Assert.Equal("0.1", await database.HashGetAsync("orders", "Pricing:Discount"));
        Assert.False(await database.KeyExistsAsync("nobody"));
        Assert.Equal(
            ["orders", "orders/prod"],
            redis.GetServers()[0].Keys(pattern: "orders*").Select(static key => key.ToString()).Order()
        );

        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await redis
            .GetSubscriber()
            .SubscribeAsync(RedisChannel.Literal("__keyspace@0__:orders/prod"), (_, what) => told.TrySetResult(what!));
        await server.ReleaseAsync("orders/prod", "Greeting=hi");
        Assert.Equal("hset", await told.Task.WaitAsync(Patience));
        Assert.Equal("hi", await database.HashGetAsync("orders/prod", "Greeting"));

        var refused = await Assert.ThrowsAsync<RedisServerException>(() => database.HashSetAsync("orders", "a", "1"));
        Assert.Contains("concord config publish", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// All threads of a service share one connection. They keep their copies until a notification names the key.
    /// </summary>
    [Fact]
    public async Task Copies_end_with_a_keyspace_notification()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/prod", "Greeting=hello");
        await using var redis = await ConnectAsync(server, RedisProtocol.Resp3);
        var copies = new ConcurrentDictionary<string, HashEntry[]>();
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await redis
            .GetSubscriber()
            .SubscribeAsync(RedisChannel.KeySpacePrefix("orders", 0), (channel, value) =>
            {
                if (
                    KeyNotification.TryParse(in channel, in value, out var change)
                    && change.Type == KeyNotificationType.HSet
                )
                {
                    copies.TryRemove(change.GetKey().ToString(), out _);
                    told.TrySetResult();
                }
            });
        var answers = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => ReadAsync()));
        Assert.All(answers, static answer => Assert.Equal("hello", answer[0].Value));

        await server.ReleaseAsync("orders/prod", "Greeting=hi");
        await told.Task.WaitAsync(Patience);
        Assert.Equal("hi", (await ReadAsync())[0].Value);

        async Task<HashEntry[]> ReadAsync() =>
            copies.TryGetValue("orders/prod", out var copy)
                ? copy
                : copies["orders/prod"] = await redis.GetDatabase().HashGetAllAsync("orders/prod");
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(RedisPortServer server, RedisProtocol protocol)
    {
        var options = new ConfigurationOptions { Protocol = protocol };
        options.EndPoints.Add(server.Url.Host, server.Url.Port);
        return ConnectionMultiplexer.ConnectAsync(options);
    }
}
