using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

public sealed class SnapshotScheduleTests
{
    private static readonly Command LongPut = NodeDriver.Put("key", new string('v', 10_000));

    private readonly SnapshotSchedule _schedule = new(
        new()
        {
            SnapshotEntries = 100,
            SnapshotLogBytes = 50_000,
            SnapshotStateShare = 4,
            SnapshotLogBytesMax = 200_000,
        },
        LogIndex.Zero
    );

    private long _index;

    [Fact]
    public void A_small_state_is_written_after_so_many_entries()
    {
        Count(99, 10);
        Assert.False(_schedule.IsDue(stateBytes: 1000));
        Count(1, 10);
        Assert.True(_schedule.IsDue(stateBytes: 1000));
    }

    [Fact]
    public void A_large_state_waits_until_the_log_is_worth_it_but_not_for_ever()
    {
        Count(1000, 68);
        Assert.False(_schedule.IsDue(stateBytes: 1_000_000));
        Assert.True(_schedule.IsDue(stateBytes: 400_000));
        Count(1000, 68);
        Assert.True(_schedule.IsDue(stateBytes: long.MaxValue));
    }

    [Fact]
    public void Short_entries_do_not_wait_for_their_share_of_the_state_when_they_take_too_much_memory()
    {
        var options = new NodeOptions { SnapshotEntries = 10, UntrimmedBytesMax = 20 * LogEntry.MemoryBytesMin };
        var schedule = new SnapshotSchedule(options, LogIndex.Zero);
        for (var index = 1; index <= 20; index++)
        {
            Assert.False(schedule.IsDue(stateBytes: 1_000_000));
            schedule.Count(new LogEntry(new(index), new(1), EntryKind.Command, new byte[1]));
        }

        Assert.True(schedule.IsDue(stateBytes: 1_000_000));
    }

    [Fact]
    public void Few_large_entries_are_enough()
    {
        Count(3, 20_000);
        Assert.True(_schedule.IsDue(stateBytes: 60_000));
    }

    [Fact]
    public void Entries_applied_during_a_snapshot_count_for_the_next_one()
    {
        Count(100, 10);
        _schedule.Begin(new(_index));
        Assert.False(_schedule.IsDue(0));
        Count(60, 10);
        _schedule.End(succeeded: true);

        Assert.Equal(60, _schedule.Entries);
        Assert.False(_schedule.IsDue(0));
        Count(40, 10);
        Assert.True(_schedule.IsDue(0));
    }

    [Fact]
    public void A_snapshot_that_failed_is_due_as_before()
    {
        Count(100, 10);
        _schedule.Begin(new(_index));
        _schedule.End(succeeded: false);

        Assert.True(_schedule.IsDue(0));
    }

    [Fact]
    public void Puts_let_a_snapshot_wait_until_the_log_is_as_long_as_that_of_the_largest_state()
    {
        var node = WithPuts(39);
        Assert.True(node.Core.Snapshots.MayWait);

        node.Do(LongPut);
        Assert.False(node.Core.Snapshots.MayWait);
    }

    [Fact]
    public void Commands_whose_bytes_the_state_does_not_keep_end_the_wait_sooner()
    {
        var node = WithPuts(10);
        var refused = NodeDriver.Put("key", new string('v', 10_000), new LeaseId(7));
        for (var i = 0; i < 5; i++)
        {
            Assert.True(node.Core.Snapshots.MayWait);
            Assert.Equal(StoreError.LeaseNotFound, node.Do(refused).Error);
        }

        Assert.False(node.Core.Snapshots.MayWait);
    }

    [Fact]
    public void A_compaction_ends_the_wait_because_only_the_log_keeps_the_old_values_then()
    {
        var node = WithPuts(10);
        Assert.InRange(node.Core.Snapshots.OwnMemoryBytes, 400, 1000);

        node.Do(new CompactCommand(node.Core.View.Revision));

        Assert.InRange(node.Core.Snapshots.OwnMemoryBytes, 100_000, 102_000);
        Assert.False(node.Core.Snapshots.MayWait);
    }

    [Theory]
    [InlineData(false, 40)]
    [InlineData(true, 40 + LogEntry.MemoryBytesMin)]
    public void A_snapshot_leaves_the_memory_of_the_later_entries(bool compacts, long expected)
    {
        var node = WithPuts(10);
        var (snapshot, view) = node.Core.BeginSnapshot();
        if (compacts)
        {
            node.Do(new CompactCommand(view.Revision));
        }

        node.Do(LongPut);
        node.Core.EndSnapshot(snapshot, succeeded: true);

        Assert.Equal(expected, node.Core.Snapshots.OwnMemoryBytes);
    }

    private static NodeDriver WithPuts(int count)
    {
        var node = NodeDriver.Leading(new() { SnapshotLogBytes = 50_000, QuotaBytes = 4 * 400_000 });
        for (; count > 0; count--)
        {
            node.Do(LongPut);
        }

        return node;
    }

    private void Count(int entries, int bytes)
    {
        for (; entries > 0; entries--)
        {
            _schedule.Count(new LogEntry(new(++_index), new(1), EntryKind.Command, new byte[bytes]));
        }
    }
}
