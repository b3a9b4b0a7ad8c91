using Microsoft.Win32.SafeHandles;

namespace Concord.Storage;

/// <summary>A data directory on a file system.</summary>
public sealed class FileDisk : IDisk
{
    private readonly DeletedFiles _deleted;

    /// <summary>Creates the directory when it does not exist, readable by this user only.</summary>
    public FileDisk(string root)
        : this(root, deleted: null) { }

    internal FileDisk(string root, DeletedFiles? deleted)
    {
        _deleted = deleted ?? new(() => FreeBytes, DeletedFiles.StartThread);
        Root = Path.GetFullPath(root);
        Guard("create directory", Root, () => CreateFlushed(Root));
    }

    public string Root { get; }

    public long FreeBytes => Guard("ask for free space of", Root, () => new DriveInfo(Root).AvailableFreeSpace);

    /// <summary>
    /// Only this user may read the file, also outside a data directory, because a backup holds every value. The file
    /// has this mode from its first moment: whoever could open it before a change of the mode would keep that access.
    /// </summary>
    public IDiskFile Create(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.Read | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        // Only a stream can create a file with a mode. It owns the handle.
        return Guard("create", Full(path), () =>
        {
            var stream = new FileStream(Full(path), options);
            return new FileDiskFile(path, stream.SafeFileHandle, stream)
            {
                HasWriteback = Posix.IsAvailable && Posix.StartWriteback(stream.SafeFileHandle, 0) == 0,
            };
        });
    }

    public IDiskFile Open(string path, bool writable) =>
        new FileDiskFile(
            path,
            Guard("open", Full(path), () =>
                File.OpenHandle(
                    Full(path),
                    FileMode.Open,
                    writable ? FileAccess.ReadWrite : FileAccess.Read,
                    FileShare.ReadWrite | FileShare.Delete
                )
            )
        );

    public bool Exists(string path) => File.Exists(Full(path));

    public IReadOnlyList<string> List(string directory) =>
        Guard("list", Full(directory), () =>
            Directory
                .EnumerateFiles(Full(directory))
                .Select(path => Path.GetFileName(path))
                .Order(StringComparer.Ordinal)
                .ToArray()
        );

    public void CreateDirectory(string directory) =>
        Guard("create directory", Full(directory), () => CreateFlushed(Full(directory)));

    public void Rename(string from, string to) =>
        Guard("rename", Full(from), () => File.Move(Full(from), Full(to), overwrite: true));

    public void Delete(string path)
    {
        _deleted.FreeAll();
        Guard("delete", Full(path), () => File.Delete(Full(path)));
    }

    public void DeleteGradually(string path)
    {
        if (Posix.IsAvailable)
        {
            Guard("delete", Full(path), () => _deleted.Delete(Full(path)));
        }
        else
        {
            Delete(path);
        }
    }

    public void FlushDirectory(string directory) =>
        _deleted.Flush(Path.TrimEndingDirectorySeparator(Full(directory)), FlushFullDirectory);

