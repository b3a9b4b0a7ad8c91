using Concord.Mvcc;
using Concord.Raft;
using Concord.Replica;
using Concord.Simulator.Disk;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

/// <summary>Tests the rest between two snapshots. Time passes only while a snapshot is written, or by hand.</summary>
public sealed class SnapshotRestTests : IDisposable
{
    private const int EntriesPerSnapshot = 10;
    private const int LogBytes = 100_000;

    private readonly SharedDisk _disk = new(new SimulatedDisk(1));
    private readonly FakeTimeProvider _time = new();
    private readonly CancellationToken _patience = ReplicaGroup.Patience;
    private readonly RecordedLog _log = new();

    private int Written => Count(" written: ");

    [Theory]
    [InlineData(100, 2_000, false)]
    [InlineData(100, 10_000, true)]
    [InlineData(4_000, 60_000, false)]
    public async Task A_snapshot_waits_until_the_rest_is_over(
        int snapshotMilliseconds,
        int restMilliseconds,
        bool spills
    )
    {
        await using var replica = await StartAfterSnapshotAsync(snapshotMilliseconds, spills);
        _time.Advance(TimeSpan.FromMilliseconds(restMilliseconds - 1));
        await PutAsync(replica, 3 * EntriesPerSnapshot, bytes: 100);
        Assert.Equal(1, Count("Writing a snapshot"));

        _time.Advance(TimeSpan.FromMilliseconds(1));

        await ReplicaGroup.UntilAsync(() => Written == 2);
    }

    /// <summary>A short entry takes more memory than it has bytes.</summary>
    [Theory]
    [InlineData(1, LogBytes)]
    [InlineData((LogBytes / LogEntry.MemoryBytesMin) + 1, 1)]
    public async Task A_long_log_ends_the_rest(int entries, int bytes)
    {
        await using var replica = await StartAfterSnapshotAsync(snapshotMilliseconds: 100);

        for (var i = 0; i < entries; i++)
        {
            await replica.ProposeAsync(
                new WriteCommand(new DeleteOperation(KeyRange.Single(new byte[bytes]))),
                _patience
            );
        }

        await ReplicaGroup.UntilAsync(() => Written == 2);
    }

    [Fact]
    public async Task Values_that_the_state_shares_end_the_rest_only_after_a_compaction()
    {
        await using var replica = await StartAfterSnapshotAsync(snapshotMilliseconds: 100);
        await PutAsync(replica, 3, LogBytes);
        Assert.Equal(1, Count("Writing a snapshot"));
        Assert.InRange(replica.LogMemoryBytes, 1, 1000);

        await replica.ProposeAsync(new CompactCommand(replica.View.Revision), _patience);

        await ReplicaGroup.UntilAsync(() => Written == 2);
    }

    public void Dispose() => _log.Dispose();

    private int Count(string text) => _log.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    private async Task<LocalReplica> StartAfterSnapshotAsync(int snapshotMilliseconds, bool spills = false)
    {
        var options = new ReplicaOptions
        {
            Identity = new(1, 2, "test"),
            Time = _time,
            Storage = new() { SegmentBytes = 4 << 20 },
            RequestTimeout = TimeSpan.FromHours(1),
            SnapshotEntries = EntriesPerSnapshot,
            SnapshotLogBytes = LogBytes,
            HistoryMemoryBytes = spills ? 0 : long.MaxValue,
            SpillRunBytes = 256,

            // The time can jump while a turn applies a write. That must not look like a long replay.
            ReplayTimeMax = TimeSpan.FromHours(1),
        };
        using var logging = new LoggerFactory([_log]);
        var replica = await LocalReplica.StartAsync(options, _disk, logging.CreateLogger<LocalReplica>(), _patience);
        if (spills)
        {
            await PutAsync(replica, 3, bytes: 100);
            _time.Advance(options.TickInterval);
            await ReplicaGroup.UntilAsync(() => replica.SpilledBytes > 0);
        }

        _disk.Creating = _ => _time.Advance(TimeSpan.FromMilliseconds(snapshotMilliseconds));
        await PutAsync(replica, EntriesPerSnapshot, bytes: 100);
        await ReplicaGroup.UntilAsync(() => Written == 1);
        _disk.Creating = null;

        // The log writer has reported the end of the snapshot before it flushes this write.
        await PutAsync(replica, 1, bytes: 100);
        return replica;
    }

    private async Task PutAsync(LocalReplica replica, int count, int bytes)
    {
        for (var i = 0; i < count; i++)
        {
            await replica.ProposeAsync(new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[bytes])), _patience);
        }
    }
}
