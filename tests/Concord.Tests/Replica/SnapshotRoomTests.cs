using Concord.Mvcc;
using Concord.Replica;
using Concord.Simulator.Disk;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

/// <summary>Tests a disk that has room for the log, but not for a snapshot.</summary>
public sealed class SnapshotRoomTests
{
    [Fact]
    public async Task A_long_log_counts_as_a_full_disk_and_snapshots_do_not_pause_after_deleting_made_room()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var (disk, token) = (new SharedDisk(new SimulatedDisk(1)), patience.Token);
        var options = new ReplicaOptions
        {
            Identity = new(1, 2, "test"),
            Time = new FakeTimeProvider(),
            Storage = new() { SegmentBytes = 4 << 20 },
            QuotaBytes = 200_000,
            PendingBytesMax = 10_000,
            SnapshotLogBytes = 20_000,
        };
        await using var replica = await LocalReplica.StartAsync(
            options,
            disk,
            NullLogger<LocalReplica>.Instance,
            token
        );
        var begun = 0;
        disk.Creating = _ => Interlocked.Increment(ref begun);
        disk.Change(d => d.CapacityBytes = d.UsedBytes + (8 << 10));
        await PutAsync(default);
        await UntilAsync(() => Volatile.Read(ref begun) > 0);

        // The lease does not exist, so only the log grows.
        await PutAsync(new(7));
        await UntilAsync(() => replica.IsDiskFull);
        var error = await Assert.ThrowsAsync<StoreException>(() => PutAsync(default));
        Assert.Equal(StoreFailure.DiskFull, error.Failure);

        await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), token);
        await replica.ProposeAsync(new CompactCommand(replica.View.Revision), token);
        await UntilAsync(() => !replica.IsDiskFull);

        var before = Volatile.Read(ref begun);
        await PutAsync(new(7));
        await UntilAsync(() => Volatile.Read(ref begun) > before);

        async Task PutAsync(LeaseId lease) =>
            await replica.ProposeAsync(
                new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[60_000]) { Lease = lease }),
                token
            );

        async Task UntilAsync(Func<bool> condition)
        {
            while (!condition())
            {
                token.ThrowIfCancellationRequested();
                await Task.Yield();
            }
        }
    }
}
