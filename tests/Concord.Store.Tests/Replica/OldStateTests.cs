using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using System.Text;
using Concord.Mvcc;
using Concord.Replica;
using Concord.Tests.Client;
using static Concord.Tests.Replica.ReplicaGroup;

namespace Concord.Tests.Replica;

/// <summary>An old state may be as large as the quota, so nothing may keep it longer than needed.</summary>
public sealed class OldStateTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    [ResourceTest]
    [Fact]
    public async Task The_thread_for_snapshots_does_not_keep_its_last_state()
    {
        await using var group = await StartAsync(1, snapshotEntries: 50, snapshotLogBytes: 10_000_000);
        var version = await PutWeakAsync(group[0]);
        await PutAsync(group[0], "other", count: 50);
        await UntilAsync(() =>
            group.DiskOf(0).List("snapshots").Any(static name => name.EndsWith(".snapshot", StringComparison.Ordinal))
        );

        await DeleteAndAwaitGoneAsync(group[0], version);
    }

    [ResourceTest]
    [Fact]
    public async Task The_thread_for_the_log_does_not_keep_the_state_of_a_snapshot_that_ends_after_the_last_write()
    {
        using var mayWrite = new ManualResetEventSlim();
        var hasBegun = false;
        await using var group = await StartAsync(1, snapshotEntries: 50, snapshotLogBytes: 10_000_000);
        group.DiskOf(0).Creating = path => _ = IsSnapshot(path) && (hasBegun = true) && mayWrite.Wait(Long);
        var version = await PutWeakAsync(group[0]);
        await PutAsync(group[0], "other", count: 50);
        await UntilAsync(() => hasBegun);

        await DeleteAndAwaitGoneAsync(group[0], version, afterLastWrite: mayWrite.Set);
    }

    [ResourceTest]
    [Fact]
    public async Task The_thread_for_watches_does_not_keep_its_last_state()
    {
        await using var group = await StartAsync(1);
        using var stream = group[0].Watches.OpenStream();
        stream.Create(new(KeyRange.Single("watched"u8.ToArray())));
        var version = await PutWeakAsync(group[0]);
        await PutAsync(group[0], "watched");
        await UntilAsync(() => group[0].Watches.Position == group[0].View.Revision);

        await DeleteAndAwaitGoneAsync(group[0], version);
    }

    [Theory]
    [InlineData(200_000, true)]
    [InlineData(1_000_000, false)]
    public async Task An_export_of_a_replaced_state_ends_if_both_states_do_not_fit(long quota, bool ends)
    {
        using var mayReceive = new ManualResetEventSlim();
        await using var group = await StartAsync(
            3,
            snapshotEntries: 50,
            catchUpEntries: 5,
            snapshotLogBytes: 10_000_000
        );
        var away = await LeaveBehindAsync(group, bytes: 100_000);
        group.DiskOf(away).Creating = path => _ = IsSnapshot(path) && mayReceive.Wait(Long);
        await group.StartAsync(away, change: options => options with { QuotaBytes = quota, SnapshotLogBytes = 1 });

        await UntilAsync(() => group[away].View.Get("large"u8) is not null);
        using var export = await group[away].ExportAsync(Patience);
        mayReceive.Set();
        await group.AssertEqualAsync();

        // This waits for the end of the turn that has installed the snapshot.
        using var later = await group[away].ExportAsync(Patience);
        Assert.Equal(ends, export.Outgrown.IsCancellationRequested);
        Assert.False(later.Outgrown.IsCancellationRequested);
    }

    [Fact]
    public async Task An_own_snapshot_of_a_replaced_state_is_given_up_and_the_next_one_does_not_wait()
    {
        using var mayWrite = new SemaphoreSlim(0);
        using var meter = new Meter(nameof(OldStateTests));
        using var listener = new MeterListener();
        var (metrics, begun, written) = (new ReplicaMetrics(meter), 0, 0);
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => Interlocked.Increment(ref written));
        listener.EnableMeasurementEvents(metrics.SnapshotSave);
        await using var group = await StartAsync(
            3,
            snapshotEntries: 50,
            catchUpEntries: 5,
            snapshotLogBytes: 10_000_000
        );
        var away = await LeaveBehindAsync(group, bytes: 1_000_000);
        group.DiskOf(away).Creating = path =>
        {
            if (Thread.CurrentThread.Name == "concord snapshot")
            {
                Interlocked.Increment(ref begun);
                mayWrite.Wait(Long);
            }
            else if (IsSnapshot(path))
            {
                SpinWait.SpinUntil(() => Volatile.Read(ref begun) > 0, Long);
            }
        };
        await group.StartAsync(away, change: options => options with { SnapshotEntries = 1, Metrics = metrics });
        try
        {
            await group.AssertEqualAsync();
            mayWrite.Release();
            await PutAsync(group[await group.LeaderAsync()], "large", bytes: 1_000_000);

            await UntilAsync(() => Volatile.Read(ref begun) == 2);
            Assert.Equal(0, written);
        }
        finally
        {
            mayWrite.Release(100);
        }
    }

    private static bool IsSnapshot(string path) => path.Contains("snapshots", StringComparison.Ordinal);

    /// <summary>Stops a follower that has a large value in its log. It will need a snapshot when it returns.</summary>
    private static async Task<int> LeaveBehindAsync(ReplicaGroup group, int bytes)
    {
        var leader = group[await group.LeaderAsync()];
        var away = (int)leader.Status.MemberId % 3;
        await PutAsync(leader, "large", bytes: bytes);

        // The member writes down that the large value is committed only together with later entries.
        await PutAsync(leader, "other", count: 3);
        await group.AssertEqualAsync();
        await group.StopAsync(away);
        await PutAsync(leader, "other", count: 200, bytes: bytes / 200);
        await UntilAsync(() => group.DiskOf((int)leader.Status.MemberId - 1).List("snapshots").Count > 1);
        return away;
    }

    private static async Task PutAsync(LocalReplica replica, string key, int count = 1, int bytes = 1)
    {
        for (var i = 0; i < count; i++)
        {
            var put = new PutOperation(Encoding.UTF8.GetBytes(key), new byte[bytes]);
            Assert.True((await replica.ProposeAsync(new WriteCommand(put), Patience)).IsOk);
        }
    }

    private static async Task<WeakReference> PutWeakAsync(LocalReplica replica)
    {
        await PutAsync(replica, "old");
        return Weak(replica);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference Weak(LocalReplica replica) => new(replica.View.Get("old"u8));
    }

    private static async Task DeleteAndAwaitGoneAsync(
        LocalReplica replica,
        WeakReference version,
        Action? afterLastWrite = null
    )
    {
        await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.Single("old"u8.ToArray()))), Patience);
        await PutAsync(replica, "other");
        await replica.ProposeAsync(new CompactCommand(replica.View.Revision), Patience);
        afterLastWrite?.Invoke();
        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !version.IsAlive;
            },
            "the deleted version is gone"
        );
    }
}
