using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Concord.Api.Redis;
using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;
using Concord.Store;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Tls;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Concord.Tests.Redis;

/// <summary>Redis clients use the same users, passwords, certificates and rights as all other clients.</summary>
public sealed class RedisAccessTests
{
    private const string Heads = "/concord/config/heads/";

    [Fact]
    public async Task Nothing_is_answered_before_the_client_has_signed_in()
    {
        await using var server = await StartAsync();
        using var client = await ConnectAsync(server);
        Assert.Equal("-NOAUTH Authentication required.\r\n", await client.AskAsync("HGETALL orders/prod"));
        Assert.Equal("-NOAUTH Authentication required.\r\n", await client.AskAsync("KEYS *"));
        Assert.Equal("-NOAUTH Authentication required.\r\n", await client.AskAsync("NOSUCH"));
        Assert.StartsWith("-NOAUTH HELLO must be called", await client.AskAsync("HELLO 3"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS ", await client.AskAsync("AUTH alice wrong"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS ", await client.AskAsync("AUTH nobody alice"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS ", await client.AskAsync("AUTH alice"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", await client.AskAsync("AUTH root root"));
        Assert.Equal(
            "*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$1\r\n2\r\n",
            await client.AskAsync("HGETALL orders/prod")
        );
        Assert.Equal("+RESET\r\n", await client.AskAsync("RESET"));
        Assert.Equal("-NOAUTH Authentication required.\r\n", await client.AskAsync("HGETALL orders/prod"));

        // A client that has not signed in may send only commands of the size that a sign-in needs.
        await client.SendAsync("*11\r\n");
        Assert.Equal("-ERR Protocol error: unauthenticated multibulk length\r\n", await client.ReadAsync());
    }

    [Fact]
    public async Task A_connection_ends_when_its_session_is_revoked()
    {
        await using var server = await StartAsync();
        var identities = new Protocol.V1.Identities.IdentitiesClient(await server.AsAsync("root"));
        var login = await identities.LoginAsync(
            new()
            {
                User = "root",
                Password = "root",
                Machine = "desk",
            },
            cancellationToken: TestContext.Current.CancellationToken
        );
        using var client = await ConnectAsync(server);
        Assert.Equal("+OK\r\n", await client.AskAsync($"AUTH {login.Token}"));

        await identities.RevokeSessionAsync(
            new() { Id = login.Session.Id },
            cancellationToken: TestContext.Current.CancellationToken
        );

        await client.WaitForEndAsync();
    }

    [Fact]
    public async Task A_client_is_listed_with_its_user_once_it_may_read()
    {
        await using var server = await StartAsync();
        var reads = server.Server.Services.GetRequiredService<Configuration.Delivery.ConfigHub>().Reads;
        using var client = await ConnectAsync(server);
        await client.AskAsync("HGETALL orders/prod");
        Assert.Empty(reads.All());

        await client.AskAsync("AUTH root root");
        await client.AskAsync("CLIENT SETNAME billing");
        await client.AskAsync("HGETALL orders/prod");

        var status = Assert.Single(reads.All()).Status;
        Assert.Equal(("billing", "root", 0), (status.Instance.Host, status.User, status.ReportedUnixMs));
    }

    /// <summary>Each wrong password waits, and the connection keeps its place meanwhile.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("AUTH alice alice\r\n")]
    public async Task A_closed_connection_does_not_try_all_passwords_of_its_pipeline(string first)
    {
        await using var server = await StartAsync();
        using var client = await ConnectAsync(server);
        await client.SendAsync(first + string.Concat(Enumerable.Repeat("AUTH x\r\n", 3_000)) + "QUIT\r\n");
        Assert.DoesNotContain("'default'.\r\n+OK", await client.ReadRestAsync(), StringComparison.Ordinal);
    }

    /// <summary>The server reads only 64 KiB ahead, so it does not get to the end of such a connection.</summary>
    [Fact]
    public async Task A_closed_connection_ends_also_behind_a_long_pipeline_of_wrong_passwords()
    {
        await using var server = await StartAsync();
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        using (var client = await ConnectAsync(server))
        {
            Assert.Equal("+OK\r\n", await client.AskAsync("AUTH alice alice"));
            await client.SendAsync(string.Concat(Enumerable.Repeat("AUTH x\r\n", 40_000)));
        }

        await Wait.UntilAsync(() => redisPort.Connections == 0, "the connection has ended");
    }

    [Fact]
    public async Task A_user_reads_what_it_may_read_and_no_more()
    {
        await using var server = await StartAsync();
        await using var root = server.Client("root", "root");
        using var client = await ConnectAsync(server);
        Assert.StartsWith("%7\r\n", await client.AskAsync("HELLO 3 AUTH alice alice"), StringComparison.Ordinal);
        foreach (
            var command in (string[])
                ["HGETALL orders/prod", "HGET orders a", "EXISTS billing/prod", "EXISTS unknown", "MGET orders"]
        )
        {
            Assert.StartsWith("-NOPERM ", await client.AskAsync(command), StringComparison.Ordinal);
        }

        Assert.Equal("*0\r\n", await client.AskAsync("KEYS *"));

        // A view needs the permission for every layer, as in the other APIs.
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix(Heads + "orders/prod/")));
        Assert.StartsWith("-NOPERM ", await client.AskAsync("HGETALL orders/prod"), StringComparison.Ordinal);
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix(Heads + "orders/default/")));
        Assert.StartsWith("%2\r\n", await client.AskAsync("HGETALL orders/prod"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM ", await client.AskAsync("HGETALL billing/prod"), StringComparison.Ordinal);
        Assert.Equal("*2\r\n$6\r\norders\r\n$11\r\norders/prod\r\n", await client.AskAsync("KEYS *"));
    }

    [Fact]
    public async Task A_subscriber_hears_only_of_readable_keys_and_is_closed_when_its_user_is_deleted()
    {
        await using var server = await StartAsync();
        await using var root = server.Client("root", "root");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix(Heads + "orders/")));
        using var client = await ConnectAsync(server);
        await client.AskAsync("AUTH alice alice");
        await client.AskAsync("PSUBSCRIBE __keyevent*");
        await PublishAsync(root, "billing/prod", "secret=4");
        await PublishAsync(root, "orders/prod", "b=3");
        Assert.Equal(
            RawRedisClient.Encode("pmessage", "__keyevent*", "__keyevent@0__:hset", "orders/prod"),
            await client.ReadAsync()
        );

        await root.Auth.UserDeleteAsync(new() { Name = "alice" });
        await client.WaitForEndAsync();
    }

    /// <summary>A refused key is not tracked. The time of its release is as secret as its content.</summary>
    [Fact]
    public async Task A_tracking_client_hears_nothing_of_keys_that_it_may_not_read()
    {
        await using var server = await StartAsync();
        await using var root = server.Client("root", "root");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix(Heads + "orders/")));
        using var client = await ConnectAsync(server);
        await client.AskAsync("HELLO 3 AUTH alice alice");
        await client.AskAsync("CLIENT TRACKING on");
        Assert.StartsWith("-NOPERM ", await client.AskAsync("HGETALL billing/prod"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM ", await client.AskAsync("HGETALL unknown/prod"), StringComparison.Ordinal);
        Assert.StartsWith("%2\r\n", await client.AskAsync("HGETALL orders/prod"), StringComparison.Ordinal);

        await PublishAsync(root, "billing/prod", "secret=4");
        await PublishAsync(root, "unknown/prod", "secret=4");
        await PublishAsync(root, "orders/prod", "b=3");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$11\r\norders/prod\r\n", await client.ReadAsync());
    }

    [Fact]
    public async Task A_broadcast_names_no_key_that_its_listener_may_not_read()
    {
        await using var server = await StartAsync();
        await using var root = server.Client("root", "root");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix(Heads + "orders/")));
        using var client = await ConnectAsync(server);
        await client.AskAsync("HELLO 3 AUTH alice alice");
        await client.AskAsync("CLIENT TRACKING on BCAST");

        await PublishAsync(root, "billing/prod", "secret=4");
        await PublishAsync(root, "orders/prod", "b=3");

        var told = await client.ReadAsync();
        Assert.Contains("orders/prod", told, StringComparison.Ordinal);
        Assert.DoesNotContain("billing", told, StringComparison.Ordinal);
    }

    /// <summary>
    /// A client that learns which keys were released also learns what the owner of the keys has read.
    /// </summary>
    [Fact]
    public async Task Only_connections_of_the_same_user_get_the_invalidations_of_a_client()
    {
        await using var server = await StartAsync();
        using var root = await ConnectAsync(server);
        using var alice = await ConnectAsync(server);
        await root.AskAsync("AUTH root root");
        await alice.AskAsync("AUTH alice alice");
        var id = (await alice.AskAsync("CLIENT ID"))[1..].TrimEnd();
        Assert.Equal(
            "-ERR The client ID you want redirect to does not exist\r\n",
            await root.AskAsync($"CLIENT TRACKING on REDIRECT {id}")
        );
    }

    /// <summary>A connection that lives for months has read many releases, and keeps none of them in memory.</summary>
    [ResourceTest]
    [Fact]
    public async Task A_cached_permission_does_not_keep_the_hash_in_memory()
    {
        await using var server = await StartAsync();
        await using var root = server.Client("root", "root");
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        var caller = new RedisCaller(redisPort.Callers, "", null);
        Assert.Equal(AuthRefusal.None, await caller.SignInAsync("root", "root", default));
        var read = Read();
        for (var i = 0; i < 3; i++)
        {
            // The catalog itself keeps what was read since the release before.
            await PublishAsync(root, "orders/default", $"a={i + 10}");
            Read();
        }

        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        Assert.False(read.IsAlive);
        GC.KeepAlive(caller);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Read()
        {
            var view = redisPort.View();
            var found = redisPort.Hashes.Get(view, "orders/prod"u8, Admission.WorkDeadline.None)!;
            Assert.True(caller.MayRead(view, found));
            return new(found.Hash);
        }
    }

    [Fact]
    public async Task A_certificate_names_its_user_and_releases_arrive_over_tls()
    {
        using var authority = new TestAuthority();
        var (own, shown) = (authority.Issue("server"), authority.Issue("root"));
        await using var server = await AuthServer.EnabledAsync(options =>
            options with
            {
                ListenRedisUrls = [new("rediss://127.0.0.1:0")],
                ClientTls = new()
                {
                    CertFile = own.File,
                    KeyFile = own.KeyFile,
                    TrustedCaFile = authority.File,
                    ClientCertAuth = true,
                },
            }
        );
        await using var root = server.Client("root", "root");
        await PublishAsync(root, "orders/default", "a=1");

        var options = new ConfigurationOptions
        {
            Ssl = true,
            SslHost = "localhost",
            Protocol = RedisProtocol.Resp3,
        };
        options.EndPoints.Add(new IPEndPoint(IPAddress.Loopback, server.Server.RedisUrls[0].Port));
        options.CertificateSelection += (_, _, _, _, _) =>
            X509Certificate2.CreateFromPemFile(shown.File, shown.KeyFile);
        options.CertificateValidation += (_, certificate, _, _) =>
            certificate is X509Certificate2 { Issuer: "CN=authority" };
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Equal("1", await redis.GetDatabase().HashGetAsync("orders", "a"));

        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await redis
            .GetSubscriber()
            .SubscribeAsync(RedisChannel.Literal("__keyspace@0__:orders"), (_, what) => told.TrySetResult(what!));
        await PublishAsync(root, "orders/default", "a=2");
        Assert.Equal("hset", await told.Task.WaitAsync(TlsServer.Patience));
        Assert.Equal("2", await redis.GetDatabase().HashGetAsync("orders", "a"));
    }

    private static async Task<AuthServer> StartAsync()
    {
        var server = await AuthServer.EnabledAsync(static options =>
            options with
            {
                ListenRedisUrls = [new("redis://127.0.0.1:0")],
            }
        );
        await using var root = server.Client("root", "root");
        await PublishAsync(root, "orders/default", "a=1");
        await PublishAsync(root, "orders/prod", "b=2");
        await PublishAsync(root, "billing/prod", "secret=3");
        return server;
    }

    private static async Task<RawRedisClient> ConnectAsync(AuthServer server)
    {
        await RedisPortServer.WaitForNotificationsAsync(server.Server);
        return await RawRedisClient.ConnectAsync(server.Server.RedisUrls[0]);
    }

    private static async Task PublishAsync(ConcordClient client, string path, string content)
    {
        Assert.True(ConfigurationPath.TryParse(path, out var parsed, out _));
        await client.Configs.PutDraftAsync(
            parsed,
            new ConfigurationDocument(DocumentFormat.Properties, content),
            "test"
        );
        await client.Configs.PublishAsync(
            [new ReleaseTarget(parsed.Application, parsed.Environment)],
            new() { Author = "test", Message = "m" }
        );
    }
}
