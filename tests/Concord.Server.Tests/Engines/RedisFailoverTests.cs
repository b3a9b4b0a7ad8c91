using Concord.Engines;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Server.Hosting;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Engines;

/// <summary>A server keeps writing while its Redis fails over or is resharded.</summary>
[SystemTest]
public sealed class RedisFailoverTests : EngineServers
{
    private volatile int _written;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_engine_follows_the_sentinels(bool isPlanned)
    {
        await using var redis = new RedisFleet();
        await redis.StartSentinelsAsync();

        await WhileWritingAsync($"redis+sentinel://engine:pw@{redis.Hosts(2, 3, 4)}/main", async () =>
        {
            await redis.KillAsync(2);
            if (!isPlanned)
            {
                await redis.KillMasterAsync();
                return;
            }

            // As in a partition, no Sentinel can demote the old master, so it keeps accepting writes.
            await redis.AskAsync(0, "ACL SETUSER default -slaveof -replicaof");
            await redis.AskAsync(3, "SENTINEL FAILOVER main");

            // The other Sentinel names the old master for up to two seconds, and is asked if the first one is slow.
            await redis.UntilAsync(4, "INFO sentinel", $"address={redis.Hosts(1)},");

            // The connection for snapshots may move first. Only the record shows that the log has moved.
            var version = $"HGET {{concord:{Options(null, 1).InitialClusterToken}}}:record version";
            var promoted = (await redis.AskAsync(1, version)).Text;
            await Wait.UntilAsync(
                async () => (await redis.AskAsync(1, version)).Text != promoted,
                "the engine writes to the new master"
            );
        });
    }

    [Fact]
    public async Task A_snapshot_that_went_to_the_old_master_does_not_count_as_stored()
    {
        await using var redis = new RedisFleet();
        await redis.StartSentinelsAsync();
        using var store = new EngineAddress($"redis+sentinel://{redis.Hosts(2)}/main").Open("c", static _ => { });
        store.SavePiece("before", 0, "x"u8.ToArray());
        await redis.AskAsync(0, "ACL SETUSER default -slaveof -replicaof");
        await redis.AskAsync(2, "SENTINEL FAILOVER main");
        await redis.UntilAsync(2, "INFO sentinel", $"address={redis.Hosts(1)},");
        Assert.IsType<StoreAnswer.Found>(await store.AskAsync(new StoreRequest.Read(), Cancellation));

        // Without its Sentinel, the connection for snapshots stays with the old master.
        await redis.KillAsync(2);
        store.SavePiece("after", 0, new[] { SnapshotPiece.End });

        Assert.Equal("1", (await redis.AskAsync(0, "HLEN {concord:c}:snapshot:after")).Text);
        Assert.IsType<StoreAnswer.Incomplete>(await store.AskAsync(Adoption("after"), Cancellation));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_snapshot_is_adopted_only_with_all_its_pieces(int lost)
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var store = new EngineAddress(redis.Url).Open("c", static _ => { });
        byte[][] pieces =
        [
            [SnapshotPiece.Body],
            [SnapshotPiece.Body],
            [SnapshotPiece.End],
        ];
        foreach (var number in Enumerable.Range(0, pieces.Length).Where(number => number != lost))
        {
            store.SavePiece("s", number, pieces[number]);
        }

        Assert.IsType<StoreAnswer.Incomplete>(await store.AskAsync(Adoption("s"), Cancellation));

        // Version 0 still fits, so the first write has changed nothing.
        store.SavePiece("s", lost, pieces[lost]);
        Assert.IsType<StoreAnswer.Done>(await store.AskAsync(Adoption("s"), Cancellation));
    }

    [Fact]
    public async Task The_engine_follows_a_cluster_after_the_only_node_of_its_address_has_died()
    {
        await using var redis = new RedisFleet();
        await redis.StartClusterAsync();
        var key = $"{{concord:{Options(null, 1).InitialClusterToken}}}";

        await WhileWritingAsync(
            $"redis://engine:pw@{redis.Hosts(0)}",
            async () =>
            {
                await redis.KillMasterAsync();
                await MoreWritesAsync();
                await redis.ReshardAsync(key, 1, 2, left => left == 0 ? MoreWritesAsync() : Task.CompletedTask);
            },
            urlAfter: $"redis://engine:pw@{redis.Hosts(0, 3)}"
        );
    }

    [Fact]
    public async Task An_outdated_leader_is_fenced_in_each_phase_of_a_resharding()
    {
        await using var redis = new RedisFleet();
        await redis.StartClusterAsync();
        using var store = new EngineAddress($"redis://{redis.Hosts(3)}").Open("c", static _ => { });
        Assert.Contains(await store.RisksAsync(Cancellation), static risk => risk.IsFailover);
        var outdated = Assert.IsType<StoreAnswer.Done>(await WriteAsync(0)).Version;
        var version = outdated;
        await redis.AskAsync(0, "XADD {concord:c}:log 1-0 b block");

        await redis.ReshardAsync("{concord:c}", 0, 2, left => left == 0 ? FencesAsync() : WaitsAsync());
        await FencesAsync();

        async Task WaitsAsync() =>
            Assert.True((await Assert.ThrowsAsync<VoterStoreException>(() => WriteAsync(version))).IsAway);

        async Task FencesAsync()
        {
            version = Assert.IsType<StoreAnswer.Done>(await WriteAsync(version)).Version;
            Assert.IsType<StoreAnswer.Outdated>(await WriteAsync(outdated));
            Assert.IsType<StoreAnswer.Outdated>(await WriteAsync(0));
        }

        Task<StoreAnswer> WriteAsync(long expected) =>
            store.AskAsync(
                new StoreRequest.Write(expected, StoreRecord.New(7, new(MemberId.FirstStore)), null),
                Cancellation
            );
    }

    private static StoreRequest.Write Adoption(string snapshot) =>
        new(0, StoreRecord.New(7, new(MemberId.FirstStore)) with { SnapshotName = snapshot }, null)
        {
            AdoptsSnapshot = true,
        };

    /// <summary>Afterwards, a server without data must find each acknowledged write in Redis.</summary>
    private async Task WhileWritingAsync(string url, Func<Task> faults, string? urlAfter = null)
    {
        await using (var server = await StartOnAsync(url))
        {
            var work = DisturbAsync();
            while (!work.IsCompleted)
            {
                await PutAsync(server, $"k{_written}", "v");
                _written++;
            }

            await work;
        }

        await using var next = await StartOnAsync(urlAfter ?? url);
        Assert.Equal("v", await GetAsync(next, "k0"));
        Assert.DoesNotContain(Enumerable.Range(0, _written), number => Text(next.Replica.View, $"k{number}") is null);

        async Task DisturbAsync()
        {
            await MoreWritesAsync();
            await faults();
            await MoreWritesAsync();
        }
    }

    private Task MoreWritesAsync()
    {
        var before = _written;
        return Wait.UntilAsync(() => _written > before + 20, "writes succeed");
    }

    private Task<ConcordServer> StartOnAsync(string url) =>
        ConcordServer.StartAsync(Options(url, 1) with { AcceptsEngineFailover = true }, cancellation: Cancellation);
}
