using System.Globalization;
using System.Text;
using Concord.Connectors;
using Concord.Engines;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Server.Administration;
using Concord.Server.Hosting;
using Concord.Store;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Engines;

/// <summary>Whole servers whose changes are ordered by a real Redis, etcd or ZooKeeper.</summary>
[SystemTest]
public sealed class EngineServerTests(SharedZooKeeper zooKeeper) : EngineServers
{
    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task A_server_that_has_lost_its_disk_has_everything_again(string kind)
    {
        var own = kind == "zookeeper" ? null : await RealStore.StartAsync(kind);
        var url = own?.Url ?? $"{(await zooKeeper.Store).Url}/{Guid.NewGuid():N}";
        try
        {
            await using (var first = await StartAsync(url, peer: 1))
            {
                await PutAsync(first, "a", "1");
            }

            // The server had a temporary directory, which was deleted with it.
            await using var second = await StartAsync(url, peer: 1);
            Assert.Equal("1", await GetAsync(second, "a"));
            await PutAsync(second, "b", "2");
            Assert.Equal("2", await GetAsync(second, "b"));
        }
        finally
        {
            await (own?.DisposeAsync() ?? default);
        }
    }

    [Fact]
    public async Task Servers_join_by_themselves_and_one_takes_over_for_another()
    {
        await using var redis = await RealStore.StartAsync("redis");
        var first = await StartAsync(redis.Url, peer: 1);
        await PutAsync(first, "a", "1");
        await using var second = await StartAsync(redis.Url, peer: 2);
        await using var third = await StartAsync(redis.Url, peer: 3);
        await Wait.UntilAsync(() => first.Replica.Members.Count == 3, "three members");
        await Wait.UntilAsync(() => third.Replica.HasJoined, "the third has the log");
        Assert.Equal("1", await GetAsync(third, "a"));
        await PutAsync(third, "b", "2");
        Assert.Equal("2", await GetAsync(second, "b"));
        Assert.All(first.Replica.Members, static member => Assert.False(member.IsLearner));

        await first.DisposeAsync();

        await Wait.UntilAsync(() => second.Replica.Status.Leads || third.Replica.Status.Leads, "another one leads");
        await PutAsync(second, "c", "3");
        Assert.Equal("3", await GetAsync(third, "c"));
    }

    [Fact]
    public async Task Writes_that_the_store_has_lost_are_written_back()
    {
        await using var redis = await RealStore.StartAsync("redis", "--appendonly", "yes", "--appendfsync", "always");
        var server = await StartAsync(redis.Url, peer: 1);
        await PutAsync(server, "a", "1");
        using (redis.Remember())
        {
            await PutAsync(server, "b", "2");
            await redis.KillAsync();
        }

        // This is like a failover to a replica that lacks the last writes.
        redis.Restart();

        await PutAsync(server, "c", "3");
        await server.DisposeAsync();
        await using var other = await StartAsync(redis.Url, peer: 2);
        Assert.Equal("1", await GetAsync(other, "a"));
        Assert.Equal("2", await GetAsync(other, "b"));
        Assert.Equal("3", await GetAsync(other, "c"));
    }

    [Fact]
    public async Task Writes_wait_while_the_store_is_away_and_go_on_after_it()
    {
        await using var redis = await RealStore.StartAsync("redis", "--appendonly", "yes", "--appendfsync", "always");
        await using var server = await StartAsync(redis.Url, peer: 1);
        await PutAsync(server, "a", "1");
        await redis.KillAsync();
        Assert.Equal("1", Text(server.Replica.View, "a"));
        await Assert.ThrowsAsync<StoreException>(() => PutOnceAsync(server, "b", "2"));

        // The failed write cannot say what the store lacks, so the health check must report it.
        using var http = new HttpClient { BaseAddress = server.ClientUrls[0] };
        using var health = await http.GetAsync("/readyz?verbose", TestContext.Current.CancellationToken);
        Assert.Contains(
            "[!]engine: ",
            await health.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );

        redis.Restart();

        await PutAsync(server, "b", "3");
        Assert.Equal("3", await GetAsync(server, "b"));
    }

