using Concord.Client;
using Concord.Client.Configs;
using Concord.Settings;
using Concord.Tests.Administration;
using Concord.Tests.Client;

namespace Concord.Tests.Redis;

/// <summary>Each member answers Redis clients from its own copy.</summary>
public sealed class SeveralMembersTests
{
    [Fact]
    public async Task A_release_through_a_member_can_be_read_there_at_once()
    {
        await using var cluster = await TestCluster.StartAsync(3, WithRedisPort);
        var follower = (await cluster.LeaderAsync() + 1) % 3;
        await using var client = new ConcordClient(
            new ConcordClientOptions { Endpoints = [new(cluster.ClientUrl(follower))] }
        );
        using var redis = await RawRedisClient.ConnectAsync(cluster.Server(follower).RedisUrls[0]);
        var path = new ConfigurationPath("orders", "prod");
        for (var i = 1; i <= 20; i++)
        {
            await client.Configs.PutDraftAsync(path, new(DocumentFormat.Properties, $"a={i}"), "ann");
            await client.Configs.PublishAsync([ReleaseTarget.Of(path)], new PublishOptions { Author = "ann" });
            Assert.EndsWith($"\r\n{i}\r\n", await redis.AskAsync("HGET orders/prod a"), StringComparison.Ordinal);
        }
    }

    /// <summary>It has no data yet, and would tell services that they have no settings.</summary>
    [Fact]
    public async Task A_member_that_knows_nothing_yet_says_so()
    {
        await using var cluster = new TestCluster { Configure = WithRedisPort };
        cluster.Add();
        cluster.Add();
        await cluster.StartAsync(0);
        using var redis = await RawRedisClient.ConnectAsync(cluster.Server(0).RedisUrls[0]);
        Assert.StartsWith("-LOADING ", await redis.AskAsync("HGETALL orders"), StringComparison.Ordinal);
        Assert.Equal("+PONG\r\n", await redis.AskAsync("PING"));

        await cluster.StartAsync(1);
        await Wait.UntilAsync(
            async () => await redis.AskAsync("HGETALL orders") == "*0\r\n",
            "it answers when it has caught up"
        );
    }

    private static ServerOptions WithRedisPort(ServerOptions options) =>
        options with
        {
            ListenRedisUrls = [new("redis://127.0.0.1:0")],
        };
}
