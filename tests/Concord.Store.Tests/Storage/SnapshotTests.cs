using Concord.Raft;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Tests.Replica;

namespace Concord.Tests.Storage;

public sealed class SnapshotTests
{
    private readonly SimulatedDisk _disk = new(seed: 1);

    [Fact]
    public void A_snapshot_goes_to_the_disk_in_pieces_and_fails_if_one_of_them_fails()
    {
        var ends = new List<long>();
        var disk = new SharedDisk(_disk) { WritingBack = end => ends.Add(end >> 20) };
        using var storage = ReplicaStorage.Open(disk, Sample.Identity, new() { SegmentBytes = 1 << 20 }, out _);

        LogPosition written = Sample.WriteSnapshot(storage, 1, bytes: 10 << 20);

        // The eighth piece ends with a flush.
        Assert.Equal([1, 2, 3, 4, 5, 6, 7, 9, 10], ends);

        disk.WritingBack = _ => throw new DiskException("The disk has refused a piece.");
        Assert.Throws<DiskException>(() => Sample.WriteSnapshot(storage, 2, bytes: 2 << 20));
        Assert.Equal([written], storage.Snapshots.List());
        Assert.Single(disk.List("snapshots"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(256 << 10)]
    [InlineData(1_000_000)]
    public void A_snapshot_comes_back_with_its_membership(int bytes)
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        var membership = new Membership([new(1), new(2)], [new(1), new(3)], [new(4)], [new(3)], AutoLeave: true)
        {
            Context = "who is where"u8.ToArray(),
        };
        byte[] body = Sample.Bytes(bytes, 3);
        LogPosition position;
        using (SnapshotWriter writer = storage.Snapshots.Create(new SnapshotMetadata(new(7), new(2), membership)))
        {
            for (int at = 0; at < bytes; at += 33_333)
            {
                writer.Write(body.AsSpan(at, Math.Min(33_333, bytes - at)));
            }

            Assert.Equal(Crc32C.Compute(body), writer.BodyChecksum);
            position = writer.Commit();
        }

        Assert.Equal(Sample.At(7, 2), position);
        Assert.Equal(body, Sample.ReadSnapshot(storage, position));
        using SnapshotReader reader = storage.Snapshots.Open(position);
        Membership read = reader.Metadata.Membership;
        Assert.Equal(membership.Voters, read.Voters);
        Assert.Equal(membership.OutgoingVoters, read.OutgoingVoters);
        Assert.Equal(membership.Learners, read.Learners);
        Assert.Equal(membership.NextLearners, read.NextLearners);
        Assert.Equal("who is where"u8.ToArray(), read.Context.ToArray());
        Assert.True(read.AutoLeave);
    }

    [Fact]
    public void A_start_needs_no_memory_for_the_entries_that_the_snapshot_covers()
    {
        const int Many = 50_000;
        long few = AllocatedAtStart(1000);

        // An entry without data takes 40 bytes. A debug build makes some garbage for each sector.
        Assert.InRange(AllocatedAtStart(Many), 0, few + (30 * Many));

        static long AllocatedAtStart(int entries)
        {
            // A simulated disk would allocate memory for its own copies.
            var disk = new FileDisk(Directory.CreateTempSubdirectory("concord-test-").FullName);
            var options = new StorageOptions { SegmentBytes = 4 << 20 };
            try
            {
                using (var storage = ReplicaStorage.Open(disk, Sample.Identity, options, out _))
                {
                    foreach (LogEntry[] batch in Sample.Entries(1, entries + 1, bytes: 8).Chunk(100))
                    {
                        storage.Log.Append(Sample.State(1), batch);
                    }

                    storage.AdoptSnapshot(Sample.WriteSnapshot(storage, entries));
                }

                long before = GC.GetAllocatedBytesForCurrentThread();
                using var again = ReplicaStorage.Open(disk, Sample.Identity, options, out StoredState found);
                long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
                Sample.Equal([Sample.Entry(entries + 1, bytes: 8)], found.Entries);
                return allocated;
            }
            finally
            {
                Directory.Delete(disk.Root, recursive: true);
            }
        }
    }

    [Fact]
    public void A_writer_that_is_not_committed_leaves_nothing()
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        using (SnapshotWriter writer = storage.Snapshots.Create(Sample.Metadata(5)))
        {
            writer.Write(new byte[300_000]);
        }

        Assert.Empty(_disk.List("snapshots"));
    }

    [Fact]
    public void A_file_that_cannot_be_deleted_stays_until_the_next_start()
    {
        var disk = new SharedDisk(_disk);
        using (var storage = ReplicaStorage.Open(disk, Sample.Identity, Sample.Small, out _))
        {
            List<DiskException> reported = [];
            (disk.RefusesDeletes, storage.Snapshots.NotDeleted) = (true, reported.Add);
            storage.Snapshots.Create(Sample.Metadata(5)).Dispose();
            Assert.Single(reported);
        }

        Assert.Single(_disk.List("snapshots"));
        Sample.Recover(_disk);
        Assert.Empty(_disk.List("snapshots"));
    }

