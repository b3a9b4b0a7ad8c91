using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Connectors;
using Concord.Resp;
using Concord.Tests.Client;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Tests.Mirrors;

/// <summary>Every problem of a store is reported with a remedy, and its data stays unchanged.</summary>
public sealed class StoreFaultTests(SharedZooKeeper zooKeeper)
{
    private static readonly MirroredSettings Small = new(1, "c", new Dictionary<string, string> { ["a"] = "1" });

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Nobody_at_the_address(string kind)
    {
        var url = $"{kind}://127.0.0.1:{ReservedPorts.Next()}";
        var refused = await RefusalAsync(url);
        Assert.Contains(url, refused.Message, StringComparison.Ordinal);
        Assert.Contains("Check that it runs", refused.Remedy, StringComparison.Ordinal);
    }

    [SystemTest]
    [Theory]
    [InlineData("redis", "etcd")]
    [InlineData("etcd", "redis")]
    [InlineData("redis", "zookeeper")]
    public async Task Another_kind_of_server_at_the_address(string kind, string actual)
    {
        await using var own = actual == "zookeeper" ? null : await RealStore.StartAsync(actual);
        var other = own ?? await zooKeeper.Store;
        var refused = await RefusalAsync(other.Url.Replace(actual, kind, StringComparison.Ordinal));
        Assert.Contains("port", refused.Remedy, StringComparison.Ordinal);
    }

    [SystemTest]
    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task A_place_with_far_more_than_a_view_is_not_read(string kind)
    {
        await using var own = kind == "zookeeper" ? null : await RealStore.StartAsync(kind);
        var other = own ?? await zooKeeper.Store;
        var key = $"large-{Guid.NewGuid():N}";
        var values = new Dictionary<string, string> { ["a"] = new('x', 900_000) };
        await using var whole = MirrorStores.Open(other.Url, key);
        for (var i = 0; i < 10; i++)
        {
            values[$"k{i}"] = values["a"];
            if (kind != "redis")
            {
                await using var part = MirrorStores.Open(other.Url, $"{key}/{i}");
                Assert.True(
                    await part.ReplaceAsync(new(1, "c", new Dictionary<string, string> { ["a"] = values["a"] }))
                );
            }
        }

        Assert.True(kind != "redis" || await whole.ReplaceAsync(new(1, "c", values)));

        var refused = await Assert.ThrowsAsync<MirrorException>(() => whole.ReadAsync(default));
        Assert.Contains("Choose another --store-key", refused.Remedy, StringComparison.Ordinal);
    }

    /// <summary>The connection would keep each call that it cannot send.</summary>
    [Fact]
    public async Task The_connection_to_a_frozen_etcd_is_closed()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var address = new EtcdAddress([("127.0.0.1", ((IPEndPoint)frozen.LocalEndpoint).Port)], false, "", "");
        using var members = new EtcdMembers(address, TimeSpan.FromSeconds(1), mirrorLimit: null);
        var closed = ReadToEndAsync();

        await Wait.UntilAsync(
            async () =>
            {
                await Assert.ThrowsAsync<RpcException>(() =>
                    members.RunAsync(async (keys, options) => await keys.RangeAsync(new(), options), true, cancellation)
                );
                return closed.IsCompleted;
            },
            "the connection is closed"
        );

