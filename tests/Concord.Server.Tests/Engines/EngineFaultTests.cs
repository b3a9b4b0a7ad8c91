using System.Net.Sockets;
using System.Text;
using Concord.Connectors;
using Concord.Engines;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Server.Administration;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Engines;

/// <summary>Tests faults that people, containers and backups cause in a store and in the servers that use it.</summary>
public sealed class EngineFaultTests(SharedZooKeeper zooKeeper) : EngineServers
{
    private static readonly string Log = $"{{concord:{new ServerOptions().InitialClusterToken}}}:log";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [SystemTest]
    [Fact]
    public async Task An_older_copy_gets_everything_back_from_a_server_that_has_joined_since()
    {
        await using var redis = await RealStore.StartAsync("redis", "--appendonly", "yes", "--appendfsync", "always");
        var first = await StartAsync(redis.Url, peer: 1);
        await PutAsync(first, "a", "1");
        ConcordServer second;
        using (redis.Remember())
        {
            second = await StartAsync(redis.Url, peer: 2);
            await Wait.UntilAsync(() => second.Replica.HasJoined, "the second server is a member");
            await first.DisposeAsync();
            await PutAsync(second, "b", "2");
            await redis.KillAsync();
        }

        redis.Restart();

        await PutAsync(second, "c", "3");
        await second.DisposeAsync();
        await using var third = await StartAsync(redis.Url, peer: 3);
        Assert.Equal("1 2 3", await GetAllAsync(third, "a", "b", "c"));
    }

    [SystemTest]
    [Fact]
    public async Task A_log_that_somebody_has_deleted_is_written_again_by_a_server_that_has_it()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var directory = new TemporaryDirectory();
        var options = Options(redis.Url, 1) with { DataDir = directory.Path };
        await using (var server = await ConcordServer.StartAsync(options, cancellation: Cancellation))
        {
            await PutAsync(server, "a", "1");
        }

        await TypeAsync(redis.Url, $"DEL {Log}");
        using var store = new EngineAddress(redis.Url).Open(options.InitialClusterToken, static _ => { });
        Assert.NotNull(await MissingAsync(store));
        await using (var server = await ConcordServer.StartAsync(options, cancellation: Cancellation))
        {
            await PutAsync(server, "b", "2");
            await Wait.UntilAsync(async () => await MissingAsync(store) is null, "the store has everything again");
        }

