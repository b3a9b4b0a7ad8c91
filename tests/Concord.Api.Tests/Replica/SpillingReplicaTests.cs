using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Replica;
using Concord.Replica.Spilling;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Tls;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Replica;

/// <summary>Tests replicas with real threads whose history and log leave the memory.</summary>
public sealed class SpillingReplicaTests : IDisposable
{
    private readonly SharedDisk _disk = new(new SimulatedDisk(1));
    private readonly RecordedLog _log = new();

    [Theory]
    [InlineData(100, 19, false, false)]
    [InlineData(100, 20, true, true)]
    [InlineData(1000, 499, false, false)]
    [InlineData(1000, 900, true, false)]
    [InlineData(1000, 500, false, true)]
    public void A_large_heap_is_collected_only_after_half_of_it_was_spilled(
        long heapMebibytes,
        long garbageMebibytes,
        bool isSpilling,
        bool collects
    ) =>
        Assert.Equal(
            collects,
            HistorySpiller.IsWorthCollecting(heapMebibytes << 20, garbageMebibytes << 20, isSpilling)
        );

    [Fact]
    public async Task An_unreadable_file_stops_the_member_and_a_restart_has_the_whole_history()
    {
        await using (var replica = await StartSpilledAsync())
        {
            _disk.Change(static disk => disk.Faults.UnreadableFile = SpillFile.Name);

            Assert.Equal(StoreFailure.Stopped, Assert.Throws<StoreException>(() => AssertHistory(replica)).Failure);
            Assert.IsType<DiskException>(await replica.Failure.WaitAsync(ReplicaGroup.Patience));
        }

        _disk.Change(static disk => disk.Faults.UnreadableFile = null);
        await using var restarted = await StartAsync();
        await ReplicaGroup.UntilAsync(() => restarted.SpilledBytes > 0);
        AssertHistory(restarted);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(true, "l")]
    [InlineData(false, "l", RangeRequest.Types.SortOrder.Descend)]
    public async Task A_client_that_meets_the_unreadable_file_is_told_to_try_again(
        bool isTransaction,
        string end,
        RangeRequest.Types.SortOrder order = default
    )
    {
        await using var replica = await StartSpilledAsync();
        var kv = new KvService(new(TestAdmission.Create(), replica, new(new())));
        var range = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8("k"),
            RangeEnd = ByteString.CopyFromUtf8(end),
            Revision = 2,
            SortTarget = order == default ? default : RangeRequest.Types.SortTarget.Mod,
            SortOrder = order,
        };
        var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        _disk.Change(static disk => disk.Faults.UnreadableFile = SpillFile.Name);

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            isTransaction
                ? kv.TxnAsync(transaction, null, default).AsTask()
                : kv.RangeAsync(range, null, default).AsTask()
        );

        Assert.Equal(StatusCode.Unavailable, error.StatusCode);
    }

    [Fact]
    public async Task The_log_says_why_history_stays_in_the_memory_on_a_small_disk()
    {
        _disk.Change(static disk => disk.CapacityBytes = 500 << 20);
        await using var replica = await StartAsync();

        await PutAsync(replica, 100);
        await ReplicaGroup.UntilAsync(() =>
            _log.Lines.Any(static line => line.Contains("because the disk has less", StringComparison.Ordinal))
        );

        Assert.Equal(0, replica.SpilledBytes);
    }

    [Fact]
    public async Task History_returns_to_the_memory_before_the_disk_is_full()
    {
        await using var replica = await StartSpilledAsync();

        _disk.Change(static disk => disk.CapacityBytes = 500 << 20);
        await ReplicaGroup.UntilAsync(() => replica.SpillFileBytes == 0);
        _disk.Change(static disk => disk.Faults.UnreadableFile = SpillFile.Name);

        AssertHistory(replica);
        Assert.Single(_log.Lines, static line => line.Contains("return to the memory", StringComparison.Ordinal));
    }

    [Fact]
    public async Task History_stays_in_the_memory_if_the_file_cannot_be_made()
    {
        await using var replica = await StartAsync();
        _disk.Creating = static path => throw new DiskException($"Could not create '{path}'.");

        await PutAsync(replica, 100);
        await ReplicaGroup.UntilAsync(() =>
            _log.Lines.Any(static line => line.Contains(SpillFile.Name, StringComparison.Ordinal))
        );

        Assert.Equal(0, replica.SpilledBytes);
        AssertHistory(replica);
    }

    [SystemTest]
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_late_member_gets_entries_from_the_disk_or_a_snapshot_if_they_are_unreadable(
        bool isReadable,
        bool losesLeader
    )
    {
        await using var group = await ReplicaGroup.StartAsync(3, catchUpEntries: 5, snapshotLogBytes: 1 << 20);
        var late = (await group.LeaderAsync() + 1) % 3;
        await group.StopAsync(late);
        var reads = 0;
        foreach (var other in new[] { (late + 1) % 3, (late + 2) % 3 })
        {
            group.DiskOf(other).Reading = path =>
            {
                if (
                    path.EndsWith(".log", StringComparison.Ordinal)
                    && Interlocked.Increment(ref reads) > 0
                    && !isReadable
                )
                {
                    throw new DiskException("Input/output error.");
                }
            };
        }

        // A lease ends only after many ticks, so the members have unloaded the entries by then.
        var running = group.Running.First();
        await FillAsync(running, 100);
        await ProposeAsync(running, new LeaseGrantCommand(new(1), 1));
        await ReplicaGroup.UntilAsync(() => !running.View.HasLeases);
        if (losesLeader)
        {
            // The other member cannot commit anything without the late one, and must be elected again.
            await group.StopAsync(await group.LeaderAsync());
            await ReplicaGroup.UntilAsync(() => group.Running.Single().Status.LeaderId == 0);
        }

        await group.StartAsync(late);
        await group.AssertEqualAsync();

        Assert.NotEqual(0, reads);
        Assert.Equal(isReadable, group.DiskOf(late).List("snapshots").Count == 0);
    }

    [Fact]
    public async Task The_history_of_a_replaced_state_is_given_up_although_a_reader_has_its_view()
    {
        await using var group = await ReplicaGroup.StartAsync(
            3,
            snapshotEntries: 150,
            catchUpEntries: 0,
            snapshotLogBytes: 1 << 20
        );
        var late = (await group.LeaderAsync() + 1) % 3;
        await FillAsync(group[late], 100);
        await group.StopAsync(late);
        await FillAsync(group.Running.First(), 400);

        // The late member must not catch up from a log. A second snapshot shows that the first one is complete.
        await Wait.UntilAsync(
            async () =>
            {
                await FillAsync(group.Running.First(), 10);
                return Enumerable.Range(1, 2).All(i => group.DiskOf((late + i) % 3).List("snapshots").Count > 1);
            },
            "the others have shortened their logs"
        );

        // The snapshot of the leader waits until the old state has spilled.
        using var spilled = new ManualResetEventSlim();
        group.DiskOf(late).Creating = path =>
            spilled.Wait(path.StartsWith("snapshots", StringComparison.Ordinal) ? 30_000 : 0);
        await group.StartAsync(late, change: static options =>
            options with
            {
                HistoryMemoryBytes = 0,
                SpillRunBytes = 8000,
            }
        );
        await ReplicaGroup.UntilAsync(() => group[late].SpilledBytes > 0);
        var old = group[late].View;
        spilled.Set();
        await group.AssertEqualAsync();

        await ReplicaGroup.UntilAsync(() => Record.Exception(() => old.Hash(0, out _)) is StoreException);
        await group.AssertEqualAsync();
    }

    public void Dispose() => _log.Dispose();

    private static async Task PutAsync(LocalReplica replica, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var put = new PutOperation("k"u8.ToArray(), Enumerable.Repeat((byte)i, 1000).ToArray());
            await replica.ProposeAsync(new WriteCommand(put), ReplicaGroup.Patience);
        }
    }

    private static async Task FillAsync(LocalReplica member, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await ProposeAsync(member, new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[1000])));
        }
    }

    /// <summary>On a busy machine, a group may elect another leader at any time, and calls fail then.</summary>
    private static Task ProposeAsync(LocalReplica member, Command command) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    await member.ProposeAsync(command, ReplicaGroup.Patience);
                    return true;
                }
                catch (StoreException)
                {
                    return false;
                }
            },
            "the command is applied"
        );

    private static void AssertHistory(LocalReplica replica)
    {
        var changes = new List<KeyVersion>();
        replica.View.ReadChanges(KeyRange.All, 1, 1000, changes);
        Assert.Equal(Enumerable.Range(0, 100), changes.Select(static change => (int)change.ValueSpan[^1]));
    }

    private async Task<LocalReplica> StartSpilledAsync()
    {
        var replica = await StartAsync();
        await PutAsync(replica, 100);
        await ReplicaGroup.UntilAsync(() => replica.SpilledBytes > 90_000);
        return replica;
    }

    private async Task<LocalReplica> StartAsync()
    {
        var options = new ReplicaOptions
        {
            Identity = new(1, 2, "test"),
            Storage = new() { SegmentBytes = 1 << 20 },
            HistoryMemoryBytes = 0,
            SpillRunBytes = 8000,
        };
        using var logging = new LoggerFactory([_log]);
        return await LocalReplica.StartAsync(
            options,
            _disk,
            logging.CreateLogger<LocalReplica>(),
            ReplicaGroup.Patience
        );
    }
}
