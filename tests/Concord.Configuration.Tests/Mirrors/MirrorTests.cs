using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Connectors;
using Concord.Mvcc;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Redis;

namespace Concord.Tests.Mirrors;

/// <summary>
/// Tests mirrors in real stores. The stores are killed, lose data, and are changed by other programs.
/// </summary>
public sealed class MirrorTests(SharedZooKeeper zooKeeper)
{
    /// <summary>
    /// Readers see whole releases, and never an older one after a newer one. That holds for Redis only if it persists
    /// its writes.
    /// </summary>
    [SystemTest]
    [Theory]
    [InlineData("redis", 4, "--appendonly", "yes", "--appendfsync", "always")]
    [InlineData("etcd", 4)]
    [InlineData("zookeeper", 2)]
    public async Task Releases_go_out_while_the_store_is_killed_and_started_again(
        string kind,
        int kills,
        params string[] more
    )
    {
        await using var other = await RealStore.StartAsync(kind, more);
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=0\nb=0");
        await AddAsync(concord, other.Url);
        await HoldsAsync(other.Url, "a=0 b=0");

        using var reading = new CancellationTokenSource();
        var reader = ReadAsync(other.Url, reading.Token);
        for (var kill = 1; kill <= kills; kill++)
        {
            var held = (await StateAsync(concord, static state => state.Error is null)).Revision;
            var publishing = PublishAsync(kill);
            await StateAsync(concord, state => state.Revision > held);
            await other.KillAsync();
            if (kill % 2 == 0)
            {
                // The store misses all releases that are published now.
                await publishing;
            }

            other.Restart();
            await publishing;
            await other.ReadyAsync();
            await HoldsAsync(other.Url, $"a={kill}.10 b={kill}.10");
        }

        await reading.CancelAsync();
        await reader;

        async Task PublishAsync(int kill)
        {
            for (var i = 1; i <= 10; i++)
            {
                await concord.ReleaseAsync("orders/prod", $"a={kill}.{i}\nb={kill}.{i}");
            }
        }
    }

    [Fact]
    public async Task Another_concord_holds_every_release()
    {
        await using var other = await RedisPortServer.StartAsync();
        await using var concord = await RedisPortServer.StartAsync();
        var url = $"etcd://127.0.0.1:{other.Server.ClientUrls[0].Port}";
        await concord.ReleaseAsync("orders/prod", "a=1\nb.c=2");
        await AddAsync(concord, url);
        await HoldsAsync(url, "a=1 b/c=2");

        // A user who may write all keys may have written anything. That must stop neither the server nor the other
        // mirrors.
        await concord.Server.Replica.ProposeAsync(
            new WriteCommand(new PutOperation("/concord/mirrors/broken"u8.ToArray(), "{}"u8.ToArray())),
            default
        );
        await concord.ReleaseAsync("orders/prod", "a=3\nd=4");
        await HoldsAsync(url, "a=3 d=4");
    }

    [Fact]
    public async Task The_late_state_of_a_former_leader_is_corrected()
    {
        await using var other = await RedisPortServer.StartAsync();
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=1");
        await AddAsync(concord, $"etcd://127.0.0.1:{other.Server.ClientUrls[0].Port}");
        var right = await StateAsync(concord, static state => state is { Revision: > 0, Error: null });

        var late = right with { Error = "It did not answer.", Member = "former", TimeUnixMs = right.TimeUnixMs - 1 };
        var key = Encoding.UTF8.GetBytes(MirrorRecords.StatePrefix + "orders-prod");
        await concord.Server.Replica.ProposeAsync(
            new WriteCommand(new PutOperation(key, MirrorRecords.Encode(late))),
            default
        );

        // Any release begins the next comparison at once.
        await concord.ReleaseAsync("shop/prod", "b=1");
        Assert.Equal(right.Revision, (await StateAsync(concord, static state => state.Error is null)).Revision);
    }

    [SystemTest]
    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Changes_by_others_are_corrected_and_their_own_keys_are_left_alone(string kind)
    {
        await using var own = kind == "zookeeper" ? null : await RealStore.StartAsync(kind);
        var other = own ?? await zooKeeper.Store;
        await using var concord = await RedisPortServer.StartAsync();
        await using var settings = MirrorStores.Open(other.Url, "orders");
        await concord.ReleaseAsync("orders/prod", "a=1");
        var foreign = new MirroredSettings(0, "", new Dictionary<string, string> { ["mine"] = "7" });
        Assert.True(await settings.ReplaceAsync(foreign));
        await AddAsync(concord, other.Url);
        var refused = await StateAsync(concord, static state => state.Error is not null);
        Assert.Contains("Concord did not write", refused.Error, StringComparison.Ordinal);
        await HoldsAsync(other.Url, "mine=7");

        await AddAsync(concord, other.Url, "--replace");
        await HoldsAsync(other.Url, "a=1");
        var found = (await settings.ReadAsync(default))!;
        Assert.True(
            await settings.TryReplaceAsync(
                found with
                {
                    Values = new Dictionary<string, string> { ["a"] = "2" },
                },
                default
            )
        );

        // A writer that has read before the last change writes nothing.
        Assert.False(await settings.TryReplaceAsync(found, default));
        await concord.ReleaseAsync("other/prod", "wakes=the keeper");
        await HoldsAsync(other.Url, "a=1");
        await StateAsync(concord, static state => state is { Mended: 1, Error: null });

        // Otherwise a release that never existed would count as newer than all later ones.
        var later = (await settings.ReadAsync(default))!;
        Assert.True(await settings.TryReplaceAsync(later with { Revision = later.Revision + 1000 }, default));
        await concord.ReleaseAsync("orders/prod", "a=3");
        await HoldsAsync(other.Url, "a=3");
        await StateAsync(concord, static state => state is { Mended: 2, Error: null });
    }

