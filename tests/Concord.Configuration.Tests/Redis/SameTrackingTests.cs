using Concord.Tests.Client;

namespace Concord.Tests.Redis;

/// <summary>
/// Compares client-side caching and WATCH with Redis itself. The connections have other numbers there. All other bytes
/// are equal.
/// </summary>
[SystemTest]
public sealed class SameTrackingTests
{
    private static readonly string[] Commands =
    [
        "CLIENT TRACKINGINFO",
        "CLIENT TRACKINGINFO x",
        "CLIENT GETREDIR",
        "CLIENT GETREDIR x",
        "CLIENT CACHING yes",
        "CLIENT CACHING",
        "CLIENT TRACKING maybe",
        "CLIENT TRACKING on NOSUCH",
        "CLIENT TRACKING on REDIRECT",
        "CLIENT TRACKING on REDIRECT x",
        "CLIENT TRACKING on REDIRECT 999999",
        "CLIENT TRACKING on REDIRECT {other} REDIRECT {other}",
        "CLIENT TRACKING on PREFIX a",
        "CLIENT TRACKING on OPTIN OPTOUT",
        "CLIENT TRACKING on BCAST OPTIN",
        "CLIENT TRACKING on REDIRECT {other} NOLOOP",
        "CLIENT CACHING yes",
        "CLIENT CACHING maybe",
        "CLIENT TRACKINGINFO",
        "CLIENT GETREDIR",
        "CLIENT TRACKING on BCAST",
        "CLIENT TRACKING on OPTIN REDIRECT {other}",
        "CLIENT CACHING no",
        "CLIENT CACHING yes",
        "CLIENT TRACKINGINFO",
        "PING",
        "CLIENT TRACKINGINFO",
        "CLIENT TRACKING on OPTOUT",
        "CLIENT TRACKING off",
        "CLIENT TRACKING on OPTOUT REDIRECT {other}",
        "CLIENT CACHING no",
        "CLIENT TRACKINGINFO",
        "CLIENT TRACKING off",
        "CLIENT TRACKING on BCAST PREFIX ab PREFIX abc REDIRECT {other}",
        "CLIENT TRACKING on BCAST PREFIX b PREFIX ab REDIRECT {other}",
        "CLIENT TRACKING on BCAST PREFIX a REDIRECT {other}",
        "CLIENT TRACKING on BCAST PREFIX c REDIRECT {other}",
        "CLIENT TRACKING on BCAST REDIRECT {other}",
        "CLIENT TRACKINGINFO",
        "RESET",
        "CLIENT TRACKINGINFO",
        "WATCH",
        "WATCH orders nobody",
        "UNWATCH",
        "UNWATCH x",
        "WATCH orders",
        "MULTI",
        "WATCH orders",
        "HLEN orders",
        "UNWATCH",
        "EXEC",
        "MULTI",
        "RESET",
        "EXEC",
    ];

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_answer_is_that_of_redis(int version)
    {
        await using var redis = await RealRedis.StartAsync();
        await using var concord = await RedisPortServer.StartAsync();
        using var theirs = await Pair.OpenAsync(() => RawRedisClient.ConnectAsync(redis.EndPoint), version);
        using var ours = await Pair.OpenAsync(concord.ConnectAsync, version);
        using var writer = await RawRedisClient.ConnectAsync(redis.EndPoint);
        await PublishAsync("1");
        foreach (var command in Commands)
        {
            await AskBothAsync(command);
        }

        // The listener gets the invalidations for the keys that the client has read.
        await AskBothAsync($"HELLO {version}");
        await AskBothAsync("CLIENT TRACKING on REDIRECT {other}");
        Assert.Equal(
            await theirs.Listener.AskAsync("SUBSCRIBE __redis__:invalidate"),
            await ours.Listener.AskAsync("SUBSCRIBE __redis__:invalidate")
        );
        await AskBothAsync("HGETALL orders");
        await PublishAsync("2");
        Assert.Equal(await theirs.Listener.ReadAsync(), await ours.Listener.ReadAsync());

        // A transaction whose condition does not hold any more is not run.
        await AskBothAsync("WATCH orders");
        await PublishAsync("3");
        await AskBothAsync("MULTI");
        await AskBothAsync("HLEN orders");
        await AskBothAsync("EXEC");

        // The listener has gone. Version 3 tells the client so.
        await AskBothAsync("HGETALL orders");
        await theirs.DropListenerAsync();
        await ours.DropListenerAsync();
        await PublishAsync("4");
        if (version == 3)
        {
            Assert.Equal(theirs.General(await theirs.Client.ReadAsync()), ours.General(await ours.Client.ReadAsync()));
        }

        await Wait.UntilAsync(
            async () =>
                (await ours.AskAsync("CLIENT TRACKINGINFO")).Contains("broken_redirect", StringComparison.Ordinal),
            "the client can see that nobody is told"
        );
        await AskBothAsync("CLIENT TRACKINGINFO");

        async Task AskBothAsync(string command) =>
            Assert.Equal($"{command}: {await theirs.AskAsync(command)}", $"{command}: {await ours.AskAsync(command)}");

        async Task PublishAsync(string value)
        {
            await writer.AskAsync($"HSET orders a {value}");
            await concord.ReleaseAsync("orders/default", $"a={value}");
        }
    }

    /// <summary>A client, and another connection that it names.</summary>
    private sealed class Pair(RawRedisClient client, RawRedisClient listener, string id) : IDisposable
    {
        public RawRedisClient Client => client;

        public RawRedisClient Listener => listener;

        public static async Task<Pair> OpenAsync(Func<Task<RawRedisClient>> connect, int version)
        {
            var client = await connect();
            await client.AskAsync($"HELLO {version}");

            // The listener comes second, so its number is not 1. Other answers have that number too.
            var listener = await connect();
            return new(client, listener, (await listener.AskAsync("CLIENT ID"))[1..].TrimEnd());
        }

        public async Task<string> AskAsync(string command)
        {
            var answer = await client.AskAsync(command.Replace("{other}", id, StringComparison.Ordinal));

            // The answer contains the number of the connection.
            return command.StartsWith("HELLO", StringComparison.Ordinal) ? "" : General(answer);
        }

        public string General(string answer) => answer.Replace($":{id}\r\n", ":{other}\r\n", StringComparison.Ordinal);

        public async Task DropListenerAsync()
        {
            listener.Dispose();
            await Wait.UntilAsync(
                async () =>
                    (await client.AskAsync($"CLIENT TRACKING on REDIRECT {id}")).StartsWith(
                        "-ERR The client ID",
                        StringComparison.Ordinal
                    ),
                "the server has noticed that the listener has gone"
            );
        }

        public void Dispose()
        {
            client.Dispose();
            listener.Dispose();
        }
    }
}
