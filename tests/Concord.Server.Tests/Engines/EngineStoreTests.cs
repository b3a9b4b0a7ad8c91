using System.Net;
using System.Net.Sockets;
using Concord.Connectors;
using Concord.Engines;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Tests.Mirrors;
using Concord.ZooKeeper;

namespace Concord.Tests.Engines;

/// <summary>What every kind of store must do, against real servers.</summary>
[SystemTest]
public sealed class EngineStoreTests(SharedZooKeeper zooKeeper)
{
    private static readonly MemberId Store = new(MemberId.FirstStore);

    [Theory]
    [InlineData("redis", "{concord:c}:record {concord:c}:log {concord:c}:snapshot:s")]
    [InlineData("etcd", "concord concord/engine concord/engine/c/ concord/engine/c/snapshot")]
    [InlineData("zookeeper", "concord concord/c concord/c/record concord/c/log concord/c/snapshots/s")]
    public async Task A_mirror_never_replaces_the_data_of_an_engine(string kind, string keys)
    {
        await using var real = await OpenAsync(kind);
        using var engine = Open(real.Url);
        await AskAsync(engine, new StoreRequest.Write(0, StoreRecord.New(7, Store), null));
        await Task.Run(() => engine.SavePiece("s", 0, new byte[] { 1 }), TestContext.Current.CancellationToken);
        var settings = new MirroredSettings(
            1,
            "shop",
            new Dictionary<string, string> { ["record"] = "on", ["log"] = "off" }
        );

        foreach (var key in keys.Split(' '))
        {
            await using var mirror = MirrorStores.Open(real.Url, key);
            var refusal = await Assert.ThrowsAsync<MirrorException>(() => mirror.ReplaceAsync(settings));
            Assert.Contains("as its engine", refusal.Message, StringComparison.Ordinal);
        }

        await using var beside = MirrorStores.Open(real.Url, "concord/shop");
        Assert.True(await beside.ReplaceAsync(settings));
        Assert.True(await beside.ReplaceAsync(settings with { Revision = 2 }));
        Assert.NotNull(Assert.IsType<StoreAnswer.Found>(await AskAsync(engine, new StoreRequest.Read())).Record);
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Only_one_of_two_servers_changes_a_record(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var one = Open(real.Url);
        using var other = Open(real.Url);
        var empty = Assert.IsType<StoreAnswer.Found>(await AskAsync(one, new StoreRequest.Read()));
        Assert.Null(empty.Record);
        var record = StoreRecord.New(7, Store);

        var created = Assert.IsType<StoreAnswer.Done>(await AskAsync(one, new StoreRequest.Write(0, record, null)));
        Assert.IsType<StoreAnswer.Outdated>(await AskAsync(other, new StoreRequest.Write(0, record, null)));

        var voted = record with { Term = new(3), Vote = new(5) };
        var written = Assert.IsType<StoreAnswer.Done>(
            await AskAsync(other, new StoreRequest.Write(created.Version, voted, null))
        );
        Assert.IsType<StoreAnswer.Outdated>(
            await AskAsync(one, new StoreRequest.Write(created.Version, record with { Term = new(2) }, null))
        );
        Assert.IsType<StoreAnswer.Outdated>(await AskAsync(one, new StoreRequest.Confirm(created.Version, true)));
        Assert.IsType<StoreAnswer.Done>(await AskAsync(one, new StoreRequest.Confirm(written.Version, false)));

        var found = Assert.IsType<StoreAnswer.Found>(await AskAsync(one, new StoreRequest.Read()));
        Assert.Equal(written.Version, found.Version);
        Assert.Equal((new Term(3), new MemberId(5)), (found.Record!.Term, found.Record.Vote));
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task A_sign_of_life_is_seen_by_others_and_changes_no_version(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var leader = Open(real.Url);
        using var other = Open(real.Url);
        var record = StoreRecord.New(7, Store);
        var created = Assert.IsType<StoreAnswer.Done>(await AskAsync(leader, new StoreRequest.Write(0, record, null)));
        var before = Assert.IsType<StoreAnswer.Found>(await AskAsync(other, new StoreRequest.Read()));

        await AskAsync(leader, new StoreRequest.Confirm(created.Version, IsHeartbeat: true));

        var after = Assert.IsType<StoreAnswer.Found>(await AskAsync(other, new StoreRequest.Read()));
        Assert.Equal(before.Version, after.Version);
        Assert.NotEqual(before.Life, after.Life);
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Blocks_come_back_in_order_until_a_snapshot_replaces_them(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var store = Open(real.Url);
        using var former = Open(real.Url);
        var record = StoreRecord.New(7, Store);
        var version = Assert
            .IsType<StoreAnswer.Done>(await AskAsync(former, new StoreRequest.Write(0, record, null)))
            .Version;
        for (var index = 1; index <= 200; index++)
        {
            LogEntry[] entries = [new(new(index), new(1), EntryKind.Command, new byte[] { (byte)index, 0, 255 })];
            var block = new RaftMessage.AppendEntries(
                new(5),
                Store,
                new(1),
                new(index - 1),
                new(index == 1 ? 0 : 1),
                entries,
                LogIndex.Zero
            );
            var next = record.With(entries);

            // A server that takes over looks for old blocks, and must leave those that are needed.
            var leader = index <= 120 ? former : store;
            version = Assert
                .IsType<StoreAnswer.Done>(
                    await AskAsync(leader, new StoreRequest.Write(version, next, new(record.NextBlock, block)))
                )
                .Version;
            record = next;
        }

        var read = new List<LogEntry>();
        for (var first = 100L; first < record.NextBlock; )
        {
            var some = Assert.IsType<StoreAnswer.Blocks>(
                await AskAsync(store, new StoreRequest.ReadBlocks(first, record.NextBlock))
            );
            Assert.NotEmpty(some.Messages);
            first += some.Messages.Count;
            read.AddRange(some.Messages.SelectMany(static message => message.Entries.ToArray()));
        }

        Assert.Equal(Enumerable.Range(101, 100), read.Select(static entry => (int)entry.Index.Value));
        Assert.Equal([101, 0, 255], read[0].Data.ToArray());

        var shorter = record.With(new SnapshotMetadata(new(150), new(1), Membership.Of(Store)), "s");
        Assert.IsType<StoreAnswer.Done>(await AskAsync(store, new StoreRequest.Write(version, shorter, null)));
        var rest = Assert.IsType<StoreAnswer.Blocks>(
            await AskAsync(store, new StoreRequest.ReadBlocks(0, shorter.FirstBlock))
        );
        Assert.Empty(rest.Messages);
        rest = Assert.IsType<StoreAnswer.Blocks>(
            await AskAsync(store, new StoreRequest.ReadBlocks(shorter.BlockOf(new(151)), shorter.NextBlock))
        );
        Assert.Contains(rest.Messages, static message => message.Entries.Span[0].Index == new LogIndex(151));
    }

    /// <summary>The servers lead in turns, and each knows only which blocks it has removed itself.</summary>
    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Old_blocks_go_although_another_server_has_removed_some(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var one = Open(real.Url);
        using var other = Open(real.Url);
        var record = StoreRecord.New(7, Store);
        var done = Assert.IsType<StoreAnswer.Done>(await AskAsync(one, new StoreRequest.Write(0, record, null)));
        foreach (var store in (EngineStore[])[one, other, one])
        {
            for (var i = 0; i < 3; i++)
            {
                var write = NextBlock(done.Version, record);
                record = write.Record with { FirstBlock = record.NextBlock };
                done = Assert.IsType<StoreAnswer.Done>(await AskAsync(store, write with { Record = record }));
            }
        }

        for (var number = 0; number < record.NextBlock; number++)
        {
            var found = await AskAsync(one, new StoreRequest.ReadBlocks(number, number + 1));
            Assert.Equal(number < record.FirstBlock ? 0 : 1, Assert.IsType<StoreAnswer.Blocks>(found).Messages.Count);
        }
    }

    /// <summary>A few long names stand for millions of blocks.</summary>
    [Fact]
    public async Task A_new_leader_writes_to_a_log_whose_names_do_not_fit_into_an_answer_of_zookeeper()
    {
        await using var real = await RealStore.StartAsync("zookeeper", "-Xmx256m");
        var (version, record) = await WriteBlocksAsync(real.Url, 3);
        for (var number = 100; number < 120; number++)
        {
            await ChangeLogAsync(real.Url, log => new CreateNode(
                $"{log}/{new string('0', 900_000)}{number}",
                null,
                AccessRule.Open
            ));
        }

        using var store = Open(real.Url);
        var shorter = record with { FirstBlock = 2, NextBlock = 23 };
        Assert.IsType<StoreAnswer.Done>(await AskAsync(store, new StoreRequest.Write(version, shorter, null)));

        Assert.Equal([2], await BlocksAsync(store, 3));
    }

    [Fact]
    public async Task Old_blocks_go_although_the_log_in_zookeeper_has_gaps()
    {
        await using var real = await OpenAsync("zookeeper");
        var (version, record) = await WriteBlocksAsync(real.Url, 6);
        await ChangeLogAsync(real.Url, static log => new DeleteNode($"{log}/2", NodeChange.AnyVersion));

        using var store = Open(real.Url);
        await AskAsync(store, new StoreRequest.Write(version, record with { FirstBlock = 4 }, null));

        Assert.Equal([4, 5], await BlocksAsync(store, 6));
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Pieces_of_a_snapshot_are_saved_replaced_and_removed(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var store = Open(real.Url);
        await AskAsync(store, new StoreRequest.Write(0, StoreRecord.New(7, Store), null));
        var large = new byte[store.BlockBytesMax];
        Random.Shared.NextBytes(large);

        await Task.Run(
            () =>
            {
                Assert.Null(store.LoadPiece("a", 0));
                store.SavePiece("a", 0, new byte[] { 1 });
                store.SavePiece("a", 0, large);
                store.SavePiece("a", 1, new byte[] { 2 });
                store.SavePiece("b", 0, new byte[] { 3 });
                Assert.Equal(large, store.LoadPiece("a", 0));
                Assert.Equal([2], store.LoadPiece("a", 1));

                store.Remove("a");
                Assert.Null(store.LoadPiece("a", 0));
                Assert.Null(store.LoadPiece("a", 1));
                Assert.Equal([3], store.LoadPiece("b", 0));
            },
            TestContext.Current.CancellationToken
        );
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    public async Task A_store_that_was_away_is_used_again(string kind)
    {
        await using var real = await RealStore.StartAsync(kind);
        var problems = new List<string?>();
        using var store = new EngineAddress(real.Url).Open("c", problem => problems.Add(problem?.Message));
        await AskAsync(store, new StoreRequest.Read());
        await real.KillAsync();

        await Assert.ThrowsAsync<VoterStoreException>(() => AskAsync(store, new StoreRequest.Read()));
        real.Restart();
        await Client.Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return await AskAsync(store, new StoreRequest.Read()) is StoreAnswer.Found;
                }
                catch (VoterStoreException)
                {
                    return false;
                }
            },
            "the store answers again"
        );

        Assert.NotNull(problems[0]);
        Assert.Null(problems[^1]);
    }

    /// <summary>Such a member looks healthy until somebody waits for its answer.</summary>
    [Theory]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task A_member_that_accepts_connections_and_never_answers_is_left(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var store = Open(real.Url.Replace("://", $"://{silent.LocalEndpoint},", StringComparison.Ordinal));
        await Client.Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return await AskAsync(store, new StoreRequest.Read()) is StoreAnswer.Found;
                }
                catch (VoterStoreException)
                {
                    return false;
                }
            },
            "another member answers"
        );
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Blocks_and_snapshots_that_should_be_there_are_missed(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var store = Open(real.Url);
        var (_, record) = await WriteBlocksAsync(real.Url, 3);

        Assert.Null(await store.FindMissingAsync(record, default));
        Assert.Equal(
            "2 of 5 blocks of the log",
            await store.FindMissingAsync(record with { NextBlock = record.NextBlock + 2 }, default)
        );
        Assert.Equal("the snapshot", await store.FindMissingAsync(record with { SnapshotName = "s" }, default));
        Assert.Equal("a part of the snapshot", await MissingAfterAsync(0, SnapshotPiece.Body));
        Assert.Equal("a part of the snapshot", await MissingAfterAsync(2, SnapshotPiece.End));
        Assert.Null(await MissingAfterAsync(1, SnapshotPiece.Body));

        async Task<string?> MissingAfterAsync(int number, byte piece)
        {
            await Task.Run(() => store.SavePiece("s", number, new[] { piece }), TestContext.Current.CancellationToken);
            return await store.FindMissingAsync(record with { SnapshotName = "s" }, default);
        }
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Blocks_that_are_newer_than_the_record_do_not_hide_missing_ones(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var store = Open(real.Url);
        var (_, record) = await WriteBlocksAsync(real.Url, 3, first: 2);

        Assert.Equal("2 of 3 blocks of the log", await store.FindMissingAsync(record with { NextBlock = 3 }, default));
        Assert.Null(await store.FindMissingAsync(record with { FirstBlock = 2, NextBlock = 3 }, default));
    }

    /// <summary>In ZooKeeper, the version after four billion writes is -1, which matches every version.</summary>
    [Fact]
    public async Task A_write_with_the_last_version_of_zookeeper_does_not_replace_the_next_record()
    {
        await using var real = await OpenAsync("zookeeper");
        using var store = Open(real.Url);
        var (_, record) = await WriteBlocksAsync(real.Url, 0);

        Assert.IsType<StoreAnswer.Outdated>(await AskAsync(store, new StoreRequest.Write(1L << 32, record, null)));
    }

    [Fact]
    public async Task Old_blocks_in_a_long_log_of_zookeeper_do_not_hide_missing_ones()
    {
        const int Blocks = 5100;
        await using var real = await OpenAsync("zookeeper");
        using var store = Open(real.Url);
        var (_, record) = await WriteBlocksAsync(real.Url, 0);
        await ChangeNodesAsync(real.Url, static root =>
            Enumerable.Range(0, Blocks).Select(number => new CreateNode($"{root}/log/{number}", null, AccessRule.Open))
        );
        record = record with { FirstBlock = Blocks - 10, NextBlock = Blocks };
        Assert.Null(await store.FindMissingAsync(record, default));
        Assert.Null(await store.FindMissingAsync(record with { FirstBlock = 0 }, default));

        await ChangeLogAsync(real.Url, static log => new DeleteNode($"{log}/{Blocks - 5}", NodeChange.AnyVersion));

        Assert.Equal("1 of 10 blocks of the log", await store.FindMissingAsync(record, default));
    }

    [Theory]
    [InlineData("log")]
    [InlineData("life")]
    [InlineData("snapshots")]
    public async Task A_folder_that_somebody_has_deleted_in_zookeeper_is_made_again(string folder)
    {
        await using var real = await OpenAsync("zookeeper");
        using var store = Open(real.Url);
        var (version, record) = await WriteBlocksAsync(real.Url, 0);

        await ChangeNodesAsync(real.Url, root => [new DeleteNode($"{root}/{folder}", NodeChange.AnyVersion)]);

        Assert.IsType<StoreAnswer.Done>(await AskAsync(store, new StoreRequest.Confirm(version, IsHeartbeat: true)));
        Assert.IsType<StoreAnswer.Done>(await AskAsync(store, NextBlock(version, record)));
        await Task.Run(
            () => store.SavePiece("s", 0, new[] { SnapshotPiece.End }),
            TestContext.Current.CancellationToken
        );
        Assert.Null(await store.FindMissingAsync(record with { NextBlock = 1, SnapshotName = "s" }, default));
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Old_blocks_are_still_removed_after_the_store_has_returned_to_an_earlier_state(string kind)
    {
        await using var real = await OpenAsync(kind);
        using var store = Open(real.Url);
        var (version, record) = await WriteBlocksAsync(real.Url, 0);
        await WriteAsync(store, new(version, record with { FirstBlock = 1000, NextBlock = 1000 }, null));
        using var backup = Open(real.Url);
        await WriteAsync(backup, NextBlock(version, StoreRecord.New(7, Store)));
        await WriteAsync(backup, NextBlock(version, record));

        await WriteAsync(store, new(version, record with { FirstBlock = 1 }, null));

        Assert.Equal([1], await BlocksAsync(store, 2));

        async Task WriteAsync(EngineStore writer, StoreRequest.Write write) =>
            (version, record) = (Assert.IsType<StoreAnswer.Done>(await AskAsync(writer, write)).Version, write.Record);
    }

    [Fact]
    public async Task Redis_keeps_the_snapshot_that_its_record_names()
    {
        await using var real = await RealStore.StartAsync("redis");
        using var store = Open(real.Url);
        var record = StoreRecord.New(7, Store) with { SnapshotName = "9-2-ab-10" };
        Assert.IsType<StoreAnswer.Done>(await AskAsync(store, new StoreRequest.Write(0, record, null)));

        Assert.Equal(1, await PiecesAfterRemovalAsync("9-2-ab-10"));
        Assert.Equal(0, await PiecesAfterRemovalAsync("9-2-ab-1"));

        Task<int> PiecesAfterRemovalAsync(string name) =>
            Task.Run(() =>
            {
                store.SavePiece(name, 0, new byte[] { 1 });
                store.Remove(name);
                return store.CountPieces(name);
            });
    }

    [Fact]
    public async Task Unsafe_settings_of_redis_are_reported()
    {
        await using var real = await RealStore.StartAsync("redis");
        using var store = Open(real.Url);
        Assert.Contains("Set appendonly to yes", Assert.Single(await store.RisksAsync(default)).Text);
        await using var flushing = await RealStore.StartAsync("redis", "--appendonly", "yes");
        using var second = Open(flushing.Url);
        Assert.Contains("Set appendfsync to always", Assert.Single(await second.RisksAsync(default)).Text);
        await using var safe = await RealStore.StartAsync("redis", "--appendonly", "yes", "--appendfsync", "always");
        using var third = Open(safe.Url);
        Assert.Empty(await third.RisksAsync(default));
    }

    private static Task<StoreAnswer> AskAsync(EngineStore store, StoreRequest request) =>
        store.AskAsync(request, TestContext.Current.CancellationToken);

    private static async Task<(long Version, StoreRecord Record)> WriteBlocksAsync(string url, int count, int first = 0)
    {
        using var store = Open(url);
        var write = new StoreRequest.Write(0, StoreRecord.New(7, Store) with { NextBlock = first }, null);
        var done = Assert.IsType<StoreAnswer.Done>(await AskAsync(store, write));
        for (var i = 0; i < count; i++)
        {
            write = NextBlock(done.Version, write.Record);
            done = Assert.IsType<StoreAnswer.Done>(await AskAsync(store, write));
        }

        return (done.Version, write.Record);
    }

    private static StoreRequest.Write NextBlock(long version, StoreRecord record)
    {
        LogEntry[] entries = [new(record.Last.Next, new(1), EntryKind.Empty, default)];
        var block = new RaftMessage.AppendEntries(
            new(5),
            Store,
            new(1),
            record.Last,
            record.LastTerm,
            entries,
            LogIndex.Zero
        );
        return new(version, record.With(entries), new(record.NextBlock, block));
    }

    /// <summary>The numbers of the blocks before <paramref name="end"/> that the store has.</summary>
    private static async Task<List<int>> BlocksAsync(EngineStore store, int end)
    {
        var numbers = new List<int>();
        for (var number = 0; number < end; number++)
        {
            var found = await AskAsync(store, new StoreRequest.ReadBlocks(number, number + 1));
            numbers.AddRange(Assert.IsType<StoreAnswer.Blocks>(found).Messages.Select(_ => number));
        }

        return numbers;
    }

    /// <param name="change">Gets the path of the log in ZooKeeper.</param>
    private static Task ChangeLogAsync(string url, Func<string, NodeChange> change) =>
        ChangeNodesAsync(url, root => [change($"{root}/log")]);

    /// <param name="changes">Gets the path of the cluster in ZooKeeper.</param>
    private static async Task ChangeNodesAsync(string url, Func<string, IEnumerable<NodeChange>> changes)
    {
        var (place, cancellation) = (new Uri(url), TestContext.Current.CancellationToken);
        await using var client = await ZooKeeperClient.OpenAsync(
            await StoreSocket.ConnectAsync(place.Host, place.Port, cancellation),
            TimeSpan.FromSeconds(20),
            null,
            cancellation
        );
        foreach (var some in changes($"{place.AbsolutePath.TrimEnd('/')}/concord/c").Chunk(250))
        {
            Assert.Null(await client.CommitAsync(some, cancellation));
        }
    }

    private static EngineStore Open(string url) => new EngineAddress(url).Open("c", static _ => { });

    /// <summary>A real server for one test. The ZooKeeper is shared, and the test has its own path there.</summary>
    private async Task<Place> OpenAsync(string kind)
    {
        if (kind != "zookeeper")
        {
            var own = await RealStore.StartAsync(kind);
            return new(own.Url, own);
        }

        return new($"{(await zooKeeper.Store).Url}/{Guid.NewGuid():N}", null);
    }

    private sealed record Place(string Url, RealStore? Own) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Own?.DisposeAsync() ?? default;
    }
}
