using System.Text;
using Concord.Connectors;
using Concord.Mirrors;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Redis;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Mirrors;

/// <summary>
/// Two Concords must not write to one place: services would get the settings of one and of the other in turn.
/// </summary>
public sealed class OwnerTests
{
    /// <summary>
    /// Servers that are started with the same flags have the same cluster id, although they are two clusters.
    /// </summary>
    [SystemTest]
    [Fact]
    public async Task Another_concord_does_not_write_over_a_mirror()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var first = await RedisPortServer.StartAsync();
        await using var second = await RedisPortServer.StartAsync();
        Assert.Equal(first.Server.Replica.Status.ClusterId, second.Server.Replica.Status.ClusterId);
        await first.ReleaseAsync("orders/prod", "a=1");

        // The permission to replace applies to the current content, not to a Concord that takes over later.
        await MirrorTests.AddAsync(first, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=1");

        // The settings are the same now, but they may differ later.
        await second.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(second, redis.Url);
        var refused = await MirrorTests.StateAsync(second, static state => state.Error is not null);
        Assert.Equal("'orders' is the mirror of orders/prod in another Concord.", refused.Error);
        await second.ReleaseAsync("orders/prod", "a=2");
        await first.ReleaseAsync("orders/prod", "a=3");
        await MirrorTests.HoldsAsync(redis.Url, "a=3");

        await MirrorTests.AddAsync(second, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=2");
        await first.ReleaseAsync("other/prod", "wakes=the keeper");
        await MirrorTests.StateAsync(first, static state => state.Error is not null);
        await MirrorTests.HoldsAsync(redis.Url, "a=2");
    }

    [SystemTest]
    [Fact]
    public async Task A_concord_that_has_lost_its_place_leaves_an_emptied_store_to_the_new_owner()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var first = await RedisPortServer.StartAsync();
        await using var second = await RedisPortServer.StartAsync();
        await first.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(first, redis.Url);
        await MirrorTests.StateAsync(first, static state => state.Revision > 0);
        await second.ReleaseAsync("orders/prod", "a=2");
        await MirrorTests.AddAsync(second, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=2");
        await first.ReleaseAsync("other/prod", "wakes=the keeper");
        await MirrorTests.StateAsync(first, static state => state.HasYielded);

        await redis.KillAsync();
        redis.Restart();
        await redis.ReadyAsync();
        await first.ReleaseAsync("orders/prod", "a=3");

        var resting = await MirrorTests.StateAsync(first, static state =>
            state.Error is null || state.BehindSinceUnixMs is not null
        );
        Assert.Equal("'orders' is the mirror of orders/prod in another Concord.", resting.Error);
        await second.ReleaseAsync("orders/prod", "a=4");
        await MirrorTests.HoldsAsync(redis.Url, "a=4");
    }

    [SystemTest]
    [Fact]
    public async Task A_mirror_whose_state_cannot_be_stored_replaces_another_one_only_once()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var first = new ConfigCentre();
        await using var second = await RedisPortServer.StartAsync();
        await first.ReleaseAsync("orders/prod", "a=1");
        await second.ReleaseAsync("orders/prod", "a=2");
        var record = new MirrorRecord(redis.Url, "orders", "prod", "orders", ":", Replaces: true);
        await first.Store.WriteAsync(Put(MirrorRecords.Prefix + "orders", MirrorRecords.Encode(record)), [], default);
        await first.Store.WriteAsync(Put(MirrorRecords.IdentityKey, [.. "first"u8]), [], default);
        using var store = new ForgetfulStore { Lagging = first.Keys };
        using var keeper = new MirrorKeeper(
            new(),
            store,
            first.Reader,
            first.Admission,
            TimeProvider.System,
            NullLogger<MirrorKeeper>.Instance
        );
        await keeper.StartAsync(default);
        await MirrorTests.HoldsAsync(redis.Url, "a=1");

        await MirrorTests.AddAsync(second, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=2");
        await first.ReleaseAsync("orders/prod", "a=3");

        await Wait.UntilAsync(() => store.Lost is { HasYielded: true }, "the first one gives way");
        await keeper.StopAsync(default);
        await MirrorTests.HoldsAsync(redis.Url, "a=2");

        static PutOperation Put(string key, byte[] value) => new(Encoding.UTF8.GetBytes(key), value);
    }

    /// <summary>A restored backup has everything that the original has, except for the id of its cluster.</summary>
    [SystemTest]
    [Fact]
    public async Task A_restored_backup_leaves_the_stores_of_the_original_alone()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var original = await RedisPortServer.StartAsync();
        await original.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(original, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=1");
        var state = await MirrorTests.StateAsync(original, static state => state.Revision > 0);

        // The mark names the cluster, so the original and a copy do not take each other's writes for their own.
        await using var mirror = MirrorStores.Open(redis.Url, "orders");
        var found = await mirror.ReadAsync(default);
        Assert.EndsWith($"-{state.Cluster}/orders/prod", found!.Source, StringComparison.Ordinal);

        await using var copy = await RedisPortServer.StartAsync();
        await copy.ReleaseAsync("orders/prod", "a=2");
        await copy.Server.Replica.ProposeAsync(
            new WriteCommand(
                new TransactionOperation(
                    [],
                    [
                        CopyOf(MirrorRecords.IdentityKey),
                        CopyOf(MirrorRecords.Prefix + "orders-prod"),
                        new PutOperation(
                            Key(MirrorRecords.StatePrefix + "orders-prod"),
                            MirrorRecords.Encode(state with { Cluster = "abc" })
                        ),
                    ],
                    []
                )
            ),
            default
        );
        var refused = await MirrorTests.StateAsync(copy, static state => state.Error is not null);
        Assert.StartsWith("This cluster is a copy of the cluster abc", refused.Error, StringComparison.Ordinal);
        Assert.Equal("abc", refused.Cluster);
        await MirrorTests.HoldsAsync(redis.Url, "a=1");

        await MirrorTests.AddAsync(copy, redis.Url, "--replace");
        await MirrorTests.HoldsAsync(redis.Url, "a=2");

        PutOperation CopyOf(string key) => new(Key(key), original.Server.Replica.View.Get(Key(key))!.Value);

        static byte[] Key(string text) => Encoding.UTF8.GetBytes(text);
    }

    [Theory]
    [InlineData("redis://a.example", "shop", "redis://b.example", "shop", "one", "There is a mirror 'one' already")]
    [InlineData("redis://a.example", "shop", "redis://:new@a.example", "shop", "one", null)]
    [InlineData("redis://a.example", "shop", "redis://a.example", "shop/prod", "two", null)]
    [InlineData("redis://a.example", "shop", "redis://a.example/1", "shop", "two", null)]
    [InlineData("etcd://a.example", "/shop", "etcd://b.example,a.example", "/shop/", "one", null)]
    [InlineData("etcd://a.example", "/shop", "etcd://a.example", "/shop/prod", "two", "writes there already")]
    [InlineData("etcd://a.example", "/shop", "etcd://a.example", "/shopping", "two", null)]
    [InlineData("zookeeper://a.example/shop", "prod", "zookeeper://a.example", "shop", "two", "writes there already")]
    public async Task A_new_mirror_neither_ends_nor_empties_another_one(
        string firstUrl,
        string firstKey,
        string url,
        string key,
        string name,
        string? refusal
    )
    {
        // The server may connect to none of these hosts.
        await using var concord = await RedisPortServer.StartAsync(static options =>
            options with
            {
                MirrorTargets = ["none.example"],
            }
        );
        await concord.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(concord, firstUrl, "--store-key", firstKey, "--name", "one");

        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var run = await cli.RunAsync(
            $"mirror add {url} --app orders --env prod --store-key {key} --name {name}".Split(' ')
        );

        Assert.Equal(refusal is null ? 1 : 3, run.ExitCode);
        Assert.Contains(refusal ?? "is added", run.Error, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task The_list_says_since_when_a_release_is_missing_and_why()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(concord, redis.Url);
        await MirrorTests.HoldsAsync(redis.Url, "a=1");
        await redis.KillAsync();
        await concord.ReleaseAsync("orders/prod", "a=2");
        var away = await MirrorTests.StateAsync(concord, static state => state.BehindSinceUnixMs is not null);
        await concord.ReleaseAsync("orders/prod", "a=3");

        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var list = (await cli.RunAsync("mirror", "list")).Out;
        Assert.Contains("BEHIND", list, StringComparison.Ordinal);
        Assert.Contains("failing", list, StringComparison.Ordinal);
        Assert.Contains("cannot be reached", list, StringComparison.Ordinal);
        Assert.Contains("Check that it runs", list, StringComparison.Ordinal);
        Assert.Contains(
            "\"behind\": true",
            (await cli.RunAsync("mirror", "list", "-o", "json")).Out,
            StringComparison.Ordinal
        );

        redis.Restart();
        await MirrorTests.HoldsAsync(redis.Url, "a=3");
        var well = await MirrorTests.StateAsync(concord, static state => state.Error is null);
        Assert.Null(well.BehindSinceUnixMs);
        Assert.True(well.Revision > away.Revision);
        Assert.Contains("up to date", (await cli.RunAsync("mirror", "list")).Out, StringComparison.Ordinal);
    }

    private sealed class ForgetfulStore() : BareStore(TimeProvider.System)
    {
        public MirrorState? Lost { get; private set; }

        public override ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            var put = (PutOperation)((TransactionOperation)((WriteCommand)command).Operation).Success[0];
            Lost = MirrorRecords.DecodeState(put.Value.Span);
            throw StoreFailures.DiskFull();
        }
    }
}
