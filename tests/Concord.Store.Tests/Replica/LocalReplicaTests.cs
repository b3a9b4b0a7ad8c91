using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Replica;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

public sealed class LocalReplicaTests
{
    private static readonly ReplicaOptions Options = new()
    {
        Identity = new(1, 2, "test"),
        TickInterval = TimeSpan.FromMilliseconds(10),
        DiskFullRetry = TimeSpan.FromMilliseconds(10),
        Storage = new() { SegmentBytes = 64 << 10 },
    };

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    [Fact]
    public async Task A_write_is_answered_when_it_is_applied_and_a_read_that_follows_sees_it()
    {
        await using var replica = await StartAsync(NewDisk());
        var result = await replica.ProposeAsync(Put("a", "1"), Patience);

        Assert.True(result.IsOk);
        Assert.Equal(2, result.Revision);
        var view = await replica.ReadAsync(Patience);
        Assert.Equal("1"u8.ToArray(), view.Get("a"u8)!.Value.ToArray());
        Assert.Equal(replica.Status.MemberId, replica.Status.LeaderId);
    }

    [Fact]
    public async Task A_caller_that_keeps_its_thread_after_a_write_does_not_delay_the_answers_of_others()
    {
        await using var replica = await StartAsync(NewDisk());

        await Task.Run(WriteAndBlockAsync, Patience);

        // A write that is answered before the await continues on the caller's own thread, so one is not enough.
        async Task WriteAndBlockAsync()
        {
            for (var i = 0; i < 20; i++)
            {
                await replica.ProposeAsync(Put("a", "1"), Patience);
                Assert.True(IsAnswered(replica.ProposeAsync(Put("b", "1"), CancellationToken.None).AsTask()));
            }
        }

        static bool IsAnswered(Task write) => SpinWait.SpinUntil(() => write.IsCompletedSuccessfully, 30_000);
    }