    /// <summary>The state of each mirror is stored under its name, and one name may begin with another.</summary>
    [SystemTest]
    [Fact]
    public async Task Several_mirrors_of_the_same_settings_are_told_apart()
    {
        await using var other = await RealStore.StartAsync("redis");
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=1");
        await AddAsync(concord, other.Url, "--store-key", "copy", "--name", "orders-prod-copy");
        await StateAsync(concord, static state => state.Revision > 0, "orders-prod-copy");
        await AddAsync(concord, other.Url);
        await StateAsync(concord, static state => state.Revision > 0);

        // Two mirrors in one place would replace each other's settings for ever.
        var rival = await new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() }.RunAsync(
            "mirror",
            "add",
            other.Url,
            "--app",
            "orders",
            "--env",
            "prod",
            "--name",
            "second"
        );
        Assert.Contains("'orders-prod' writes there already", rival.Error, StringComparison.Ordinal);
        var list = await new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() }.RunAsync("mirror", "list");
        Assert.Equal(2, list.Out.Split("up to date").Length - 1);
    }

    [SystemTest]
    [Fact]
    public async Task A_store_that_the_operator_has_not_named_is_not_connected_to()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var concord = await RedisPortServer.StartAsync(static options =>
            options with
            {
                MirrorTargets = ["cache.example"],
            }
        );
        await concord.ReleaseAsync("orders/prod", "a=1");
        await AddAsync(concord, redis.Url);
        Assert.Contains(
            "may not keep mirrors at",
            (await StateAsync(concord, static state => state.Error is not null)).Error,
            StringComparison.Ordinal
        );
        using var other = await RawRedisClient.ConnectAsync(new Uri(redis.Url));
        Assert.Equal(RawRedisClient.Encode(), await other.AskAsync("HGETALL orders"));
    }

    /// <summary>
    /// Proxies and old versions quote the command that they do not know. The error of a mirror appears in the log and
    /// in the list of mirrors.
    /// </summary>
    [Fact]
    public async Task A_password_that_the_store_repeats_is_not_shown()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var answering = Task.Run(async () =>
        {
            using var one = await listener.AcceptSocketAsync();
            await one.ReceiveAsync(new byte[4096]);
            await one.SendAsync(
                Encoding.UTF8.GetBytes("-ERR unknown command 'AUTH', with args beginning with: 'ann' 'hush' \r\n")
            );
        });
        await using var mirror = MirrorStores.Open($"redis://ann:hush@{listener.LocalEndpoint}", "orders");
        var error = await Assert.ThrowsAsync<MirrorException>(() => mirror.ReadAsync(default));
        Assert.Contains("unknown command 'AUTH'", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", error.ToString(), StringComparison.Ordinal);
        await answering;
    }

    internal static async Task AddAsync(RedisPortServer concord, string url, params string[] more)
    {
        var run = await new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() }.RunAsync([
            "mirror",
            "add",
            url,
            "--app",
            "orders",
            "--env",
            "prod",
            .. more,
        ]);
        Assert.True(run.ExitCode == 0 || run.Error.Contains("is added, but", StringComparison.Ordinal), run.Error);
    }

    internal static async Task HoldsAsync(string url, string settings)
    {
        var expected = new MirroredSettings(
            0,
            "",
            settings
                .Split(' ')
                .Select(static one => one.Split('='))
                .ToDictionary(static one => one[0], static one => one[1])
        );
        await using var store = MirrorStores.Open(url, "orders");
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return await store.ReadAsync(default) is { } found && found.HasValuesOf(expected);
                }
                catch (MirrorException)
                {
                    // It is still starting.
                    return false;
                }
            },
            $"the mirror holds {settings}"
        );
    }

    internal static async Task<MirrorState> StateAsync(
        RedisPortServer concord,
        Func<MirrorState, bool> condition,
        string name = "orders-prod"
    )
    {
        var key = Encoding.UTF8.GetBytes(MirrorRecords.StatePrefix + name);
        MirrorState? state = null;
        await Wait.UntilAsync(
            () =>
                concord.Server.Replica.View.Get(key) is { } item
                && (state = MirrorRecords.DecodeState(item.ValueSpan)) is not null
                && condition(state),
            "the keeper says so"
        );
        return state!;
    }

    /// <summary>
    /// Reads all the time, as services do. Both settings must always come from one release, and releases must come in
    /// order.
    /// </summary>
    private static async Task ReadAsync(string url, CancellationToken stop)
    {
        await using var store = MirrorStores.Open(url, "orders");
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        var newest = 0L;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await pause.WaitForNextTickAsync(stop);
                if (await store.ReadAsync(stop) is { Values.Count: > 0 } found)
                {
                    Assert.Equal(found.Values["a"], found.Values["b"]);
                    Assert.True(found.Revision >= newest, $"revision {found.Revision} after {newest}");
                    newest = found.Revision;
                }
            }
            catch (Exception away) when (away is MirrorException or OperationCanceledException)
            {
                // The store was killed, or the test is over.
            }
        }
    }
}
