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
    private readonly SharedDisk _disk = new(new SimulatedDisk(1));
    private readonly CancellationToken _patience = ReplicaGroup.Patience;

    [Fact]
    public async Task A_long_log_counts_as_a_full_disk_and_snapshots_do_not_pause_after_deleting_made_room()
    {
        await using var replica = await StartAsync();
        var begun = 0;
        _disk.Creating = _ => Interlocked.Increment(ref begun);
        LeaveNoRoom();
        await PutAsync(replica);
        await ReplicaGroup.UntilAsync(() => Volatile.Read(ref begun) > 0);

        await GrowLogAsync(replica);
        await ReplicaGroup.UntilAsync(() => replica.IsDiskFull);
        var error = await Assert.ThrowsAsync<StoreException>(() => PutAsync(replica));
        Assert.Equal(StoreFailure.DiskFull, error.Failure);

        await replica.ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), _patience);
        await replica.ProposeAsync(new CompactCommand(replica.View.Revision), _patience);
        await ReplicaGroup.UntilAsync(() => !replica.IsDiskFull);

        await GrowLogAsync(replica);
        await UntilSnapshotAsync(replica);
    }

    [Fact]
    public async Task A_disk_with_room_for_only_two_snapshots_refuses_no_write()
    {
        await using var replica = await StartAsync();
        await PutAsync(replica);
        await UntilSnapshotAsync(replica);
        await GrowLogAsync(replica, 21_000);
        await UntilSnapshotAsync(replica);
        LeaveNoRoom();

        for (var i = 0; i < 5; i++)
        {
            await GrowLogAsync(replica, 21_000);
            await UntilSnapshotAsync(replica);
            Assert.False(replica.IsDiskFull);
        }
    }

    /// <summary>The clock stands still, so the pause after a failed snapshot never ends by itself.</summary>
    private Task<LocalReplica> StartAsync()
    {
        var options = new ReplicaOptions
        {
            Identity = new(1, 2, "test"),
            Time = new FakeTimeProvider(),
            Storage = new() { SegmentBytes = 4 << 20 },
            QuotaBytes = 200_000,
            PendingBytesMax = 10_000,
            SnapshotLogBytes = 20_000,
        };
        return LocalReplica.StartAsync(options, _disk, NullLogger<LocalReplica>.Instance, _patience);
    }

    private void LeaveNoRoom() => _disk.Change(static disk => disk.CapacityBytes = disk.UsedBytes + (8 << 10));

    private Task UntilSnapshotAsync(LocalReplica replica) =>
        ReplicaGroup.UntilAsync(() => _disk.Exists($"snapshots/{replica.Status.AppliedIndex:x16}-{1:x16}.snapshot"));

    /// <summary>The lease does not exist, so the state stays as it is.</summary>
    private Task GrowLogAsync(LocalReplica replica, int bytes = 60_000) => PutAsync(replica, bytes, new(7));

    private async Task PutAsync(LocalReplica replica, int bytes = 60_000, LeaseId lease = default) =>
        await replica.ProposeAsync(
            new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[bytes]) { Lease = lease }),
            _patience
        );
}