    /// <summary>With one processor, the pool has one thread. All reads would then wait for the disk.</summary>
    [Fact]
    public async Task The_next_segment_of_the_log_is_not_made_on_a_pool_thread()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk);
        var isOnPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        disk.Creating = path =>
        {
            if (path == SegmentName.SparePath)
            {
                isOnPool.TrySetResult(Thread.CurrentThread.IsThreadPoolThread);
            }
        };

        await replica.ProposeAsync(Put("a", new('x', 40 << 10)), Patience);

        Assert.False(await isOnPool.Task.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_store_that_is_full_of_compacted_tombstones_takes_the_write_that_lets_it_drop_them()
    {
        await using var replica = await StartAsync(NewDisk(), Options with { QuotaBytes = 1000 });
        await replica.ProposeAsync(Put(new string('k', 2000), ""), Patience);
        var deleted = await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), Patience);
        Assert.True(replica.IsOverQuota);

        await replica.ProposeAsync(new CompactCommand(deleted.Revision), Patience);
        await Until(() => !replica.IsOverQuota);
        var written = await replica.ProposeAsync(Put("a", "1"), Patience);
        Assert.True(replica.IsOverQuota);

        await replica.ProposeAsync(new CompactCommand(written.Revision), Patience);
        await Until(() => replica.View.SizeBytes < 1000);
    }

    [Fact]
    public async Task A_real_directory_holds_the_same_state_after_a_restart()
    {
        var directory = Directory.CreateTempSubdirectory("concord-test-").FullName;
        try
        {
            uint before;
            await using (var replica = await StartAsync(new FileDisk(directory)))
            {
                await WriteSomeAsync(replica, 500);
                Assert.Equal(StoreError.None, replica.View.Hash(0, out before));
                await Assert.ThrowsAsync<DiskInUseException>(() => StartAsync(new FileDisk(directory)));
            }

            await using var again = await StartAsync(new FileDisk(directory));
            Assert.Equal(StoreError.None, again.View.Hash(0, out var after));
            Assert.Equal(before, after);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>
    /// During a flush, commands wait until there are enough for a turn. There may never be enough, and they must be
    /// applied all the same.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(40)]
    public async Task Writes_that_come_during_a_flush_share_an_append_and_are_not_left_lying(int writes)
    {
        const int Rounds = 20;
        var disk = NewDisk();
        await using var replica = await StartAsync(disk);
        var before = disk.Writes;
        for (var round = 0; round < Rounds; round++)
        {
            using var held = disk.HoldFlushes();
            var first = replica.ProposeAsync(Put("first", $"{round}"), Patience).AsTask();
            var others = Enumerable
                .Range(0, writes)
                .Select(i => replica.ProposeAsync(Put($"w{i}", $"{round}"), Patience).AsTask())
                .ToArray();
            Assert.False(first.IsCompleted);
            held.LetGo();
            await Task.WhenAll([first, .. others]);
        }

        Assert.Equal(1 + (Rounds * (1 + writes)), replica.View.Revision);

        // A round has one write for the first command, one for the others, and sometimes one for zeros or a new
        // segment. If each command had its own write, there would be up to 41.
        Assert.InRange(disk.Writes - before, 1, Rounds * 8);
    }

    [Fact]
    public async Task Many_writers_get_each_their_own_answer_in_revision_order()
    {
        await using var replica = await StartAsync(NewDisk());
        var revisions = await Task.WhenAll(
            Enumerable
                .Range(0, 32)
                .Select(async writer =>
                {
                    var mine = new List<long>();
                    for (var i = 0; i < 50; i++)
                    {
                        var result = await replica.ProposeAsync(Put($"w{writer}", $"{i}"), Patience);
                        mine.Add(result.Revision);
                        Assert.True((await replica.ReadAsync(Patience)).Revision >= result.Revision);
                    }

                    return mine;
                })
        );

        Assert.All(revisions, mine => Assert.Equal(mine.Order(), mine));
        Assert.Equal(
            Enumerable.Range(2, 1600).Select(revision => (long)revision),
            revisions.SelectMany(mine => mine).Order()
        );
    }

    [Theory]
    [InlineData(CrashLoss.Everything)]
    [InlineData(CrashLoss.Random)]
    public async Task A_crash_loses_nothing_that_was_acknowledged(CrashLoss loss)
    {
        for (var seed = 1; seed <= 5; seed++)
        {
            var disk = NewDisk(seed);
            var acknowledged = 0;
            await using var replica = await StartAsync(disk, Options with { SnapshotEntries = 40 });
            using var stop = new CancellationTokenSource();
            var writing = Task.Run(async () =>
            {
                for (var i = 0; !stop.IsCancellationRequested; i++)
                {
                    await replica.ProposeAsync(Put($"k{i}", $"{i}"), Patience);
                    Volatile.Write(ref acknowledged, i + 1);
                }
            });
            await Until(() => Volatile.Read(ref acknowledged) >= 60 * seed);
            var promised = Volatile.Read(ref acknowledged);
            var crashed = disk.AfterCrash(seed, loss);
            await stop.CancelAsync();
            await writing;

            await using var again = await StartAsync(crashed);
            for (var i = 0; i < promised; i++)
            {
                Assert.Equal(
                    Encoding.UTF8.GetBytes($"{i}"),
                    again.View.Get(Encoding.UTF8.GetBytes($"k{i}"))?.Value.ToArray()
                );
            }

            // Of the unacknowledged writes, only the first ones may be there, without a gap.
            var found = Enumerable
                .Range(0, promised + 1000)
                .TakeWhile(i => again.View.Get(Encoding.UTF8.GetBytes($"k{i}")) is not null)
                .Count();
            Assert.Equal(found + 1, again.View.Revision);
        }
    }

    [Fact]
    public async Task On_a_full_disk_writes_are_refused_reads_go_on_and_it_resumes_by_itself()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk);
        await replica.ProposeAsync(Put("before", "1"), Patience);
        disk.Change(d => d.CapacityBytes = d.UsedBytes);

        var failure = await FillAsync(replica);
        Assert.Equal(StoreFailure.DiskFull, failure);
        Assert.True(replica.IsDiskFull);
        Assert.NotNull((await replica.ReadAsync(Patience)).Get("before"u8));

        disk.Change(d => d.CapacityBytes = long.MaxValue);
        await Until(() => !replica.IsDiskFull);
        Assert.True((await replica.ProposeAsync(Put("after", "1"), Patience)).IsOk);
    }

    [Fact]
    public async Task On_a_full_disk_states_of_instances_change_and_leave_room_for_deleting()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { Storage = new() { SegmentBytes = 1 << 20 } });
        disk.Change(d => d.CapacityBytes = d.UsedBytes);

        // The first write beyond half of the segment makes the replica try to allocate the next one.
        await replica.ProposeAsync(Put("filler", new string('x', 530_000)), Patience);
        await Until(() => replica.IsDiskFull);
        Assert.True((await replica.ProposeOverQuotaAsync(Put("state", new string('x', 270_000)), Patience)).IsOk);

        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeOverQuotaAsync(Put("state", "1"), Patience)
        );
        Assert.Equal(StoreFailure.DiskFull, error.Failure);
        Assert.True((await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), Patience)).IsOk);
    }

    [Fact]
    public async Task On_a_full_disk_deleting_goes_on_and_makes_room()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(
            disk,
            Options with
            {
                SnapshotEntries = 1_000_000,
                Storage = new() { SegmentBytes = 1 << 20 },
            }
        );
        for (var i = 0; i < 500; i++)
        {
            await replica.ProposeAsync(Put($"{i}", new string('x', 5000)), Patience);
        }

        // There is only enough room for a snapshot without the keys.
        disk.Change(d => d.CapacityBytes = d.UsedBytes + (8 << 10));
        Assert.Equal(StoreFailure.DiskFull, await FillAsync(replica));

        Assert.True((await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), Patience)).IsOk);
        Assert.True((await replica.ProposeAsync(new CompactCommand(replica.View.Revision), Patience)).IsOk);
        await Until(() => !replica.IsDiskFull);
        Assert.True((await replica.ProposeAsync(Put("after", "1"), Patience)).IsOk);
    }

    /// <summary>
    /// There is a snapshot of all data already, and the log since then. The new snapshot makes them useless, and
    /// nothing may be written after it.
    /// </summary>
    [Fact]
    public async Task On_a_full_disk_deleting_makes_room_although_there_was_a_snapshot()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(
            disk,
            Options with
            {
                SnapshotEntries = 100,
                Storage = new() { SegmentBytes = 1 << 20 },
            }
        );
        for (var i = 0; i < 500; i++)
        {
            await replica.ProposeAsync(Put($"{i}", new string('x', 5000)), Patience);
        }

        // The fallback snapshot is deleted first. Then the disk is full again.
        var patience = Patience;
        do
        {
            patience.ThrowIfCancellationRequested();
            disk.Change(d => d.CapacityBytes = d.UsedBytes + (8 << 10));
            Assert.Equal(StoreFailure.DiskFull, await FillAsync(replica));
        } while (disk.List("snapshots").Count > 1);

        Assert.True((await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), Patience)).IsOk);
        Assert.True((await replica.ProposeAsync(new CompactCommand(replica.View.Revision), Patience)).IsOk);
        await Until(() => !replica.IsDiskFull);
        Assert.True((await replica.ProposeAsync(Put("after", "1"), Patience)).IsOk);
    }

    [Fact]
    public async Task A_failed_flush_stops_the_replica_and_what_it_did_not_answer_stays_unanswered()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk);
        await replica.ProposeAsync(Put("kept", "1"), Patience);
        disk.Change(d => d.Faults.FailNextFlush = true);

        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(Put("lost", "1"), Patience)
        );
        Assert.Equal(StoreFailure.Stopped, error.Failure);
        Assert.IsType<StorageFailedException>(await replica.Failure.WaitAsync(Patience));
        Assert.Null(replica.View.Get("lost"u8));
        await Assert.ThrowsAsync<StoreException>(async () => await replica.ReadAsync(Patience));
        await Assert.ThrowsAsync<StoreException>(async () => await replica.ProposeAsync(Put("more", "1"), Patience));

        await using var again = await StartAsync(disk.AfterCrash(1, CrashLoss.Everything));
        Assert.NotNull(again.View.Get("kept"u8));
        Assert.Null(again.View.Get("lost"u8));
    }

    [Fact]
    public async Task Above_the_limit_of_pending_calls_new_ones_are_refused_and_ticks_and_reads_go_on()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingMax = 5 });
        using var held = disk.HoldFlushes();
        var waiting = Enumerable
            .Range(0, 5)
            .Select(i => replica.ProposeAsync(Put($"k{i}", "v"), Patience).AsTask())
            .ToList();

        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(Put("k5", "v"), Patience)
        );
        Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
        Assert.Null((await replica.ReadAsync(Patience)).Get("k0"u8));

        held.LetGo();
        await Task.WhenAll(waiting);
        Assert.True((await replica.ProposeAsync(Put("k5", "v"), Patience)).IsOk);
        await Until(() => replica.Pending == 0);
    }

    [Fact]
    public async Task The_bytes_of_pending_calls_are_limited_too()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingBytesMax = 10_000 });
        using var held = disk.HoldFlushes();
        var first = replica.ProposeAsync(Put("a", new string('x', 6000)), Patience);

        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(Put("b", new string('x', 6000)), Patience)
        );
        Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
        held.LetGo();
        Assert.True((await first).IsOk);
    }

    [Fact]
    public void A_pending_read_does_not_keep_the_only_write_out()
    {
        using var store = new Store.BareStore(TimeProvider.System);
        var options = Options with { PendingBytesMax = 10_000 };
        var state = new ReplicaSharedState(
            store.Watches,
            store.View,
            1 << 20,
            new(Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance),
            options
        );
        bool TryReserve(RequestKind kind, int bytes) =>
            state.TryReserve(ReplicaRequest<long>.Of(kind, new byte[bytes], default), options);

        Assert.True(TryReserve(RequestKind.Read, 0));
        Assert.True(TryReserve(RequestKind.Propose, 11_000));
        Assert.False(TryReserve(RequestKind.Propose, 11_000));
    }

    [Fact]
    public async Task A_user_who_fills_the_limit_of_pending_calls_leaves_room_for_other_users_and_for_renewals()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingMax = 32 });
        await replica.ProposeAsync(new LeaseGrantCommand(new(7), 3600), Patience);
        var busy = Put("a", "v") with { Caller = new("busy", 1) };
        for (var round = 0; round < 2; round++)
        {
            using var held = disk.HoldFlushes();
            var taken = Enumerable.Range(0, 32 + 4).Select(_ => replica.ProposeAsync(busy, Patience).AsTask()).ToList();

            var error = await Assert.ThrowsAsync<StoreException>(async () =>
                await replica.ProposeAsync(busy, Patience)
            );
            taken.Add(replica.ProposeAsync(busy with { Caller = new("other", 1) }, Patience).AsTask());

            Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
            Assert.Equal(3600, await replica.KeepAliveAsync(new(7), Patience));
            held.LetGo();
            await Task.WhenAll(taken);
        }
    }

    [Fact]
    public async Task A_user_who_fills_the_limit_of_pending_bytes_leaves_room_for_other_users_and_for_renewals()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingBytesMax = 100_000 });
        await replica.ProposeAsync(new LeaseGrantCommand(new(7), 3600), Patience);
        await replica.ProposeAsync(Put("a", new string('x', 500_000)), Patience);
        var (busy, other) = (new Caller("busy", 1), new Caller("other", 1));
        var value = new string('x', 10_000);
        for (var round = 0; round < 2; round++)
        {
            using var held = disk.HoldFlushes();
            List<Task<CommandResult>> taken =
            [
                replica.ProposeAsync(new WriteCommand(Keep("a")) { Caller = busy }, Patience).AsTask(),
                replica.ProposeAsync(Put("b", value) with { Caller = busy }, Patience).AsTask(),
                replica.ProposeAsync(Put("c", value) with { Caller = busy }, Patience).AsTask(),
            ];

            var error = await Assert.ThrowsAsync<StoreException>(async () =>
                await replica.ProposeAsync(Put("d", value) with { Caller = busy }, Patience)
            );
            taken.Add(replica.ProposeAsync(Put("e", value) with { Caller = other }, Patience).AsTask());

            Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
            Assert.Equal(3600, await replica.KeepAliveAsync(new(7), Patience));
            held.LetGo();
            await Task.WhenAll(taken);
        }
    }

    [Fact]
    public async Task A_transaction_is_pending_with_its_versions_and_leaves_room_for_other_calls()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingBytesMax = 10_000 });
        var puts = Enumerable.Range(0, 100).Select(static i => new PutOperation(new[] { (byte)i }, default));
        var many = new WriteCommand(new TransactionOperation([], [new TransactionOperation([], [.. puts], [])], []));
        using var held = disk.HoldFlushes();
        var first = replica.ProposeAsync(many, Patience).AsTask();
        var other = replica.ProposeAsync(Put("other", "1"), Patience).AsTask();

        var error = await Assert.ThrowsAsync<StoreException>(async () => await replica.ProposeAsync(many, Patience));

        Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
        Assert.InRange(replica.PendingBytes, 5 * 100, 6 * 100);
        held.LetGo();
        await Task.WhenAll(first, other);
    }

    [Fact]
    public async Task A_put_that_keeps_the_value_is_pending_with_the_bytes_of_that_value()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { PendingBytesMax = 10_000 });
        await replica.ProposeAsync(Put("a", new string('x', 4000)), Patience);
        var keep = new WriteCommand(Keep("a"));
        using var held = disk.HoldFlushes();
        var first = replica.ProposeAsync(keep, Patience).AsTask();
        var second = replica.ProposeAsync(keep, Patience).AsTask();

        var error = await Assert.ThrowsAsync<StoreException>(async () => await replica.ProposeAsync(keep, Patience));

        Assert.Equal(StoreFailure.TooManyRequests, error.Failure);
        held.LetGo();
        await Task.WhenAll(first, second);

        // The bytes are given back.
        await WriteSomeAsync(replica, 2, valueBytes: 4000);
    }

    [Fact]
    public async Task A_transaction_is_refused_if_the_values_that_it_keeps_do_not_fit_into_the_quota()
    {
        await using var replica = await StartAsync(NewDisk(), Options with { QuotaBytes = 5_500_000 });
        foreach (var key in (string[])["a", "b", "c"])
        {
            await replica.ProposeAsync(Put(key, new string('x', 1_000_000)), Patience);
        }

        var nested = new TransactionOperation([], [], [Keep("b"), Keep("c")]);
        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(
                new WriteCommand(new TransactionOperation([], [Keep("a"), nested], [])),
                Patience
            )
        );

        Assert.Equal(StoreFailure.NoSpace, error.Failure);
        var fits = new TransactionOperation([], [Keep("a"), Keep("b")], [Keep("c")]);
        Assert.True((await replica.ProposeAsync(new WriteCommand(fits), Patience)).IsOk);
    }

    [Fact]
    public async Task A_call_that_times_out_has_an_unknown_outcome_and_is_applied_later()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(
            disk,
            Options with
            {
                RequestTimeout = TimeSpan.FromMilliseconds(50),
            }
        );
        using var held = disk.HoldFlushes();
        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(Put("late", "1"), Patience)
        );
        Assert.Equal(StoreFailure.TimedOut, error.Failure);

        held.LetGo();
        await Until(() => replica.View.Get("late"u8) is not null);
        Assert.Equal(0, replica.Pending);
    }

    [Fact]
    public async Task A_cancelled_call_ends_at_once_and_may_still_apply()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk);
        using var held = disk.HoldFlushes();
        using var cancellation = new CancellationTokenSource();
        var call = replica.ProposeAsync(Put("a", "1"), cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await call);

        held.LetGo();
        await Until(() => replica.View.Get("a"u8) is not null);
        Assert.True((await replica.ProposeAsync(Put("b", "1"), Patience)).IsOk);
    }

    [Fact]
    public async Task Exports_end_when_the_key_space_grows_far_beyond_its_quota()
    {
        await using var replica = await StartAsync(
            NewDisk(),
            Options with
            {
                QuotaBytes = 20_000,
                SnapshotLogBytes = 10_000,
            }
        );
        await GrowAsync(40_000);
        using (var first = await replica.ExportAsync(Patience))
        {
            await GrowAsync(6_000);
            using var second = await replica.ExportAsync(Patience);
            Assert.False(first.Outgrown.IsCancellationRequested);

            await GrowAsync(6_000);
            await Until(() => first.Outgrown.IsCancellationRequested && second.Outgrown.IsCancellationRequested);
        }

        using var later = await replica.ExportAsync(Patience);
        await GrowAsync(1);
        Assert.False(later.Outgrown.IsCancellationRequested);

        // Like a write through another member, this one does not stop at the quota.
        async Task GrowAsync(int bytes) => await replica.ProposeOverQuotaAsync(Put("a", new('x', bytes)), Patience);
    }

    [Fact]
    public async Task Compacted_versions_are_dropped_between_snapshots_that_follow_each_other()
    {
        using var snapshots = new SemaphoreSlim(0);
        var disk = NewDisk();
        disk.Creating = path => _ = path.Contains("snapshots", StringComparison.Ordinal) && snapshots.Wait(-1);
        await using var replica = await StartAsync(disk, Options with { SnapshotEntries = 1 });
        try
        {
            await WriteSomeAsync(replica, 500, valueBytes: 1000);
            var revision = replica.View.Revision;
            await replica.ProposeAsync(new CompactCommand(revision), Patience);
            await Until(() => replica.Watches.Position >= revision);
            Assert.True(replica.Status.SizeBytes > 500_000);

            snapshots.Release();
            await Until(() => replica.Status.SizeBytes < 100_000);
        }
        finally
        {
            snapshots.Release(1000);
        }
    }

    [Fact]
    public async Task Above_the_quota_growing_writes_are_refused_until_deleting_and_compacting_made_room()
    {
        await using var replica = await StartAsync(NewDisk(), Options with { QuotaBytes = 20_000 });
        var large = new string('x', 9_000);
        await replica.ProposeAsync(Put("a", large), Patience);
        await replica.ProposeAsync(Put("a", large), Patience);
        await replica.ProposeAsync(Put("a", large), Patience);
        Assert.True(replica.IsOverQuota);

        foreach (
            var growing in (Command[])
                [
                    Put("b", "1"),
                    new LeaseGrantCommand(new(1), 5),
                    new WriteCommand(new TransactionOperation([], [], [((WriteCommand)Put("b", "1")).Operation])),
                ]
        )
        {
            var error = await Assert.ThrowsAsync<StoreException>(async () =>
                await replica.ProposeAsync(growing, Patience)
            );
            Assert.Equal(StoreFailure.NoSpace, error.Failure);
        }

        // Some writes must not wait for room, for example the state of a dead host.
        Assert.True((await replica.ProposeOverQuotaAsync(Put("b", "1"), Patience)).IsOk);

        var deleted = await replica.ProposeAsync(
            new WriteCommand(new DeleteOperation(KeyRange.Single("a"u8.ToArray()))),
            Patience
        );
        Assert.True((await replica.ProposeAsync(new CompactCommand(deleted.Revision), Patience)).IsOk);
        await Until(() => !replica.IsOverQuota);
        Assert.True((await replica.ProposeAsync(Put("b", "1"), Patience)).IsOk);
    }

    [Fact]
    public async Task A_request_above_the_limit_is_refused_with_both_sizes()
    {
        await using var replica = await StartAsync(NewDisk(), Options with { RequestBytesMax = 1000 });
        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await replica.ProposeAsync(Put("a", new string('x', 1000)), Patience)
        );

        Assert.Equal(StoreFailure.RequestTooLarge, error.Failure);
        Assert.Contains("1000 of --max-request-bytes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Snapshots_are_written_beside_writes_old_log_goes_and_a_restart_starts_from_them()
    {
        var disk = NewDisk();
        uint before;

        // After a long rest, the older snapshot could be so old that most of the log stays.
        await using (
            var replica = await StartAsync(disk, Options with { SnapshotEntries = 50, SnapshotRestFactor = 0 })
        )
        {
            for (var i = 0; i < 20; i++)
            {
                await WriteSomeAsync(replica, 100, valueBytes: 1000);
                await replica.ProposeAsync(new CompactCommand(replica.View.Revision), Patience);
            }

            // The log is shortened shortly after the snapshot file gets its final name.
            await Until(() => disk.List("snapshots").Count == 2 && disk.List("log").Count < 20);
            Assert.Equal(StoreError.None, replica.View.Hash(0, out before));
        }

        await using var again = await StartAsync(disk);
        Assert.Equal(StoreError.None, again.View.Hash(0, out var after));
        Assert.Equal(before, after);
    }

    [Fact]
    public async Task A_few_short_entries_that_take_long_to_apply_cause_a_snapshot()
    {
        var (disk, time) = (NewDisk(), new FakeTimeProvider());
        var options = Options with
        {
            Time = time,
            RequestTimeout = TimeSpan.FromDays(10_000),
            GatheringTime = TimeSpan.Zero,
        };
        await using var replica = await StartAsync(disk, options);
        await WriteSomeAsync(replica, 10);
        Assert.Empty(disk.List("snapshots"));

        // Each turn seems to take at least this long.
        time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(500);
        for (var i = 0; i < 10; i++)
        {
            await WriteSomeAsync(replica, 1);
        }

        await Until(() => disk.List("snapshots").Count > 0);
    }

    [Fact]
    public async Task A_snapshot_that_finds_no_room_harms_nothing()
    {
        var disk = NewDisk();
        await using var replica = await StartAsync(disk, Options with { SnapshotEntries = 50 });
        disk.Change(d => d.CapacityBytes = d.UsedBytes);
        await WriteSomeAsync(replica, 60);

        Assert.True((await replica.ProposeAsync(Put("a", "1"), Patience)).IsOk);
    }

    [Fact]
    public async Task A_lease_expires_by_ticks_can_be_renewed_and_reports_its_remaining_time()
    {
        var time = new FakeTimeProvider();
        await using var replica = await StartAsync(NewDisk(), Options with { Time = time });
        var lease = new LeaseId(9);
        await replica.ProposeAsync(new LeaseGrantCommand(lease, 1), Patience);
        await replica.ProposeAsync(
            new WriteCommand(new PutOperation("a"u8.ToArray(), "1"u8.ToArray()) { Lease = lease }),
            Patience
        );
        Assert.Equal(1, await replica.KeepAliveAsync(lease, Patience));
        Assert.Equal(1, (await replica.TimeToLiveAsync(lease, Patience)).SecondsLeft);

        await PassAsync(replica, time, turns: 101, millisecondsEach: 10);
        await Until(() => replica.View.Get("a"u8) is null);
        Assert.Equal(0, await replica.KeepAliveAsync(lease, Patience));
        Assert.Null((await replica.TimeToLiveAsync(lease, Patience)).SecondsLeft);
    }

    /// <summary>A tick is due every 10 ms. Turns every 7 ms are always a little late, and miss none.</summary>
    [Theory]
    [InlineData(1500, 7, 49)]
    [InlineData(1, 100_000, 59)]
    public async Task Late_ticks_do_not_make_a_lease_longer_and_a_frozen_server_does_not_end_it(
        int turns,
        int millisecondsEach,
        long secondsLeft
    )
    {
        var time = new FakeTimeProvider();
        await using var replica = await StartAsync(NewDisk(), Options with { Time = time });
        await replica.ProposeAsync(new LeaseGrantCommand(new(9), 60), Patience);

        await PassAsync(replica, time, turns, millisecondsEach);
        await PassAsync(replica, time, turns: 200, millisecondsEach: 0);

        Assert.Equal(secondsLeft, (await replica.TimeToLiveAsync(new(9), Patience)).SecondsLeft);
    }

    [Fact]
    public async Task A_lease_that_is_renewed_while_a_tick_is_late_gets_its_whole_time()
    {
        var time = new FakeTimeProvider();
        await using var replica = await StartAsync(NewDisk(), Options with { Time = time });
        await replica.ProposeAsync(new LeaseGrantCommand(new(9), 1), Patience);
        time.Advance(TimeSpan.FromMilliseconds(19));
        await replica.KeepAliveAsync(new(9), Patience);

        await PassAsync(replica, time, turns: 999, millisecondsEach: 1);

        Assert.Equal(1, await replica.KeepAliveAsync(new(9), Patience));
    }

    [Fact]
    public async Task Watchers_see_each_acknowledged_write()
    {
        await using var replica = await StartAsync(NewDisk());
        using var stream = replica.Watches.OpenStream();
        stream.Create(new(KeyRange.All));
        await WriteSomeAsync(replica, 100);

        var seen = new List<long>();
        while (seen.Count < 100)
        {
            if (await stream.ReadAsync(Patience) is WatchNotice.Events events)
            {
                seen.AddRange(events.Changes.Select(change => change.ModRevision));
            }
        }

        Assert.Equal(Enumerable.Range(2, 100).Select(revision => (long)revision), seen);
    }

    [Fact]
    public async Task A_stop_lets_calls_in_flight_finish_and_refuses_new_ones()
    {
        var disk = NewDisk();
        var replica = await StartAsync(disk);
        using var held = disk.HoldFlushes();
        var underWay = replica.ProposeAsync(Put("a", "1"), Patience).AsTask();
        var stopping = replica.StopAsync();
        await Until(() => Refused(replica));
        held.LetGo();
        await stopping;

        Assert.True((await underWay).IsOk);
        await using var again = await StartAsync(disk);
        Assert.NotNull(again.View.Get("a"u8));
    }

    /// <summary>
    /// A request of an operator may arrive while the process is stopping, or after the replica has failed.
    /// </summary>
    [Fact]
    public async Task A_stopped_replica_refuses_a_backup_and_a_transfer_of_leadership()
    {
        var replica = await StartAsync(NewDisk());
        await replica.StopAsync();

        var backup = await Assert.ThrowsAsync<StoreException>(() => replica.ExportAsync(Patience));
        var handOver = await Assert.ThrowsAsync<StoreException>(() => replica.HandOverAsync(0, Patience));
        Assert.Equal((StoreFailure.Stopped, StoreFailure.Stopped), (backup.Failure, handOver.Failure));
    }

    /// <summary>Lets time pass in steps. A call after each step makes sure that the replica has had a turn.</summary>
    private static async Task PassAsync(LocalReplica replica, FakeTimeProvider time, int turns, int millisecondsEach)
    {
        for (var turn = 0; turn < turns; turn++)
        {
            time.Advance(TimeSpan.FromMilliseconds(millisecondsEach));
            await replica.TimeToLiveAsync(new(1), Patience);
        }
    }

    private static bool Refused(LocalReplica replica)
    {
        var call = replica.TimeToLiveAsync(new(1), CancellationToken.None);
        return call.IsFaulted
            && call.AsTask().Exception!.InnerException is StoreException { Failure: StoreFailure.Stopped };
    }

    private static SharedDisk NewDisk(int seed = 1) => new(new SimulatedDisk(seed));

    private static Task<LocalReplica> StartAsync(IDisk disk, ReplicaOptions? options = null) =>
        LocalReplica.StartAsync(options ?? Options, disk, NullLogger<LocalReplica>.Instance, Patience);

    private static PutOperation Keep(string key) => new(Encoding.UTF8.GetBytes(key), default) { IgnoreValue = true };

    private static WriteCommand Put(string key, string value) =>
        new(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)));

    private static Task<CommandResult[]> WriteSomeAsync(LocalReplica replica, int count, int valueBytes = 10) =>
        Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(i => replica.ProposeAsync(Put($"key{i % 50}", new string('v', valueBytes)), Patience).AsTask())
        );

    /// <summary>Writes until the replica refuses. Calls that wait for the full disk are ignored.</summary>
    private static async Task<StoreFailure> FillAsync(LocalReplica replica)
    {
        var patience = Patience;
        while (true)
        {
            patience.ThrowIfCancellationRequested();
            var call = replica.ProposeAsync(Put("filler", new string('x', 5000)), CancellationToken.None).AsTask();
            await Until(() => call.IsCompleted || replica.IsDiskFull);
            if (call.IsFaulted)
            {
                return ((StoreException)call.Exception!.InnerException!).Failure;
            }
        }
    }

    private static async Task Until(Func<bool> condition)
    {
        var patience = Patience;
        while (!condition())
        {
            patience.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }
}
