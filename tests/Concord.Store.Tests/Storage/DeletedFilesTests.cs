using System.Diagnostics;
using Concord.Storage;
using Concord.Tests.Client;

namespace Concord.Tests.Storage;

/// <summary>These tests use real files, and make the steps themselves.</summary>
/// <remarks>They run alone, because a process that another test starts has all open files for a moment.</remarks>
[Collection(nameof(DeletedFilesTests))]
[CollectionDefinition(nameof(DeletedFilesTests), DisableParallelization = true)]
public sealed class DeletedFilesTests : IDisposable
{
    private const int Step = DeletedFiles.StepBytes;

    private readonly string _root = Path.Combine(Path.GetTempPath(), $"concord-deleted-{Guid.NewGuid():n}");
    private readonly DeletedFiles _deleted;
    private readonly FileDisk _disk;
    private long _freeBytes = long.MaxValue;
    private int _threads;

    public DeletedFilesTests()
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && new DriveInfo(Path.GetTempPath()).DriveFormat is "ext4" or "xfs" or "btrfs",
            "Other file systems free a file at once."
        );
        _deleted = new(() => _freeBytes, _ => _threads++);
        _disk = new(_root, _deleted);
    }

    public void Dispose()
    {
        _deleted.FreeAll();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void A_file_loses_its_name_at_once_and_its_room_in_steps()
    {
        Delete(Create("old"));

        Assert.Empty(_disk.List(""));
        Assert.Equal([3 * Step], OpenDeletedLengths());
        Assert.True(_deleted.Step());
        Assert.Equal([2 * Step], OpenDeletedLengths());
        Assert.True(_deleted.Step());
        Assert.True(_deleted.Step());
        Assert.Empty(OpenDeletedLengths());
        Assert.False(_deleted.Step());
    }

    [Fact]
    public void A_file_stays_whole_while_a_power_loss_could_bring_its_name_back()
    {
        _disk.CreateDirectory("other");
        _deleted.Flush(_root, _ => _disk.DeleteGradually(Create("deleted-during-the-flush")));
        _disk.FlushDirectory("other");
        Assert.Throws<DiskException>(() => _deleted.Flush(_root, _ => throw new DiskException("The flush failed.")));

        Assert.False(_deleted.Step());
        Assert.Equal([3 * Step], OpenDeletedLengths());
    }

    [Fact]
    public void A_reader_gets_the_whole_file()
    {
        using IDiskFile reader = _disk.Open(Create("old"), writable: false);
        Delete("old");

        Assert.True(_deleted.Step());

        Assert.Equal((3 * Step, 0), (reader.Length, _deleted.Bytes));
    }

    [Fact]
    public void A_backup_with_a_hard_link_stays_whole()
    {
        var backup = Path.Combine(_root, "backup");
        using var link = Process.Start("ln", [Path.Combine(_root, Create("old")), backup]);
        link.WaitForExit();
        Delete("old");

        Assert.True(_deleted.Step());

        Assert.Equal((3 * Step, 0), (new FileInfo(backup).Length, _deleted.Bytes));
    }

    [Fact]
    public void The_room_is_freed_at_once_when_the_disk_gets_full()
    {
        _freeBytes = DeletedFiles.FreeBytesMin + (3 * Step);
        Delete(Create("first"));
        Assert.Equal([3 * Step], OpenDeletedLengths());

        _freeBytes--;
        _deleted.Step();
        Assert.Empty(OpenDeletedLengths());

        Delete(Create("second"));
        Assert.Empty(OpenDeletedLengths());
    }

    [Fact]
    public void The_steps_are_long_while_files_are_deleted_faster_than_they_are_freed()
    {
        Delete(Create("first", 10 * Step));
        Delete(Create("second"));
        _deleted.Step();
        Assert.Equal([3 * Step, 6 * Step], OpenDeletedLengths());

        while (_deleted.Step()) { }

        _disk.DeleteGradually(Create("third", 10 * Step));
        Delete(Create("fourth"));
        _deleted.Step();
        Assert.Equal([3 * Step, 9 * Step], OpenDeletedLengths());
    }

    [Fact]
    public void A_file_on_another_file_system_is_freed_at_once()
    {
        Assert.SkipUnless(
            Directory.Exists("/dev/shm") && new DriveInfo("/dev/shm").DriveFormat == "tmpfs",
            "needs a file system in memory"
        );
        var path = Path.Combine("/dev/shm", Path.GetFileName(_root));
        File.WriteAllBytes(path, new byte[Step + 1]);

        _deleted.Delete(path);

        Assert.False(File.Exists(path));
        Assert.Empty(OpenDeletedLengths());
    }

    [Fact]
    public void Only_the_newest_files_are_kept_open()
    {
        int[] lengths = [.. Enumerable.Range(Step + 1, DeletedFiles.FilesMax + 2)];
        foreach (var length in lengths)
        {
            Delete(Create("old", length));
        }

        Assert.Equal(lengths[2..], OpenDeletedLengths());
    }

    [Fact]
    public void One_thread_runs_at_a_time()
    {
        Delete(Create("first"));
        Delete(Create("second"));
        Assert.Equal(1, _threads);

        while (_deleted.Step()) { }

        Delete(Create("third"));
        Assert.Equal(2, _threads);
    }

    [Fact]
    public async Task The_thread_frees_all_room()
    {
        var deleted = new DeletedFiles(() => _freeBytes, DeletedFiles.StartThread);
        var disk = new FileDisk(_root, deleted);
        disk.DeleteGradually(Create("old"));
        Assert.Equal(3 * Step, deleted.Bytes);

        disk.FlushDirectory("");

        await Wait.UntilAsync(() => deleted.Bytes == 0, "the room is free");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_room_is_freed_at_once_without_a_thread_or_if_the_free_room_is_unknown(bool lacksThread)
    {
        var deleted = lacksThread
            ? new DeletedFiles(() => _freeBytes, _ => throw new InsufficientMemoryException())
            : new DeletedFiles(() => throw new DiskException("The disk does not answer."), _ => _threads++);
        var disk = new FileDisk(_root, deleted);

        disk.DeleteGradually(Create("old"));
        disk.FlushDirectory("");

        Assert.Empty(disk.List(""));
        Assert.Empty(OpenDeletedLengths());
    }

    [Fact]
    public void A_new_snapshot_frees_old_files_in_steps_and_a_full_disk_frees_them_at_once()
    {
        using var storage = ReplicaStorage.Open(_disk, Sample.Identity, new() { SegmentBytes = 2 * Step }, out _);
        for (var index = 1; index <= 3; index++)
        {
            storage.Log.Append(Sample.State(1), Sample.Entries(index, 1, bytes: Step));
            storage.AdoptSnapshot(Sample.WriteSnapshot(storage, index, bytes: Step));
        }

        var snapshotBytes = (int)new DirectoryInfo(Path.Combine(_root, "snapshots")).GetFiles()[0].Length;
        Assert.Equal([snapshotBytes, 2 * Step, 2 * Step], OpenDeletedLengths());
        Assert.Equal(1, _threads);

        storage.RemoveFallback();

        Assert.Empty(OpenDeletedLengths());
        Assert.Equal(Sample.SnapshotBody(3, Step), Sample.ReadSnapshot(storage, storage.Log.Snapshot));
    }

    private string Create(string name, int length = 3 * Step)
    {
        using IDiskFile file = _disk.Create(name);
        file.Write([1], length - 1);
        return name;
    }

    private void Delete(string name)
    {
        _disk.DeleteGradually(name);
        _disk.FlushDirectory("");
    }

    /// <summary>Asks the system, so that the tests do not rely on what the class has counted.</summary>
    private int[] OpenDeletedLengths()
    {
        var lengths = new List<int>();
        foreach (var descriptor in new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos())
        {
            if (
                descriptor.LinkTarget is { } target
                && target.Contains(Path.GetFileName(_root), StringComparison.Ordinal)
                && target.EndsWith("(deleted)", StringComparison.Ordinal)
            )
            {
                using var file = File.OpenHandle(descriptor.FullName, share: FileShare.ReadWrite);
                lengths.Add((int)RandomAccess.GetLength(file));
            }
        }

        return [.. lengths.Order()];
    }
}
