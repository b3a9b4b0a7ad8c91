using Concord.Raft;
using Concord.Simulator.Disk;
using Concord.Storage;

namespace Concord.Tests.Storage;

public sealed class LogFailureTests
{
    private readonly SimulatedDisk _disk = new(seed: 1);

    [Fact]
    public void A_failed_flush_is_final()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            storage.Log.Append(null, Sample.Entries(1, 3));
            storage.Log.Flush();
            storage.Log.Append(null, Sample.Entries(4, 3));
            _disk.Faults.FailNextFlush = true;
            string message = Assert.Throws<StorageFailedException>(storage.Log.Flush).Message;
            Assert.Contains("Stop this process", message, StringComparison.Ordinal);
            Assert.Equal(message, Assert.Throws<StorageFailedException>(storage.Log.Flush).Message);
            Assert.Equal(
                message,
                Assert.Throws<StorageFailedException>(() => storage.Log.Append(null, [Sample.Entry(7)])).Message
            );
            Assert.Equal(
                message,
                Assert.Throws<StorageFailedException>(() => storage.Log.ResetTo(Sample.At(9), default)).Message
            );
            Assert.Equal(
                message,
                Assert.Throws<StorageFailedException>(() => storage.Log.RecordSnapshot(Sample.At(2))).Message
            );
            Assert.Equal(
                message,
                Assert.Throws<StorageFailedException>(() => storage.Log.DropBefore(new LogIndex(1))).Message
            );
            Assert.Equal(message, Assert.Throws<StorageFailedException>(storage.Log.PrepareSegment).Message);
        }

        Sample.Equal(Sample.Entries(1, 3), Sample.Recover(_disk.CloneAfterCrash(1, CrashLoss.Everything)).Entries);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void A_restart_after_a_failed_flush_makes_all_that_it_finds_durable(int flushedBatches)
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            for (int index = 1; index <= 6; index++)
            {
                storage.Log.Append(null, [Sample.Entry(index)]);
                if (index <= flushedBatches)
                {
                    storage.Log.Flush();
                }
            }

            _disk.Faults.FailNextFlush = true;
            Assert.Throws<StorageFailedException>(storage.Log.Flush);
        }

        // The flush of the first restart fails too. The three before it are those of the directories.
        _disk.Faults.FailFlushNumber = _disk.Flushes + 4;
        Assert.Contains(
            ".log",
            Assert.Throws<DiskException>(() => Sample.Recover(_disk)).Message,
            StringComparison.Ordinal
        );

        Sample.Equal(Sample.Entries(1, 6), Sample.Recover(_disk).Entries);
        Sample.Equal(Sample.Entries(1, 6), Sample.Recover(_disk.CloneAfterCrash(1, CrashLoss.Everything)).Entries);
    }

    [Fact]
    public void A_restart_does_not_continue_after_entries_that_the_cache_has_just_lost()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            storage.Log.Append(null, [Sample.Entry(1)]);
            storage.Log.Flush();
            storage.Log.Append(null, [Sample.Entry(2)]);
            _disk.Faults.FailNextFlush = true;
            Assert.Throws<StorageFailedException>(storage.Log.Flush);
        }

        _disk.Faults.EvictsBeforeWriting = true;

        string message = Assert.Throws<DiskException>(() => Sample.Recover(_disk)).Message;
        Assert.Contains("changed at byte 1024", message, StringComparison.Ordinal);
        Sample.Equal([Sample.Entry(1)], Sample.Recover(_disk).Entries);
    }

    [Fact]
    public void A_restart_needs_room_only_for_the_writes_of_the_last_flush()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            foreach (LogEntry entry in Sample.Entries(1, 10))
            {
                storage.Log.Append(null, [entry]);
                storage.Log.Flush();
            }
        }

        _disk.Faults.FullInNextWriteAfter = Sector.Size;

        Sample.Equal(Sample.Entries(1, 10), Sample.Recover(_disk).Entries);
    }

    /// <param name="flush">The first flush is that of the allocated file, and the second that of its header.</param>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_full_disk_that_only_the_flush_of_a_new_segment_reports_is_not_final(int flush)
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            FillSegment(storage.Log);
            (_disk.Faults.FlushesFailForRoom, _disk.Faults.FailNextFlush) = (true, true);
            Assert.Throws<DiskFullException>(storage.Log.PrepareSegment);
            _disk.Faults.FailFlushNumber = _disk.Flushes + flush;
            Assert.Throws<DiskFullException>(() => storage.Log.Append(null, [Sample.Entry(14)]));

            storage.Log.Append(null, [Sample.Entry(14)]);
            storage.Log.Flush();
        }

        Sample.Equal(Sample.Entries(1, 14), Sample.Recover(_disk.CloneAfterCrash(1, CrashLoss.Everything)).Entries);
    }

    [Fact]
    public void A_failed_flush_of_entries_is_final_on_a_full_disk_too()
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        storage.Log.Append(null, [Sample.Entry(1)]);
        (_disk.Faults.FlushesFailForRoom, _disk.Faults.FailNextFlush) = (true, true);

        Assert.Throws<StorageFailedException>(storage.Log.Flush);
        Assert.Throws<StorageFailedException>(storage.Log.Flush);
    }

    [Theory]
    [InlineData(28, true)]
    [InlineData(5, false)]
    public void A_failed_flush_says_whether_the_disk_is_full(int number, bool isFull)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs the error numbers of Unix");

        Assert.All(
            [DiskErrors.FailedFlush("flush", "a", number), DiskErrors.FailedFlush("a", new IOException("", number))],
            error => Assert.Equal(isFull, Assert.IsType<DiskException>(error).LacksRoom)
        );
    }

    [Fact]
    public void A_failed_write_is_final()
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        _disk.Faults.FailNextWrite = true;
        Assert.Throws<StorageFailedException>(() => storage.Log.Append(null, [Sample.Entry(1)]));
        Assert.Throws<StorageFailedException>(storage.Log.Flush);
    }

    [Fact]
    public void A_flush_that_fails_while_a_segment_starts_is_final()
    {
        // These are, in order, the old segment, the allocated file, its header, the directory, and the end of the old
        // segment.
        const int FlushesOfARoll = 5;
        for (int which = 1; which <= FlushesOfARoll; which++)
        {
            FailWhileASegmentStarts(which);
        }
    }

    private static void FailWhileASegmentStarts(int which)
    {
        var disk = new SimulatedDisk(which);
        using ReplicaStorage storage = Sample.Open(disk);
        FillSegment(storage.Log);
        storage.Log.Append(Sample.State(1), []);
        LogEntry[] large = Sample.Entries(storage.Log.LastIndex.Value + 1, 1, bytes: 3000);
        disk.Faults.FailFlushNumber = disk.Flushes + which;
        Assert.Throws<StorageFailedException>(() => storage.Log.Append(null, large));
        Assert.Throws<StorageFailedException>(storage.Log.Flush);
    }

    [Fact]
    public void On_a_full_disk_nothing_of_the_batch_is_kept_and_appends_go_on_when_there_is_room()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            _disk.CapacityBytes = _disk.UsedBytes + 1000;
            int refused = 0;
            for (int i = 1; i <= 100; )
            {
                try
                {
                    storage.Log.Append(null, [Sample.Entry(i)]);
                    storage.Log.Flush();
                    i++;
                }
                catch (DiskFullException)
                {
                    Assert.Equal(new LogIndex(i - 1), storage.Log.LastIndex);
                    refused++;
                    if (refused % 3 == 0)
                    {
                        _disk.CapacityBytes += Sample.Small.SegmentBytes;
                    }
                }
            }

            Assert.True(refused > 10);
        }

        Sample.Equal(Sample.Entries(1, 100), Sample.Recover(_disk).Entries);
    }

    [Fact]
    public void On_a_full_disk_votes_and_snapshots_are_still_recorded()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            FillSegment(storage.Log);
            LogPosition snapshot = Sample.WriteSnapshot(storage, 5);
            _disk.CapacityBytes = _disk.UsedBytes;
            Assert.Throws<DiskFullException>(() =>
                storage.Log.Append(null, [Sample.Entry(storage.Log.LastIndex.Value + 1)])
            );
            storage.AdoptSnapshot(snapshot);
        }

        Assert.Equal(new LogIndex(5), Sample.Recover(_disk).Snapshot!.Index);
    }

    [Fact]
    public void A_write_that_runs_out_of_space_half_way_leaves_nothing_behind() => Seeds.Run(60, seed =>
        {
            var disk = new SimulatedDisk(seed);
            var random = new Random(seed);
            LogEntry[] expected = Sample.Entries(1, 2, bytes: 300);
            using (ReplicaStorage storage = Sample.Open(disk))
            {
                storage.Log.Append(null, expected);
                storage.Log.Flush();
                disk.Faults.FullInNextWriteAfter = random.Next(3000);
                Assert.Throws<DiskFullException>(() =>
                    storage.Log.Append(null, Sample.Entries(3, 1, term: 1, bytes: 3000))
                );
                storage.Log.Append(null, Sample.Entries(3, 1, term: 2, bytes: random.Next(1500)));
                if (random.Next(2) == 0)
                {
                    storage.Log.Flush();
                }

                disk = disk.CloneAfterCrash(seed, storage.Log.HasUnflushed ? CrashLoss.Random : CrashLoss.Everything);
                IReadOnlyList<LogEntry> found = Sample.Recover(disk).Entries;
                Sample.Equal(expected, found.Take(2));
                Assert.True(found.Count == 2 ? storage.Log.HasUnflushed : found[2].Term == new Term(2));
            }
        });

    /// <summary>Appends until only the reserve is left.</summary>
    private static void FillSegment(LogStore log)
    {
        for (int i = 0; i < 14 - 1; i++)
        {
            log.Append(null, [Sample.Entry(log.LastIndex.Value + 1)]);
        }

        Assert.Equal(1, log.SegmentCount);
        log.Flush();
    }
}