    [Fact]
    public void A_full_disk_fails_the_snapshot_only()
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        storage.Log.Append(null, Sample.Entries(1, 5));
        storage.Log.Flush();
        _disk.CapacityBytes = _disk.UsedBytes + 10_000;
        Assert.Throws<DiskFullException>(() => Sample.WriteSnapshot(storage, 3, bytes: 20_000));
        Assert.Empty(_disk.List("snapshots"));
        storage.Log.Append(null, [Sample.Entry(6)]);
        storage.Log.Flush();
    }

    [Fact]
    public void An_installed_snapshot_replaces_the_log()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            storage.Log.Append(Sample.State(1), Sample.Entries(1, 40));
            storage.InstallSnapshot(Sample.WriteSnapshot(storage, 1000, term: 4), Sample.State(4, commit: 1000));
            Assert.Equal(new LogIndex(1000), storage.Log.LastIndex);
            storage.Log.Append(null, Sample.Entries(1001, 3, term: 4));
            storage.Log.Flush();
        }

        StoredState recovered = Sample.Recover(_disk);
        Assert.Equal(new LogIndex(1000), recovered.Snapshot!.Index);
        Assert.Equal(Sample.State(4, commit: 1000), recovered.HardState);
        Sample.Equal(Sample.Entries(1001, 3, term: 4), recovered.Entries);
    }

    /// <summary>
    /// The next entries of the leader arrive with the snapshot. They are already committed and are written shortly
    /// after it.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crash_between_an_installed_snapshot_and_the_entries_behind_it_leaves_a_log_that_opens(
        bool isWrittenAsBefore
    )
    {
        HardState ahead = Sample.State(4, vote: 7, commit: 1002);
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            storage.Log.Append(Sample.State(1), Sample.Entries(1, 40));
            LogPosition snapshot = Sample.WriteSnapshot(storage, 1000, term: 4);
            if (isWrittenAsBefore)
            {
                storage.Log.ResetTo(snapshot, ahead);
                storage.Log.Flush();
            }
            else
            {
                storage.InstallSnapshot(snapshot, ahead);
            }
        }

        StoredState recovered = Sample.Recover(_disk);
        Assert.Equal(new LogIndex(1000), recovered.Snapshot!.Index);
        Assert.Equal(Sample.State(4, vote: 7, commit: 1000), recovered.HardState);
        Assert.Empty(recovered.Entries);

        // The log continues to work, also in new segments.
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            for (int i = 0; i < 40; i++)
            {
                storage.Log.Append(null, [Sample.Entry(1001 + i, term: 4)]);
            }

            storage.Log.Flush();
        }

        Sample.Equal(Sample.Entries(1001, 40, term: 4), Sample.Recover(_disk).Entries);
    }

    [Fact]
    public void A_local_snapshot_that_was_overtaken_is_not_adopted()
    {
        using ReplicaStorage storage = Sample.Open(_disk);
        storage.Log.Append(null, Sample.Entries(1, 40));
        LogPosition local = Sample.WriteSnapshot(storage, 30);
        storage.InstallSnapshot(Sample.WriteSnapshot(storage, 1000), Sample.State(1, commit: 1000));
        storage.AdoptSnapshot(local);
        Assert.Equal(Sample.At(1000), storage.Log.Snapshot);
    }

    [Fact]
    public void Any_flipped_bit_of_the_newest_snapshot_falls_back_to_the_one_before()
    {
        var random = new Random(3);
        SimulatedDisk original = TwoSnapshots();
        string newest = "snapshots/" + original.List("snapshots")[^1];
        int length = original.Contents(newest).Length;
        foreach (int offset in Seeds.Offsets(length))
        {
            SimulatedDisk disk = original.CloneAfterKill(1);
            disk.FlipBit(newest, offset, random.Next(8));
            using ReplicaStorage storage = Sample.Open(disk, out StoredState recovered);
            Assert.Equal(new LogIndex(20), recovered.Snapshot!.Index);
            Sample.Equal(Sample.Entries(21, 80), recovered.Entries);
            Assert.Contains(recovered.Notices, notice =>
                notice.Contains(newest + ".damaged", StringComparison.Ordinal)
            );
            Assert.Equal(Sample.SnapshotBody(20), Sample.ReadSnapshot(storage, Sample.At(20)));
        }
    }

    /// <summary>A disk reports most damage itself: it cannot read the sector any more.</summary>
    [Fact]
    public void A_newest_snapshot_that_the_disk_cannot_read_falls_back_to_the_one_before()
    {
        SimulatedDisk disk = TwoSnapshots();
        string newest = "snapshots/" + disk.List("snapshots")[^1];
        disk.Faults.UnreadableFile = newest;
        using (ReplicaStorage storage = Sample.Open(disk.CloneAfterKill(1)))
        {
            Assert.Equal(Sample.At(60), storage.Log.Snapshot);
        }

        using ReplicaStorage fallback = Sample.Open(disk, out StoredState recovered);
        Assert.Equal(new LogIndex(20), recovered.Snapshot!.Index);
        Sample.Equal(Sample.Entries(21, 80), recovered.Entries);
        Assert.Contains(recovered.Notices, notice =>
            notice.Contains(newest + ".damaged", StringComparison.Ordinal)
            && notice.Contains("input/output error", StringComparison.Ordinal)
        );
    }

    /// <summary>The member still runs, so it must not end because its disk is full and partly unreadable.</summary>
    [Fact]
    public void The_fallback_stays_if_the_disk_cannot_read_the_newest_snapshot()
    {
        SimulatedDisk disk = TwoSnapshots();
        using ReplicaStorage storage = Sample.Open(disk);
        disk.Faults.UnreadableFile = "snapshots/" + disk.List("snapshots")[^1];
        Assert.Throws<StorageDamagedException>(() => storage.RemoveFallback());
        Assert.Equal([Sample.At(60), Sample.At(20)], storage.Snapshots.List());
    }

    [Fact]
    public void The_fallback_stays_if_the_newest_snapshot_is_missing()
    {
        SimulatedDisk disk = TwoSnapshots();
        using ReplicaStorage storage = Sample.Open(disk);
        disk.Delete("snapshots/" + disk.List("snapshots")[^1]);

        Assert.Throws<StorageDamagedException>(() => storage.RemoveFallback());
        Assert.Equal([Sample.At(20)], storage.Snapshots.List());
    }

    [Fact]
    public void A_fallback_is_remembered_and_the_next_snapshot_is_taken_from_there()
    {
        SimulatedDisk disk = TwoSnapshots();
        disk.Cut("snapshots/" + disk.List("snapshots")[^1], 100);
        using (ReplicaStorage storage = Sample.Open(disk, out StoredState recovered))
        {
            Assert.Equal(2, recovered.Notices.Count);
            storage.AdoptSnapshot(Sample.WriteSnapshot(storage, 40));
        }

        StoredState again = Sample.Recover(disk);
        Assert.Equal(new LogIndex(40), again.Snapshot!.Index);
        Assert.Empty(again.Notices);
    }

    [Fact]
    public void Without_any_good_snapshot_the_start_is_refused()
    {
        SimulatedDisk disk = TwoSnapshots();
        foreach (string name in disk.List("snapshots"))
        {
            disk.FlipBit("snapshots/" + name, 300, 1);
        }

        Assert.Throws<StorageDamagedException>(() => Sample.Recover(disk));
        foreach (string name in disk.List("snapshots"))
        {
            disk.Lose("snapshots/" + name);
        }

        Assert.Contains(
            "missing",
            Assert.Throws<StorageDamagedException>(() => Sample.Recover(disk)).Found,
            StringComparison.Ordinal
        );
    }

    /// <summary>The earlier log does not lead to the installed snapshot, so none of it can be used again.</summary>
    [Fact]
    public void An_installed_snapshot_leaves_nothing_from_before_it()
    {
        SimulatedDisk disk = TwoSnapshots();
        using ReplicaStorage storage = Sample.Open(disk);
        storage.InstallSnapshot(Sample.WriteSnapshot(storage, 1000), Sample.State(1, commit: 1000));
        Assert.Equal([Sample.At(1000)], storage.Snapshots.List());
        Assert.Equal(1, storage.Log.SegmentCount);
    }

    [Fact]
    public void A_damaged_installed_snapshot_has_nothing_to_fall_back_to()
    {
        SimulatedDisk disk = TwoSnapshots();
        using (ReplicaStorage storage = Sample.Open(disk))
        {
            storage.InstallSnapshot(Sample.WriteSnapshot(storage, 1000), Sample.State(1, commit: 1000));
        }

        disk.FlipBit("snapshots/" + disk.List("snapshots")[^1], 300, 1);
        Assert.Throws<StorageDamagedException>(() => Sample.Recover(disk));
    }

    /// <summary>There is no older snapshot to fall back to, so the whole log stays until there is one.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_first_snapshot_that_is_damaged_or_missing_costs_nothing(bool isMissing)
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            for (int i = 1; i <= 100; i++)
            {
                storage.Log.Append(Sample.State(1), [Sample.Entry(i)]);
            }

            storage.Log.Flush();
            storage.AdoptSnapshot(Sample.WriteSnapshot(storage, 90));
            Assert.True(storage.Log.SegmentCount > 3);
        }

        string first = "snapshots/" + Assert.Single(_disk.List("snapshots"));
        if (isMissing)
        {
            _disk.Lose(first);
        }
        else
        {
            _disk.FlipBit(first, 300, 1);
        }

        using (ReplicaStorage storage = Sample.Open(_disk, out StoredState recovered))
        {
            Assert.Null(recovered.Snapshot);
            Sample.Equal(Sample.Entries(1, 100), recovered.Entries);
            Assert.Contains(recovered.Notices, static notice =>
                notice.Contains("nothing is lost", StringComparison.Ordinal)
            );
            storage.AdoptSnapshot(Sample.WriteSnapshot(storage, 95));
        }

        StoredState again = Sample.Recover(_disk);
        Assert.Equal(new LogIndex(95), again.Snapshot!.Index);
        Assert.Empty(again.Notices);
    }

    /// <summary>
    /// This happens after a return to an older release. The data is good, and a member that took it for damaged would
    /// discard it.
    /// </summary>
    [Fact]
    public void A_snapshot_of_another_format_version_is_refused_and_left_as_it_is()
    {
        SimulatedDisk disk = TwoSnapshots();
        var names = disk.List("snapshots");
        string newest = "snapshots/" + names[^1];
        byte[] header = disk.Contents(newest);
        const int VersionAt = 8;
        const int PreludeBytes = 16;
        int end = PreludeBytes + BitConverter.ToInt32(header, VersionAt + sizeof(int));
        Change(VersionAt, BitConverter.GetBytes(3));
        Change(end - sizeof(uint), BitConverter.GetBytes(Crc32C.Compute(header.AsSpan(0, end - sizeof(uint)))));

        var error = Assert.Throws<StorageMismatchException>(() => Sample.Recover(disk));

        Assert.Contains("format version 3; this program reads version 2", error.Message, StringComparison.Ordinal);
        Assert.Equal(names, disk.List("snapshots"));

        void Change(int at, byte[] bytes)
        {
            for (int bit = 0; bit < 8 * bytes.Length; bit++)
            {
                if (((bytes[bit / 8] ^ header[at + bit / 8]) >> (bit % 8) & 1) != 0)
                {
                    disk.FlipBit(newest, at + bit / 8, bit % 8);
                }
            }

            bytes.CopyTo(header, at);
        }
    }

    [Fact]
    public void The_fallback_can_be_given_up_for_room()
    {
        SimulatedDisk disk = TwoSnapshots();
        using (ReplicaStorage storage = Sample.Open(disk))
        {
            long used = disk.UsedBytes;
            Assert.True(storage.RemoveFallback() >= 2);
            Assert.True(disk.UsedBytes < used - Sample.Small.SegmentBytes);
            Assert.Equal([Sample.At(60)], storage.Snapshots.List());
        }

        Sample.Equal(Sample.Entries(61, 40), Sample.Recover(disk).Entries);
    }

    [Fact]
    public void A_received_snapshot_that_was_not_adopted_is_removed()
    {
        SimulatedDisk disk = TwoSnapshots();
        using (ReplicaStorage storage = Sample.Open(disk))
        {
            Sample.WriteSnapshot(storage, 5000, term: 9);
        }

        StoredState recovered = Sample.Recover(disk);
        Assert.Equal(new LogIndex(60), recovered.Snapshot!.Index);
        Assert.Contains("not yet adopted", Assert.Single(recovered.Notices), StringComparison.Ordinal);
        Assert.Equal(2, disk.List("snapshots").Count);
    }

    [Fact]
    public void Entries_keep_their_data_when_the_only_snapshot_file_is_not_adopted()
    {
        using (ReplicaStorage storage = Sample.Open(_disk))
        {
            storage.Log.Append(null, Sample.Entries(1, 5));
            storage.Log.Flush();
            Sample.WriteSnapshot(storage, 5000, term: 9);
        }

        Sample.Equal(Sample.Entries(1, 5), Sample.Recover(_disk).Entries);
    }

    /// <summary>A log of a hundred entries with snapshots at 20 and 60.</summary>
    private static SimulatedDisk TwoSnapshots()
    {
        var disk = new SimulatedDisk(1);
        using ReplicaStorage storage = Sample.Open(disk);
        for (int i = 1; i <= 100; i++)
        {
            storage.Log.Append(null, [Sample.Entry(i)]);
        }

        storage.Log.Flush();
        storage.AdoptSnapshot(Sample.WriteSnapshot(storage, 20));
        storage.AdoptSnapshot(Sample.WriteSnapshot(storage, 60));
        return disk;
    }
}
