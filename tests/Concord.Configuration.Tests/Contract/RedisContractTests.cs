using Concord.Tests.Redis;

namespace Concord.Tests.Contract;

public sealed class RedisContractTests : AuthorizedReaderContract
{
    [Fact]
    public async Task Only_the_fields_that_a_person_asks_for_are_recorded_as_read()
    {
        await Root.Configs.PutDraftAsync(
            new("orders", "prod"),
            new(Concord.Client.Configs.DocumentFormat.Properties, "a=1\nb=2\nc=3") { SecretKeys = ["a", "b"] },
            "ann"
        );
        await Root.Configs.PublishAsync([new("orders", "prod")], new() { Author = "ann" });
        using var client = await ConnectAsync("root");

        await client.AskAsync("HGET orders/prod c");
        await client.AskAsync("HMGET orders/prod b c");

        await Client.Wait.UntilAsync(() => Reads().Any(), "the read is recorded");
        Assert.Equal(["release 1: b"], Reads());

        IEnumerable<string> Reads() =>
            from entry in Server.Server.Replica.View.Audit.Entries()
            where entry.Event.Action == "secret.reveal"
            select entry.Event.Detail;
    }

    protected override async Task<string> ReadAsync(string user = "root")
    {
        using var client = await ConnectAsync(user);
        return Settings(await client.AskAsync("HGETALL orders/prod"));
    }

    /// <summary>As a client-side cache does: it reads again after each invalidation.</summary>
    protected override async IAsyncEnumerable<string> FollowAsync(string user = "root")
    {
        using var client = await ConnectAsync(user);
        await client.AskAsync("CLIENT TRACKING ON");
        while (true)
        {
            var reply = await client.AskAsync("HGETALL orders/prod");
            while (reply.StartsWith('>'))
            {
                reply = await client.ReadAsync();
            }

            yield return Settings(reply);
            Assert.Contains("invalidate", await client.ReadAsync(), StringComparison.Ordinal);
        }
    }

    private static string Settings(string reply) =>
        reply.StartsWith("-NOPERM", StringComparison.Ordinal) ? Denied
        : reply == "%0\r\n" ? Missing
        : Text(reply.Split("\r\n")[1..^1].Chunk(4).ToDictionary(static lines => lines[1], static lines => lines[3]));

    private async Task<RawRedisClient> ConnectAsync(string user)
    {
        await RedisPortServer.WaitForNotificationsAsync(Server.Server);
        var client = await RawRedisClient.ConnectAsync(Server.Server.RedisUrls[0]);
        await client.AskAsync($"HELLO 3 AUTH {user} {user}");
        return client;
    }
}
