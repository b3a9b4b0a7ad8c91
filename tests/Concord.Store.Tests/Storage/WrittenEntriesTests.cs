using Concord.Raft;
using Concord.Simulator.Disk;
using Concord.Storage;

namespace Concord.Tests.Storage;

public sealed class WrittenEntriesTests
{
    private readonly SimulatedDisk _disk = new(1);

    [Theory]
    [InlineData(1, 64 << 10, 3)]
    [InlineData(2, 2 << 20, 3)]
    [InlineData(3, 2 << 20, 150)]
    public void Each_entry_is_read_as_it_was_written_last(int seed, int segmentBytes, int replacesOneIn)
    {
        using var storage = Open(segmentBytes);
        var (random, entries) = (new Random(seed), new List<LogEntry>());
        for (var term = 1; term <= 300; term++)
        {
            var replaced = random.Next(replacesOneIn) == 0 ? random.Next(Math.Min(12, entries.Count) + 1) : 0;
            entries.RemoveRange(entries.Count - replaced, replaced);
            LogEntry[] batch =
            [
                .. Enumerable
                    .Range(entries.Count + 1, random.Next(1, 7))
                    .Select(index => Entry(index, term, random.Next(6000))),
            ];
            storage.Log.Append(new HardState(new(term), default, default), []);
            storage.Log.Append(null, batch);
            entries.AddRange(batch);
        }

        foreach (var entry in entries)
        {
            var wanted = entries.Skip((int)entry.Index.Value - 1).Take(random.Next(1, 20)).ToList();
            var read = storage.Log.Written.Read(entry.Index, wanted[^1].Index);

            Assert.NotEmpty(read);
            Assert.Equal(wanted.Take(read.Length).Select(Describe), read.Select(Describe));
        }
    }

    [Fact]
    public void Snapshots_keep_needed_entries_unless_the_disk_is_full()
    {
        using var storage = Open(4096);
        var written = storage.Log.Written;
        written.KeepFrom(new(3));
        for (var index = 1; index <= 10; index++)
        {
            storage.Log.Append(null, [Entry(index, 1, 2000)]);
            using var snapshot = storage.Snapshots.Create(new(new(index), new(1), Membership.Of(new MemberId(1))));
            storage.AdoptSnapshot(snapshot.Commit());
        }

        Assert.Empty(written.Read(new(2), new(2)));
        Assert.Single(written.Read(new(3), new(3)));

        storage.RemoveFallback();
        Assert.Empty(written.Read(new(3), new(3)));
    }

    [Fact]
    public void A_damaged_entry_is_not_returned()
    {
        using var storage = Open(4096);
        storage.Log.Append(null, [Entry(1, 1, 200)]);
        storage.Log.Flush();

        _disk.FlipBit($"log/{_disk.List("log")[0]}", 600, 0);

        Assert.Throws<StorageDamagedException>(() => storage.Log.Written.Read(new(1), new(1)));
    }

    private static LogEntry Entry(int index, int term, int bytes) =>
        new(new(index), new(term), EntryKind.Command, Enumerable.Repeat((byte)term, bytes).ToArray());

    private static (LogEntry, uint) Describe(LogEntry entry) =>
        (entry with { Data = default }, Crc32C.Compute(entry.Data.Span));

    private ReplicaStorage Open(int segmentBytes) =>
        ReplicaStorage.Open(_disk, new(1, 1, "test"), new() { SegmentBytes = segmentBytes }, out _);
}
