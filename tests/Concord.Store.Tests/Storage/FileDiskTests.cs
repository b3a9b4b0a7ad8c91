using Concord.Storage;

namespace Concord.Tests.Storage;

/// <summary>The same storage on the real file system.</summary>
public sealed class FileDiskTests : IDisposable
{
    private static readonly StorageOptions Options = new() { SegmentBytes = 1 << 20 };

    private readonly string _root = Path.Combine(Path.GetTempPath(), $"concord-storage-{Guid.NewGuid():n}");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Entries_snapshots_and_segments_come_back()
    {
        var disk = new FileDisk(Path.Combine(_root, "a", "b"));
        for (int round = 0; round < 3; round++)
        {
            using ReplicaStorage storage = ReplicaStorage.Open(
                disk,
                Sample.Identity,
                Options,
                out StoredState recovered
            );
            Assert.Empty(recovered.Notices);
            Assert.Equal(round * 600, storage.Log.LastIndex.Value);
            Sample.Equal(round == 0 ? [] : Sample.Entries((round * 600) - 9, 10, bytes: 1000), recovered.Entries);
            storage.Log.Append(Sample.State(round + 1), Sample.Entries((round * 600) + 1, 600, bytes: 1000));
            storage.Log.Flush();
            if (storage.Log.NeedsSegment)
            {
                storage.Log.PrepareSegment();
            }

            storage.AdoptSnapshot(Sample.WriteSnapshot(storage, storage.Log.LastIndex.Value - 10, bytes: 400_000));
        }

        Assert.Equal(2, disk.List("snapshots").Count);
        Assert.InRange(disk.FreeBytes, 1, long.MaxValue);
    }

    [Fact]
    public void Segments_have_their_size_from_the_start()
    {
        var disk = new FileDisk(_root);
        ReplicaStorage.Open(disk, Sample.Identity, Options, out _).Dispose();
        Assert.Equal(1 << 20, new FileInfo(Path.Combine(_root, "log", disk.List("log")[0])).Length);
    }

    [Fact]
    public void The_end_of_the_data_is_behind_all_written_bytes_even_before_a_flush()
    {
        using IDiskFile file = new FileDisk(_root).Create("segment");
        file.Preallocate(8 << 20);
        file.Write([1], 0);
        file.Write([1], 3 << 20);

        Assert.InRange(file.FindEndOfData(), (3 << 20) + 1, 8 << 20);
    }

    [Fact]
    public void A_hole_at_the_end_of_a_file_is_no_data()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux is asked for holes.");
        using IDiskFile file = new FileDisk(_root).Create("segment");
        file.Preallocate(8 << 20);
        file.Write([1], 0);

        Assert.InRange(file.FindEndOfData(), 1, 4 << 20);
    }

    [Fact]
    public void Starts_do_not_turn_the_hole_behind_the_log_into_data()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux is asked for holes.");
        var disk = new FileDisk(_root);
        for (int start = 0; start < 20; start++)
        {
            ReplicaStorage.Open(disk, Sample.Identity, Options with { SegmentBytes = 32 << 20 }, out _).Dispose();
        }

        using IDiskFile segment = disk.Open($"log/{disk.List("log")[0]}", writable: false);
        Assert.InRange(segment.FindEndOfData(), 1, 16 << 20);
    }

    /// <summary>Recovery skips the zeros at the end of a segment, but not a sector behind them.</summary>
    [Fact]
    public void Damage_far_behind_the_end_of_the_log_is_found()
    {
        var disk = new FileDisk(_root);
        ReplicaStorage.Open(disk, Sample.Identity, Options, out _).Dispose();
        using (IDiskFile segment = disk.Open($"log/{disk.List("log")[0]}", writable: true))
        {
            segment.Write([.. Enumerable.Repeat(byte.MaxValue, 512)], Options.SegmentBytes - 512);
        }

        var damage = Assert.Throws<StorageDamagedException>(() =>
            ReplicaStorage.Open(disk, Sample.Identity, Options, out _)
        );
        Assert.Contains("sector 2047 was written completely", damage.Message, StringComparison.Ordinal);
    }

    /// <summary>A backup has every value, and may be in a directory that all users can read.</summary>
    [Fact]
    public void Only_the_owner_may_read_a_new_file()
    {
        new FileDisk(_root).Create("backup").Dispose();

        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(
                UnixFileMode.UserRead | UnixFileMode.UserWrite,
                File.GetUnixFileMode(Path.Combine(_root, "backup"))
            );
        }
    }

    /// <summary>Another user could open the file before a change of its mode, and read what is written later.</summary>
    [Fact]
    public async Task A_new_file_has_its_mode_from_the_first_moment()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not report the changes of files in order.");
        var disk = new FileDisk(_root);
        var changed = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(_root) { NotifyFilter = NotifyFilters.Attributes };
        watcher.Changed += (_, change) => changed.TrySetResult(change.Name);
        watcher.EnableRaisingEvents = true;

        disk.Create("backup").Dispose();
        disk.Create("later").Dispose();
        File.SetAttributes(Path.Combine(_root, "later"), FileAttributes.ReadOnly);

        Assert.Equal("later", await changed.Task.WaitAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public void A_lock_file_that_cannot_be_opened_is_not_blamed_on_another_process()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs symbolic links");
        var disk = new FileDisk(_root);

        // A link to itself gives the same kind of exception as a read-only or full volume.
        File.CreateSymbolicLink(Path.Combine(_root, "lock"), "lock");

        DiskException error = Assert.Throws<DiskException>(() => disk.Lock("lock"));
        Assert.DoesNotContain("process", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_owner_is_refused_with_the_remedy()
    {
        var disk = new FileDisk(_root);
        using (ReplicaStorage.Open(disk, Sample.Identity, Options, out _))
        {
            DiskInUseException error = Assert.Throws<DiskInUseException>(() =>
                ReplicaStorage.Open(new FileDisk(_root), Sample.Identity, Options, out _)
            );
            Assert.Contains(_root, error.Message, StringComparison.Ordinal);
            Assert.Contains("Stop that process", error.Message, StringComparison.Ordinal);
        }

        ReplicaStorage.Open(disk, Sample.Identity, Options, out _).Dispose();
    }

    [Fact]
    public void Another_member_is_refused()
    {
        var disk = new FileDisk(_root);
        ReplicaStorage.Open(disk, Sample.Identity, Options, out _).Dispose();
        Assert.Throws<StorageMismatchException>(() =>
            ReplicaStorage.Open(disk, Sample.Identity with { MemberId = 9 }, Options, out _)
        );
        Assert.Equal(Sample.Identity, MemberFile.TryRead(disk));
    }

    [Fact]
    public void Errors_name_the_operation_and_the_file()
    {
        var disk = new FileDisk(_root);
        string message = Assert.Throws<DiskException>(() => disk.Open("nothing", writable: false)).Message;
        Assert.Contains("open", message, StringComparison.Ordinal);
        Assert.Contains("nothing", message, StringComparison.Ordinal);
        Assert.Throws<DiskException>(() => disk.FlushDirectory("nothing"));
        using IDiskFile file = disk.Create("there");
        Assert.Throws<DiskException>(() => disk.Create("there"));
    }

    [Fact]
    public void A_full_disk_is_distinguished_from_other_errors()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/dev/full"), "needs a device that is always full");
        Directory.CreateDirectory(_root);
        File.CreateSymbolicLink(Path.Combine(_root, "full"), "/dev/full");
        using IDiskFile file = new FileDisk(_root).Open("full", writable: true);
        Assert.Throws<DiskFullException>(() => file.Write(new byte[1], 0));
    }
}