        await using var other = await StartAsync(redis.Url, peer: 2);
        Assert.Equal("1 2", await GetAllAsync(other, "a", "b"));
    }

    [SystemTest]
    [Fact]
    public async Task A_cluster_can_leave_a_redis_that_refuses_the_check_of_the_log()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await TypeAsync(redis.Url, "ACL SETUSER default -xlen", "+OK");
        await using var server = await StartAsync(redis.Url, peer: 1);

        await MoveAsync(server, "");

        Assert.False(server.Replica.Membership.IsDecidedByStores);
    }

    [SystemTest]
    [Fact]
    public async Task Missing_data_in_the_store_is_reported_with_the_remedy()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using (var server = await StartAsync(redis.Url, peer: 1))
        {
            await PutAsync(server, "a", "1");
        }

        await TypeAsync(redis.Url, $"DEL {Log}");
        await using var empty = await ConcordServer.StartAsync(
            Options(redis.Url, 1) with
            {
                ListenMetricsUrls = [new("http://127.0.0.1:0")],
            },
            cancellation: Cancellation
        );
        await Wait.UntilAsync(() => empty.Replica.StoreProblem is not null, "the server knows what is missing");
        using var http = new HttpClient { BaseAddress = empty.MetricsUrls[0] };
        using var ready = await http.GetAsync("/readyz?verbose", Cancellation);
        var text = await ready.Content.ReadAsStringAsync(Cancellation);
        Assert.Contains("The store lacks the entries 1 to", text, StringComparison.Ordinal);
        Assert.Contains("restore the store from a backup", text, StringComparison.Ordinal);
        Assert.Contains(
            "concord_engine_up{store=\"redis\"} 0",
            await http.GetStringAsync("/metrics", Cancellation),
            StringComparison.Ordinal
        );
    }

    /// <summary>Containers often get another address when they start again.</summary>
    [SystemTest]
    [Fact]
    public async Task A_server_that_comes_back_with_another_address_is_found_there()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var directory = new TemporaryDirectory();
        await using var first = await StartAsync(redis.Url, peer: 1);
        await PutAsync(first, "a", "0");
        await using (
            var second = await ConcordServer.StartAsync(
                Options(redis.Url, 2) with
                {
                    DataDir = directory.Path,
                },
                cancellation: Cancellation
            )
        )
        {
            await Wait.UntilAsync(() => second.Replica.HasJoined, "the second server is a member");
        }

        await PutAsync(first, "a", "1");
        var moved = Options(redis.Url, 3) with { DataDir = directory.Path };
        await using var again = await ConcordServer.StartAsync(moved, cancellation: Cancellation);

        await PutAsync(again, "b", "2");
        Assert.Equal("1", await GetAsync(again, "a"));
        await Wait.UntilAsync(
            () =>
                first.Replica.Members.Count == 2
                && first.Replica.Members.Any(member =>
                    new Uri(member.PeerUrls[0]).Port == moved.ListenPeerUrls[0].Port
                ),
            "the list has the new address"
        );
    }

    /// <summary>Concord answers like an etcd, so this is a mistake that is easily made.</summary>
    [Fact]
    public async Task A_cluster_does_not_move_into_itself()
    {
        await using var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        var own = $"etcd://{server.ClientUrls[0].Authority}";
        await WishAsync(server, own);

        await Wait.UntilAsync(
            () => StateOf(server)?.Error?.Contains("this cluster itself", StringComparison.Ordinal) == true,
            "the mistake is explained"
        );
        Assert.Empty(server.Replica.Membership.Learners);
        await PutAsync(server, "a", "1");
    }

    [SystemTest]
    [Fact]
    public async Task A_server_that_was_forced_to_go_on_alone_does_not_go_back_to_the_store_by_itself()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var directory = new TemporaryDirectory();
        var options = Options(null, 1) with { HasPeerPort = true, DataDir = directory.Path };
        await using (var server = await ConcordServer.StartAsync(options, cancellation: Cancellation))
        {
            await MoveAsync(server, redis.Url);
            await PutAsync(server, "a", "1");
        }

        await using (
            var alone = await ConcordServer.StartAsync(
                options with
                {
                    ForceNewCluster = true,
                },
                cancellation: Cancellation
            )
        )
        {
            await Wait.UntilAsync(
                () => alone.Replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.MoveKey)) is null,
                "nothing leads back to the store"
            );
            await PutAsync(alone, "b", "2");
            Assert.Equal("1", await GetAsync(alone, "a"));
            Assert.False(alone.Replica.Membership.IsDecidedByStores);

            // An operator who requests this move is told what the store contains.
            await WishAsync(alone, redis.Url);
            await Wait.UntilAsync(
                () => StateOf(alone)?.Error?.Contains("forced to continue alone", StringComparison.Ordinal) == true,
                "the store is refused with the reason"
            );
        }
    }

    [SystemTest]
    [Fact]
    public async Task A_restored_backup_leaves_the_store_of_the_original_alone()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var copy = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        var state = new EngineState(redis.Url, MemberId.FirstStore, "c", IsDone: true, null, Owner: "abc");
        await copy.Replica.ProposeAsync(
            new WriteCommand(
                new TransactionOperation(
                    [],
                    [
                        new PutOperation(
                            Encoding.UTF8.GetBytes(EngineRecords.MoveKey),
                            EngineRecords.Encode(new EngineMove(redis.Url))
                        ),
                        new PutOperation(Encoding.UTF8.GetBytes(EngineRecords.StateKey), EngineRecords.Encode(state)),
                    ],
                    []
                )
            ),
            Cancellation
        );

        await Wait.UntilAsync(
            () => copy.Replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.MoveKey)) is null,
            "the wish of the original is gone"
        );
        using var store = new EngineAddress(redis.Url).Open(copy.Options.InitialClusterToken, static _ => { });
        Assert.Null(((StoreAnswer.Found)await store.AskAsync(new StoreRequest.Read(), Cancellation)).Record);
    }

    /// <summary>The command line of a service is often changed later than the cluster.</summary>
    [SystemTest]
    [Fact]
    public async Task A_server_starts_although_its_command_line_names_a_store_that_the_cluster_has_left()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var directory = new TemporaryDirectory();
        var options = Options(redis.Url, 1) with { DataDir = directory.Path };
        await using (var server = await ConcordServer.StartAsync(options, cancellation: Cancellation))
        {
            await PutAsync(server, "a", "1");
            await MoveAsync(server, "");
        }

        await using var again = await ConcordServer.StartAsync(options, cancellation: Cancellation);
        await PutAsync(again, "b", "2");
        Assert.Equal("1", await GetAsync(again, "a"));
        Assert.Null(again.Services.GetRequiredService<EngineKeeper>().Engine);
    }

    [SystemTest]
    [Fact]
    public async Task A_cluster_stays_in_its_store_when_the_password_changes()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using (var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true }))
        {
            await MoveAsync(server, redis.Url);
            await Wait.UntilAsync(() => StateOf(server)!.Risks is not null, "the state has the risks");
        }

        await TypeAsync(redis.Url, "CONFIG SET requirepass secret", "+OK");
        await using var again = await StartAsync(redis.Url.Replace("://", "://:secret@", StringComparison.Ordinal), 1);

        // The keeper removes an error only when it has compared the requested store with the one that the cluster uses.
        await PutAsync(again, "a", "1");
        var marked = EngineRecords.Encode(StateOf(again)! with { Error = "mark" });
        await PutAsync(again, EngineRecords.StateKey, Encoding.UTF8.GetString(marked));
        await Wait.UntilAsync(() => StateOf(again)!.Error != "mark", "the keeper has looked");

        Assert.True(again.Replica.Membership.IsDecidedByStores);
        Assert.Contains("appendonly", StateOf(again)!.Risks, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task A_cluster_does_not_leave_its_store_for_one_that_it_cannot_use()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var server = await StartAsync(redis.Url, peer: 1);
        await using var other = await StartAsync($"{redis.Url}/1", peer: 2);
        (string Url, string Error)[] mistakes =
        [
            ($"redis://127.0.0.1:{ReservedPorts.Next()}", "cannot be reached"),
            ($"{redis.Url}/1", "another cluster"),
        ];
        foreach (var (url, error) in mistakes)
        {
            await WishAsync(server, url);
            await Wait.UntilAsync(
                () => StateOf(server)?.Error?.Contains(error, StringComparison.Ordinal) == true,
                error
            );
            Assert.True(server.Replica.Membership.IsDecidedByStores);
        }
    }

    [SystemTest]
    [Fact]
    public async Task After_a_move_a_new_server_reads_nothing_from_the_time_of_the_old_store()
    {
        await using var redis = await RealStore.StartAsync("redis");
        var next = $"{redis.Url}/1";
        await using (var server = await StartAsync(redis.Url, peer: 1))
        {
            await PutAsync(server, "a", "1");
            await MoveAsync(server, next);
            var engine = server.Services.GetRequiredService<EngineKeeper>().Engine!;
            await Wait.UntilAsync(
                async () =>
                    (await engine.ReadAsync(Cancellation)).Record!.Snapshot.Membership.Voters.Contains(engine.Id),
                "the store has a snapshot of its own time"
            );
        }

        await using var other = await StartAsync(next, peer: 2);
        Assert.Equal("1", await GetAsync(other, "a"));
    }

    [SystemTest]
    [Fact]
    public async Task The_size_limit_of_a_store_holds_only_for_writes_that_it_orders()
    {
        var url = $"{(await zooKeeper.Store).Url}/{Guid.NewGuid():N}";
        var large = new string('x', 1_200_000);
        await using (var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true }))
        {
            await PutAsync(server, "before", large);
            await MoveAsync(server, url);
        }

        await using var other = await StartAsync(url, peer: 1);
        Assert.Equal(large, await GetAsync(other, "before"));
        var error = await Assert.ThrowsAsync<StoreException>(() => PutOnceAsync(other, "there", large));
        Assert.Equal(StoreFailure.RequestTooLarge, error.Failure);

        await MoveAsync(other, "");
        await PutAsync(other, "after", large);
        Assert.Null(other.Services.GetRequiredService<EngineKeeper>().Engine);
    }

    [SystemTest]
    [Fact]
    public async Task The_leader_refuses_a_write_that_is_too_large_from_a_server_that_does_not_know_the_store()
    {
        var url = $"{(await zooKeeper.Store).Url}/{Guid.NewGuid():N}";
        await using var leader = await StartAsync(url, peer: 1);
        await PutAsync(leader, "a", "1");
        await using var late = await StartAsync(url, peer: 2);

        // A server that was away during the move is in this state. It cannot lead, so it passes writes on.
        late.Replica.Use(null);
        await PutAsync(late, "a", "2");

        var large = new string('x', 1_200_000);
        await Wait.UntilAsync(
            async () =>
                (await Assert.ThrowsAsync<StoreException>(() => PutOnceAsync(late, "large", large))).Failure
                == StoreFailure.RequestTooLarge,
            "the write is refused"
        );
        await PutAsync(late, "a", "3");
        Assert.Null(await GetAsync(leader, "large"));
    }

    [SystemTest]
    [Fact]
    public async Task A_store_that_has_no_room_for_the_data_gets_no_vote()
    {
        await using var redis = await RealStore.StartAsync("redis", "--maxmemory", "5mb");
        await using var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        for (var i = 0; i < 8; i++)
        {
            await PutAsync(server, $"large{i}", new string('x', 1_000_000));
        }

        await WishAsync(server, redis.Url);
        await Wait.UntilAsync(
            () => StateOf(server)?.Error?.Contains("maxmemory", StringComparison.Ordinal) == true,
            "the move says why it waits"
        );
        await MoveAsync(server, "");
        await PutAsync(server, "a", "1");
    }

    [SystemTest]
    [Fact]
    public async Task A_redis_that_evicts_is_refused_although_it_hides_its_settings()
    {
        await using var redis = await RealStore.StartAsync(
            "redis",
            "--maxmemory-policy",
            "allkeys-lru",
            "--rename-command",
            "CONFIG",
            "HIDDEN"
        );
        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(redis.Url, peer: 1));
        Assert.Contains("noeviction", error.Message, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task A_cancelled_move_returns_to_the_store_although_its_leader_could_not_note_that_it_has_left()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        await MoveAsync(server, redis.Url);
        await MoveAsync(server, "");
        var (view, key) = (server.Replica.View, Encoding.UTF8.GetBytes(EngineRecords.StateKey));
        Assert.Equal(
            StoreError.None,
            view.Range(new(KeyRange.Single(key)) { Revision = view.Get(key)!.ModRevision - 1 }, out var before)
        );

        Operation[] writes =
        [
            new PutOperation(key, before!.Items[0].Value),
            new PutOperation(
                Encoding.UTF8.GetBytes(EngineRecords.MoveKey),
                EngineRecords.Encode(new EngineMove(redis.Url))
            ),
        ];
        await server.Replica.ProposeAsync(new WriteCommand(new TransactionOperation([], writes, [])), Cancellation);

        await Wait.UntilAsync(() => server.Replica.Membership.IsDecidedByStores, "the cluster is back in the store");
    }

    [SystemTest]
    [Fact]
    public async Task The_command_confirms_that_a_move_is_cancelled_only_after_the_leader_has_ended_it()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var server = await ConcordServer.StartAsync(Options(null, 1) with { HasPeerPort = true });
        var begun = new EngineState(redis.Url, MemberId.FirstStore, "c", IsDone: false, null);
        await PutAsync(server, EngineRecords.StateKey, Encoding.UTF8.GetString(EngineRecords.Encode(begun)));

        var run = await new CliStart
        {
            Endpoint = server.ClientUrls[0].ToString(),
            Time = TimeProvider.System,
        }.RunAsync(["engine", "move", "servers"]);

        Assert.Equal((0, ""), (run.ExitCode, StateOf(server)?.Url));
    }

    private static async Task<string> GetAllAsync(ConcordServer server, params string[] keys) =>
        string.Join(' ', await Task.WhenAll(keys.Select(key => GetAsync(server, key))));

    private static async Task<string?> MissingAsync(EngineStore store)
    {
        var found = (StoreAnswer.Found)await store.AskAsync(new StoreRequest.Read(), Cancellation);
        return await store.FindMissingAsync(found.Record!, Cancellation);
    }

    private static Task WishAsync(ConcordServer server, string url) =>
        PutAsync(server, EngineRecords.MoveKey, Encoding.UTF8.GetString(EngineRecords.Encode(new EngineMove(url))));

    private static async Task MoveAsync(ConcordServer server, string url)
    {
        await WishAsync(server, url);
        await Wait.UntilAsync(
            () => StateOf(server) is { IsDone: true } state && state.Url == url,
            $"the cluster is at '{url}'"
        );
    }

    private static EngineState? StateOf(ConcordServer server) =>
        server.Replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.StateKey)) is { } state
            ? EngineRecords.DecodeState(state.ValueSpan)
            : null;

    /// <summary>Sends a command to a Redis, as a person does in a terminal.</summary>
    private static async Task TypeAsync(string url, string command, string answer = ":1")
    {
        using var client = new TcpClient();
        var address = new Uri(url);
        await client.ConnectAsync(address.Host, address.Port, Cancellation);
        var stream = client.GetStream();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(command + "\r\n"), Cancellation);
        using var reader = new StreamReader(stream);
        Assert.Equal(answer, await reader.ReadLineAsync(Cancellation));
    }
}
