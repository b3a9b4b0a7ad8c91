namespace Concord.Tests.Redis;

/// <summary>
/// Sends the same commands to Redis itself, which has the same hashes. The answers are equal byte by byte.
/// </summary>
[SystemTest]
public sealed class SameAnswerTests
{
    private static readonly string[] Commands =
    [
        "HGETALL orders",
        "HGETALL orders/prod",
        "HGETALL nobody",
        "hgetall orders",
        "HGETALL",
        "HGETALL a b",
        "HGET orders Pricing:Discount",
        "HGET orders pricing:discount",
        "HGET orders nothing",
        "HGET nobody a",
        "HGET orders",
        "HMGET orders Pricing:Discount nothing Greeting",
        "HMGET nobody a b",
        "HMGET orders",
        "HKEYS orders",
        "HKEYS nobody",
        "HVALS orders",
        "HVALS nobody",
        "HLEN orders",
        "HLEN nobody",
        "HEXISTS orders Greeting",
        "HEXISTS orders nothing",
        "HEXISTS nobody a",
        "HSTRLEN orders Greeting",
        "HSTRLEN nobody a",
        "HSCAN orders 0",
        "HSCAN orders 0 MATCH P*",
        "HSCAN orders 0 COUNT 1",
        "HSCAN orders x",
        "HSCAN orders 0 COUNT",
        "HSCAN orders 0 COUNT 0",
        "HSCAN orders 0 COUNT a",
        "HSCAN orders 0 MATCH",
        "HSCAN nobody 0",
        "EXISTS orders",
        "EXISTS orders orders nobody",
        "EXISTS",
        "TYPE orders",
        "TYPE nobody",
        "TTL orders",
        "TTL nobody",
        "PTTL orders",
        "PTTL nobody",
        "GET orders",
        "GET nobody",
        "MGET orders nobody",
        "KEYS orders",
        "KEYS nob*",
        "KEYS orders/*",
        "KEYS [^x]rder?",
        "DBSIZE",
        "SCAN 0 MATCH orders",
        "SCAN 0 TYPE string",
        "SCAN 0 TYPE hash MATCH orders/?rod",
        "SCAN x",
        "SCAN 0 SORT",
        "PING",
        "PING a",
        "PING a b",
        "ECHO a",
        "ECHO",
        "SELECT 0",
        "SELECT 99",
        "SELECT x",
        "SELECT",
        "CLIENT GETNAME",
        "CLIENT SETNAME me",
        "CLIENT GETNAME",
        "CLIENT GETNAME x",
        "CLIENT SETNAME",
        "CLIENT NOSUCH",
        "CLIENT MAINT_NOTIFICATIONS ON",
        "CLIENT",
        "CLIENT CACHING yes",
        "CLIENT TRACKING maybe",
        "NOSUCH",
        "NOSUCH a b",
        "nosuch a",
        "MULTI",
        "HGETALL orders",
        "HLEN orders",
        "EXEC",
        "EXEC",
        "DISCARD",
        "MULTI",
        "MULTI",
        "DISCARD",
        "MULTI",
        "NOSUCH",
        "EXEC",
        "MULTI",
        "HGETALL",
        "PING",
        "EXEC",
        "MULTI",
        "EXEC",
        "UNSUBSCRIBE",
        "SUBSCRIBE a",
        "SUBSCRIBE a",
        "PSUBSCRIBE b*",
        "PING",
        "PING x",
        "HGETALL orders",
        "UNSUBSCRIBE nothing",
        "UNSUBSCRIBE",
        "PUNSUBSCRIBE b*",
        "PING",
        "RESET",
        "HGETALL orders",
        "HELLO 4",
        "HELLO x",
        "HELLO 3 NOSUCH",
        "CONFIG",
        "CONFIG GET",
        "CONFIG GET nosuch",
        "CONFIG SET",
        "CONFIG SET notify-keyspace-events",
        "CONFIG SET notify-keyspace-events K?",
        "CONFIG SET notify-keyspace-events KEgh",
        "CONFIG GET notify-keyspace-events",
        "CONFIG GET nosuch Notify-*",
        "QUIT",
    ];

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_answer_is_that_of_redis(int version)
    {
        await using var redis = await RealRedis.StartAsync();
        await using var concord = await RedisPortServer.StartAsync();
        using var theirs = await RawRedisClient.ConnectAsync(redis.EndPoint);
        using var ours = await concord.ConnectAsync();
        foreach (var environment in (string[])["default", "prod"])
        {
            // Redis keeps the fields of a small hash in the order in which they were added. Here they are in the order
            // of their bytes.
            (string Key, string Value)[] settings =
            [
                ("Empty", ""),
                ("Greeting", "grüß\nGott"),
                ("Items:0", "a"),
                ("Items:1", "b"),
                ("Pricing:Discount", environment == "prod" ? "0.25" : "0.1"),
            ];
            await concord.ReleaseAsync(
                $"orders/{environment}",
                string.Join(
                    '\n',
                    settings.Select(static one =>
                        one.Key.Replace("Items:0", "Items[0]", StringComparison.Ordinal)
                            .Replace("Items:1", "Items[1]", StringComparison.Ordinal)
                            .Replace(':', '.') + $"={one.Value.Replace("\n", "\\n", StringComparison.Ordinal)}"
                    )
                )
            );
            await theirs.SendAsync(
                RawRedisClient.Encode([
                    "HSET",
                    environment == "prod" ? "orders/prod" : "orders",
                    .. settings.SelectMany(static one => (string[])[one.Key, one.Value]),
                ])
            );
            Assert.Equal(":5\r\n", await theirs.ReadAsync());
        }

        if (version == 3)
        {
            await theirs.AskAsync("HELLO 3");
            await ours.AskAsync("HELLO 3");
        }

        foreach (var command in Commands)
        {
            Assert.Equal($"{command}: {await theirs.AskAsync(command)}", $"{command}: {await ours.AskAsync(command)}");
            if (command == "RESET" && version == 3)
            {
                await theirs.AskAsync("HELLO 3");
                await ours.AskAsync("HELLO 3");
            }
        }
    }

    [Fact]
    public async Task Broken_commands_are_refused_in_the_same_words()
    {
        await using var redis = await RealRedis.StartAsync();
        await using var concord = await RedisPortServer.StartAsync();
        foreach (var bytes in (string[])["*1\r\n:3\r\n", "*x\r\n", "*1\r\n$x\r\n", "*1\r\n$-3\r\n", "*3000000000\r\n"])
        {
            using var theirs = await RawRedisClient.ConnectAsync(redis.EndPoint);
            using var ours = await concord.ConnectAsync();
            await theirs.SendAsync(bytes);
            await ours.SendAsync(bytes);
            Assert.Equal(await theirs.ReadAsync(), await ours.ReadAsync());
            await ours.WaitForEndAsync();
        }
    }
}
