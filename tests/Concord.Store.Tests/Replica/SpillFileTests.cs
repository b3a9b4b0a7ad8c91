using Concord.Mvcc.Spilling;
using Concord.Replica.Spilling;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Store;

namespace Concord.Tests.Replica;

public sealed class SpillFileTests
{
    private readonly SharedDisk _disk = new(new SimulatedDisk(1));
    private readonly List<Exception> _failures = [];
    private SpillFile _file;

    public SpillFileTests() => _file = new(_disk, blockBytes: 100, _failures.Add);

    [Fact]
    public void A_real_file_has_no_name_and_returns_its_room()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux lists the open files of a process.");
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            var path = Path.Combine(directory.FullName, SpillFile.Name);
            File.WriteAllText(path, "left by a crash");
            _file = new(new FileDisk(directory.FullName), blockBytes: 100, _failures.Add);

            var part = Write(250);
            var open = new DirectoryInfo("/proc/self/fd")
                .GetFiles()
                .Single(file => file.LinkTarget == $"{path} (deleted)");

            Assert.Empty(directory.GetFiles());
            _file.Empty();
            Assert.Equal(Content(250), File.ReadAllBytes(open.FullName));
            part.Free();
            _file.Empty();
            Assert.Empty(File.ReadAllBytes(open.FullName));
            var unread = Write(50);
            _file.Close();
            Assert.Equal(StoreFailure.ConnectionLost, Assert.Throws<StoreException>(() => Read(unread, 50)).Failure);
            Assert.Throws<StoreException>(() => Read(part, 250));
            Assert.Empty(_failures);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void Freed_blocks_are_used_again_and_an_unused_file_shrinks()
    {
        var (first, second) = (Write(250), Write(200));
        first.Free();
        var third = Write(400);
        _file.Shrink();

        Assert.Equal(600, _file.Bytes);
        Assert.Null(Read(first, 250));
        Assert.Equal(Content(200)[1..], Read(second, 200));
        Assert.Equal(Content(400)[1..], Read(third, 400));

        second.Free();
        third.Free();
        _file.Shrink();
        Assert.Equal(0, _file.Bytes);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void A_reader_never_gets_the_bytes_of_the_part_that_takes_its_blocks(int otherLength)
    {
        var part = Write(50);
        _disk.Reading = _ =>
        {
            _disk.Reading = null;
            part.Free();
            _file.Empty();
            Write(otherLength);
        };

        Assert.Null(Read(part, 50));
        Assert.Empty(_failures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_write_loses_neither_earlier_parts_nor_blocks(bool isFull)
    {
        var first = Write(100);
        _disk.Change(disk =>
            (disk.Faults.FullInNextWriteAfter, disk.Faults.FailNextFlush) = (isFull ? 7 : null, !isFull)
        );

        Assert.ThrowsAny<DiskException>(() => Write(250));
        var second = Write(300);

        Assert.Equal(400, _file.Bytes);
        Assert.Equal(Content(100)[1..], Read(first, 100));
        Assert.Equal(Content(300)[1..], Read(second, 300));
        Assert.Empty(_failures);
    }

    private static byte[] Content(int length) => [.. Enumerable.Range(length, length).Select(static i => (byte)i)];

    /// <summary>The read begins at the second byte, so it does not line up with the blocks.</summary>
    private static byte[]? Read(ISpilledBytes part, int length)
    {
        var bytes = new byte[length - 1];
        return part.TryRead(bytes, 1) ? bytes : null;
    }

    private ISpilledBytes Write(int length)
    {
        ISpilledBytes? written = null;
        _file.Write(part => (written = part).Append(Content(length)));
        return written!;
    }
}