    [Theory]
    [InlineData("redis", "etcd")]
    [InlineData("zookeeper", "redis")]
    public async Task A_cluster_moves_to_a_store_to_another_one_and_back_while_it_is_used(string first, string second)
    {
        await using var one = first == "zookeeper" ? null : await RealStore.StartAsync(first);
        await using var other = await RealStore.StartAsync(second);
        string[] stores = [one?.Url ?? $"{(await zooKeeper.Store).Url}/{Guid.NewGuid():N}", other.Url, ""];
        await using var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        using var watch = server.Replica.Watches.OpenStream();
        watch.Create(new(KeyRange.Prefix("n"u8.ToArray())));
        var written = 0;
        foreach (var url in stores)
        {
            await PutAsync(
                server,
                EngineRecords.MoveKey,
                Encoding.UTF8.GetString(EngineRecords.Encode(new EngineMove(url)))
            );
            await Wait.UntilAsync(
                async () =>
                {
                    await PutAsync(server, $"n{++written}", $"{written}");
                    return server.Replica.Membership.IsDecidedByStores == url.Length > 0
                        && server.Replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.StateKey)) is { } state
                        && EngineRecords.DecodeState(state.ValueSpan) is { IsDone: true } done
                        && done.Url == url;
                },
                $"the cluster is at '{url}'"
            );
        }

        // A write whose answer was lost is repeated, and then it is seen twice.
        var seen = new List<string>();
        while (seen.LastOrDefault() != $"{written}")
        {
            if (await watch.ReadAsync(TestContext.Current.CancellationToken) is WatchNotice.Events events)
            {
                seen.AddRange(events.Changes.Select(static one => Encoding.UTF8.GetString(one.ValueSpan)));
            }
        }

        Assert.Equal(Enumerable.Range(1, written).Select(static number => $"{number}"), seen.Distinct());
    }

    [Theory]
    [InlineData("1-1-a-1", false)]
    [InlineData("999999999-0-a-1-0", true)]
    public async Task Snapshots_that_an_ended_server_has_left_are_removed_from_the_store(string name, bool mayGrow)
    {
        await using var redis = await RealStore.StartAsync("redis");
        var options = Options(redis.Url, 1) with { SnapshotCount = 10 };
        using var store = new EngineAddress(redis.Url).Open(options.InitialClusterToken, static _ => { });
        await Task.Run(
            () =>
            {
                store.SavePiece(name, 0, new byte[] { 1 });
                store.SavePiece("names", 0, Encoding.ASCII.GetBytes(name));
            },
            TestContext.Current.CancellationToken
        );

        await using (var server = await ConcordServer.StartAsync(options))
        {
            await Wait.UntilAsync(
                async () =>
                {
                    await PutAsync(server, "a", "1");
                    return await Task.Run(
                        () => store.LoadPiece(name, 0) is null,
                        TestContext.Current.CancellationToken
                    );
                },
                "the unfinished copy is gone"
            );
        }

        var names = await Task.Run(() => store.LoadPiece("names", 0), TestContext.Current.CancellationToken);
        Assert.Equal(mayGrow, Encoding.ASCII.GetString(names!).Split('\n').Contains(name));
        await using var other = await StartAsync(redis.Url, peer: 2);
        Assert.Equal("1", await GetAsync(other, "a"));
    }

    /// <summary>Only the others know that it was removed, and they are away. But the store knows it too.</summary>
    [Fact]
    public async Task A_removed_server_does_not_come_back_while_the_others_are_away()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var directory = new TemporaryDirectory();
        var kept = Options(redis.Url, 2) with { DataDir = directory.Path };
        var first = await StartAsync(redis.Url, peer: 1);
        await PutAsync(first, "a", "1");
        MemberId removed;
        await using (var second = await ConcordServer.StartAsync(kept))
        {
            await Wait.UntilAsync(
                () => second.Replica.HasJoined && first.Replica.Members.Count == 2,
                "the second server is a member"
            );
            removed = new(second.Replica.Status.MemberId);
        }

        // The second server may have started a change that is still in progress.
        await RepeatAsync(
            () =>
                MemberDirectory.Of(first.Replica.Membership).Removed.Contains(removed)
                    ? Task.CompletedTask
                    : first.Replica.ChangeMembershipAsync(
                        [new(MemberChangeKind.Remove, removed)],
                        new Dictionary<MemberId, MemberInfo>(),
                        TestContext.Current.CancellationToken
                    ),
            "the second server is removed"
        );
        await first.DisposeAsync();

        var error = await Assert.ThrowsAsync<FoundingException>(() => ConcordServer.StartAsync(kept));
        Assert.Contains("removed", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_with_data_of_its_own_does_not_start_on_an_empty_store()
    {
        using var directory = new TemporaryDirectory();
        await using (var alone = await ConcordServer.StartAsync(Options(null, 1) with { DataDir = directory.Path }))
        {
            await PutAsync(alone, "a", "1");
        }

        await using var redis = await RealStore.StartAsync("redis");
        var error = await Assert.ThrowsAsync<FoundingException>(() =>
            ConcordServer.StartAsync(Options(redis.Url, 1) with { DataDir = directory.Path })
        );
        Assert.Contains("concord engine move", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CONFIG")]
    [InlineData("HIDDEN")]
    public async Task A_redis_without_a_log_is_refused_at_the_start_and_for_a_move(string config)
    {
        await using var redis = await RealStore.StartAsync(
            "redis",
            config == "CONFIG" ? [] : ["--rename-command", "CONFIG", config]
        );
        var options = Options(redis.Url, 1) with { AcceptsVolatileEngine = false, AcceptsEngineFailover = true };

        var error = await Assert.ThrowsAsync<FoundingException>(() => ConcordServer.StartAsync(options));
        Assert.Matches("Set appendonly to yes.*--engine-volatile", error.Message);

        await using var server = await ConcordServer.StartAsync(options with { Engine = null });
        var move = Encoding.UTF8.GetString(EngineRecords.Encode(new EngineMove(redis.Url)));
        await PutAsync(server, EngineRecords.MoveKey, move);
        await Wait.UntilAsync(
            () => Text(server.Replica.View, EngineRecords.StateKey)?.Contains("--engine-volatile") == true,
            "the move is refused"
        );
        Assert.False(server.Replica.Membership.IsDecidedByStores);
    }

    [Fact]
    public async Task A_store_with_replicas_has_to_be_accepted_and_its_risks_are_shown()
    {
        await using var redis = await RealStore.StartAsync("redis", "--appendonly", "yes", "--appendfsync", "always");
        var port = new Uri(redis.Url).Port.ToString(CultureInfo.InvariantCulture);
        await using var replica = await RealStore.StartAsync("redis", "--replicaof", $"127.0.0.1 {port}");
        using (var store = EngineAddress.Parse(redis.Url, out _)!.Open("risks", static _ => { }))
        {
            await Wait.UntilAsync(
                async () =>
                    (await store.RisksAsync(TestContext.Current.CancellationToken)).Any(static risk => risk.IsFailover),
                "the replica is connected"
            );
        }

        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(redis.Url, peer: 1));
        Assert.Contains("--engine-failover", error.Message, StringComparison.Ordinal);

        await using var server = await ConcordServer.StartAsync(
            Options(redis.Url, 1) with
            {
                AcceptsEngineFailover = true,
            }
        );
        using var http = new HttpClient { BaseAddress = server.ClientUrls[0] };
        var cancellation = TestContext.Current.CancellationToken;
        Assert.Contains("has replicas", await http.GetStringAsync("/readyz?verbose", cancellation));
        Assert.Contains(
            "concord_engine_risks{store=\"redis\"} 1",
            await http.GetStringAsync("/metrics", cancellation),
            StringComparison.Ordinal
        );
        await Wait.UntilAsync(
            () =>
                server.Replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.StateKey)) is { } state
                && EngineRecords.DecodeState(state.ValueSpan)?.Risks?.Contains("has replicas") == true,
            "the state has the risk"
        );
    }
}