        async Task ReadToEndAsync()
        {
            using var connection = await frozen.AcceptTcpClientAsync(cancellation);
            await connection
                .GetStream()
                .CopyToAsync(Stream.Null, cancellation)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
        }
    }

    [SystemTest]
    [Fact]
    public async Task Redis_asks_for_a_password()
    {
        await using var other = await RealStore.StartAsync("redis");
        await using var settings = MirrorStores.Open(other.Url, "orders");
        Assert.True(await settings.ReplaceAsync(Small));
        await AskRedisAsync(other, "CONFIG SET requirepass secret");
        Assert.Contains("redis://USER:PASSWORD@", (await RefusalAsync(other.Url)).Remedy, StringComparison.Ordinal);
        Assert.Contains(
            "Check user and password",
            (await RefusalAsync(WithUser(other, ":wrong"))).Remedy,
            StringComparison.Ordinal
        );
        await using var right = MirrorStores.Open(WithUser(other, ":secret"), "orders");
        Assert.True((await right.ReadAsync(default))!.HasValuesOf(Small));
    }

    [SystemTest]
    [Fact]
    public async Task Redis_has_no_password()
    {
        await using var other = await RealStore.StartAsync("redis");
        Assert.Contains(
            "without a password",
            (await RefusalAsync(WithUser(other, ":secret"))).Remedy,
            StringComparison.Ordinal
        );
    }

    /// <summary>Many Redis servers are configured to close idle connections.</summary>
    [SystemTest]
    [Fact]
    public async Task A_read_succeeds_after_redis_has_closed_the_connection()
    {
        await using var other = await RealStore.StartAsync("redis");
        await using var settings = MirrorStores.Open(other.Url, "orders");
        Assert.Null(await settings.ReadAsync(default));
        using var client = await Redis.RawRedisClient.ConnectAsync(new Uri(other.Url));
        Assert.Equal(":1\r\n", await client.AskAsync("CLIENT KILL TYPE normal"));
        Assert.Null(await settings.ReadAsync(default));
    }

    [SystemTest]
    [Fact]
    public async Task Redis_would_lose_settings()
    {
        await using var other = await RealStore.StartAsync("redis");
        await AskRedisAsync(other, "CONFIG SET maxmemory-policy allkeys-lru");
        Assert.Contains("noeviction", (await RefusalAsync(other.Url)).Remedy, StringComparison.Ordinal);

        // Hosted services forbid CONFIG.
        await AskRedisAsync(other, "ACL SETUSER default -config");
        Assert.Contains("noeviction", (await RefusalAsync(other.Url)).Remedy, StringComparison.Ordinal);
    }

    /// <summary>These are errors of Redis in situations that no test sets up.</summary>
    [Theory]
    [InlineData("READONLY You can't write against a read only replica.", "the address of the master")]
    [InlineData("MOVED 3999 ?:6381", "announces no address")]
    [InlineData(
        "MISCONF Redis is configured to save RDB snapshots, but it's unable to persist to disk.",
        "on its disk"
    )]
    [InlineData("LOADING Redis is loading the dataset in memory", "tries again by itself")]
    [InlineData("ERR wrong number of arguments for 'auth' command", "before version 6")]
    [InlineData("ERR wrong number of arguments for 'hset' command", "version 4 or newer")]
    public void Redis_refuses(string answer, string remedy) =>
        Assert.Contains(
            remedy,
            RedisLogin
                .Refusal(
                    RedisAddress.Parse("redis://127.0.0.1", out _)!,
                    new(RespKind.Error, Encoding.UTF8.GetBytes(answer), []),
                    "read"
                )
                .Remedy,
            StringComparison.Ordinal
        );

    [SystemTest]
    [Fact]
    public async Task Redis_is_full()
    {
        await using var other = await RealStore.StartAsync("redis");
        await AskRedisAsync(other, "CONFIG SET maxmemory 1");
        await RefusesAsync(other.Url, "Make room");
    }

    [SystemTest]
    [Fact]
    public async Task Etcd_asks_for_a_password()
    {
        await using var other = await RealStore.StartAsync("etcd");
        using var channel = GrpcChannel.ForAddress(other.Url.Replace("etcd", "http", StringComparison.Ordinal));
        var auth = new Protocol.Etcd.Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        Assert.Contains("etcd://USER:PASSWORD@", (await RefusalAsync(other.Url)).Remedy, StringComparison.Ordinal);
        Assert.Contains(
            "etcd://USER:PASSWORD@",
            (await RefusalAsync(WithUser(other, "root:wrong"))).Remedy,
            StringComparison.Ordinal
        );
        await using var right = MirrorStores.Open(WithUser(other, "root:secret"), "orders");
        Assert.True(await right.ReplaceAsync(Small));
    }

    [SystemTest]
    [Fact]
    public async Task Etcd_is_full()
    {
        await using var other = await RealStore.StartAsync("etcd", "--quota-backend-bytes", "1");
        await RefusesAsync(other.Url, "--quota-backend-bytes");
    }

    [SystemTest]
    [Fact]
    public async Task Etcd_takes_fewer_keys_or_bytes_at_once()
    {
        await using var other = await RealStore.StartAsync(
            "etcd",
            "--max-txn-ops",
            "2",
            "--max-request-bytes",
            "10000"
        );
        await using var settings = MirrorStores.Open(other.Url, "orders");
        var many = Small with { Values = Enumerable.Range(0, 3).ToDictionary(static i => $"a{i}", static _ => "1") };
        var refused = await Assert.ThrowsAsync<MirrorException>(async () => await settings.ReplaceAsync(many));
        Assert.Contains("--max-txn-ops", refused.Remedy, StringComparison.Ordinal);
        foreach (var length in (int[])[20_000, 600_000])
        {
            var large = Small with { Values = new Dictionary<string, string> { ["a"] = new('x', length) } };
            refused = await Assert.ThrowsAsync<MirrorException>(() => settings.ReplaceAsync(large));
            Assert.Contains("--max-request-bytes", refused.Remedy, StringComparison.Ordinal);
        }

        Assert.Null(await settings.ReadAsync(default));
    }

    private static async Task RefusesAsync(string url, string remedy)
    {
        await using var settings = MirrorStores.Open(url, "orders");
        var refused = await Assert.ThrowsAsync<MirrorException>(async () => await settings.ReplaceAsync(Small));
        Assert.Contains(remedy, refused.Remedy, StringComparison.Ordinal);
        Assert.Null(await settings.ReadAsync(default));
    }

    private static async Task<MirrorException> RefusalAsync(string url)
    {
        await using var settings = MirrorStores.Open(url, "orders");
        var refused = await Assert.ThrowsAsync<MirrorException>(() => settings.ReadAsync(default));
        TestContext.Current.TestOutputHelper?.WriteLine($"{refused.Message} {refused.Remedy}");
        return refused;
    }

    private static string WithUser(RealStore store, string user) =>
        store.Url.Replace("://", $"://{user}@", StringComparison.Ordinal);

    private static async Task AskRedisAsync(RealStore store, string command)
    {
        using var client = await Redis.RawRedisClient.ConnectAsync(new Uri(store.Url));
        Assert.Equal("+OK\r\n", await client.AskAsync(command));
    }
}