    public IDisposable Lock(string path)
    {
        try
        {
            // On Unix, this takes an advisory lock (flock), which the system releases when the process ends.
            return File.OpenHandle(Full(path), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException error) when (DiskErrors.IsLocked(error))
        {
            throw new DiskInUseException(
                $"Could not lock the data directory '{Root}': another process uses it ({error.Message}) "
                    + "Stop that process, or give this one its own data directory.",
                error
            );
        }
        catch (Exception error) when (DiskErrors.IsEnvironmental(error))
        {
            throw DiskErrors.From("lock", Full(path), error);
        }
    }

    private static void CreateFlushed(string fullPath)
    {
        if (Directory.Exists(fullPath))
        {
            return;
        }

        string? parent = Path.GetDirectoryName(fullPath);
        if (parent is not null)
        {
            CreateFlushed(parent);
        }

        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(fullPath);
        }
        else
        {
            Directory.CreateDirectory(
                fullPath,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        }

        if (parent is not null)
        {
            FlushFullDirectory(parent);
        }
    }

    // On other systems than Linux, the journal of the file system decides when a rename is durable.
    private static void FlushFullDirectory(string fullPath)
    {
        if (Posix.IsAvailable && Posix.FlushDirectory(fullPath) is var error and not 0)
        {
            throw DiskErrors.FailedFlush("flush directory", fullPath, error);
        }
    }

    private string Full(string path) => Path.Combine(Root, path);

    private static void Guard(string operation, string fullPath, Action action) => Guard(operation, fullPath, () =>
        {
            action();
            return true;
        });

    private static T Guard<T>(string operation, string fullPath, Func<T> function)
    {
        try
        {
            return function();
        }
        catch (Exception error) when (DiskErrors.IsEnvironmental(error))
        {
            throw DiskErrors.From(operation, fullPath, error);
        }
    }

    private sealed class FileDiskFile(string path, SafeFileHandle handle, FileStream? owner = null) : IDiskFile
    {
        private long? _endOfData;

        public string Path => path;

        /// <summary>
        /// Some sandboxes refuse the system call. That is tested while the file is empty, because no later error may be
        /// ignored: the system reports a failed write only once, so the flush would succeed.
        /// </summary>
        public bool HasWriteback { get; init; }

        public long Length
        {
            get
            {
                try
                {
                    return RandomAccess.GetLength(handle);
                }
                catch (IOException error)
                {
                    throw DiskErrors.From("ask for the length of", path, error);
                }
            }
        }

        public long FindEndOfData() => (_endOfData = Posix.IsAvailable ? Posix.FindEndOfData(handle) : null) ?? Length;

        public int Read(Span<byte> buffer, long offset)
        {
            try
            {
                int total = 0;
                while (
                    total < buffer.Length
                    && RandomAccess.Read(handle, buffer[total..], offset + total) is var count and > 0
                )
                {
                    total += count;
                }

                return total;
            }
            catch (IOException error)
            {
                throw DiskErrors.From("read", path, error);
            }
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            try
            {
                RandomAccess.Write(handle, bytes, offset);
            }
            catch (IOException error)
            {
                throw DiskErrors.From("write", path, error);
            }
        }

        public void Preallocate(long length)
        {
            if (Posix.IsAvailable)
            {
                if (Posix.Allocate(handle, length) is var number and not 0)
                {
                    throw DiskErrors.From("allocate room for", path, number);
                }

                return;
            }

            try
            {
                if (RandomAccess.GetLength(handle) < length)
                {
                    RandomAccess.SetLength(handle, length);
                }
            }
            catch (IOException error)
            {
                throw DiskErrors.From("allocate room for", path, error);
            }
        }

        public void Truncate(long length) => Guard("shorten", path, () => RandomAccess.SetLength(handle, length));

        public void StartWriteback(long end)
        {
            // The last page is not complete. Its next write might have to wait for the disk.
            end -= end % Environment.SystemPageSize;
            if (HasWriteback && Posix.StartWriteback(handle, end) is var number and not 0)
            {
                throw DiskErrors.FailedFlush("write", path, number);
            }
        }

        public void Flush()
        {
            if (Posix.IsAvailable)
            {
                if (Posix.FlushData(handle) is var number and not 0)
                {
                    throw DiskErrors.FailedFlush("flush", path, number);
                }

                return;
            }

            try
            {
                RandomAccess.FlushToDisk(handle);
            }
            catch (IOException error)
            {
                throw DiskErrors.FailedFlush(path, error);
            }
        }

        public void Dispose()
        {
            // Linux has read zeros ahead, and counts them as data from now on. So each start would read more of them.
            if (_endOfData is { } end && !handle.IsClosed)
            {
                Posix.DropCacheFrom(handle, end);
            }

            owner?.Dispose();
            handle.Dispose();
        }
    }
}
