using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Concord.Storage;

/// <summary>
/// Frees the room of deleted files in small steps, on Linux. A disk can need a second to free a gigabyte, and flushes
/// of the log wait meanwhile. A file keeps its room while it is open, so this class keeps it open and shortens it.
/// </summary>
/// <remarks>After a disk error, the file is closed. That frees the rest at once, as a usual deletion does.</remarks>
/// <param name="freeBytes">Returns the free room of the disk.</param>
/// <param name="start">Runs the steps on another thread.</param>
internal sealed class DeletedFiles(Func<long> freeBytes, Action<Action> start)
{
    /// <summary>A disk frees this much in a few milliseconds.</summary>
    public const int StepBytes = 4 << 20;

    /// <summary>Steps of this size free room faster than a member can fill it.</summary>
    public const int LongStepBytes = 4 * StepBytes;

    /// <summary>Each file needs a descriptor. A snapshot replaces one snapshot and about ten segments.</summary>
    public const int FilesMax = 16;

    /// <summary>The disk needs this much free room plus the size of the files, so that a new snapshot fits.</summary>
    public const long FreeBytesMin = 1L << 30;

    /// <summary>A pause takes the time of its step times this factor. The log uses the disk meanwhile.</summary>
    private const int PauseFactor = 3;

    /// <summary>The free room is checked at least this often.</summary>
    private const int PauseMillisecondsMax = 100;

    private readonly Lock _lock = new();
    private readonly List<DeletedFile> _files = [];
    private bool _isRunning;

    /// <summary>Files are deleted faster than they are freed. So steps are long, and pauses are short.</summary>
    private volatile bool _isBehind;

    /// <summary>The room that is not free yet.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                return _files.Sum(static file => file.Length);
            }
        }
    }

    public static void StartThread(Action steps) =>
        new Thread(steps.Invoke) { IsBackground = true, Name = "concord delete" }.Start();

    /// <summary>Deletes the name of a file. Its content stays until <see cref="Flush"/> of its directory.</summary>
    public void Delete(string fullPath)
    {
        DeletedFile? file = TryKeep(fullPath);
        try
        {
            File.Delete(fullPath);
        }
        catch
        {
            file?.Handle.Dispose();
            throw;
        }

        if (file is null)
        {
            return;
        }

        lock (_lock)
        {
            _isBehind |= _files.Exists(earlier => earlier.MayShorten && earlier.Directory == file.Directory);
            _files.Add(file);
            if (!HasRoom())
            {
                FreeAll();
            }
            else if (_files.Count > FilesMax)
            {
                Close(_files[0]);
            }
        }
    }

    /// <summary>
    /// Flushes a directory, and then begins to shorten its deleted files. Before the flush, a power loss could bring a
    /// name back, and recovery would find a damaged file.
    /// </summary>
    public void Flush(string directory, Action<string> flush)
    {
        List<DeletedFile> deleted;
        lock (_lock)
        {
            deleted = _files.FindAll(file => file.Directory == directory);
        }

        flush(directory);
        if (deleted.Count == 0)
        {
            return;
        }

        lock (_lock)
        {
            deleted.ForEach(static file => file.MayShorten = true);
            if (_isRunning)
            {
                return;
            }

            try
            {
                start(Run);
                _isRunning = true;
            }
            catch (Exception error) when (error is OutOfMemoryException or ThreadStartException)
            {
                FreeAll();
            }
        }
    }

    /// <summary>Frees all room now.</summary>
    public void FreeAll()
    {
        lock (_lock)
        {
            while (_files.Count > 0)
            {
                Close(_files[^1]);
            }
        }
    }

    /// <summary>Frees one piece. False if there was nothing to do.</summary>
    internal bool Step()
    {
        lock (_lock)
        {
            if (_files.Find(static file => file.MayShorten) is not { } file)
            {
                _isRunning = _isBehind = false;
                return false;
            }

            if (!HasRoom())
            {
                FreeAll();
            }
            else if (!TryShorten(file, _isBehind ? LongStepBytes : StepBytes))
            {
                Close(file);
            }

            return true;
        }
    }

    private void Run()
    {
        while (true)
        {
            long began = Stopwatch.GetTimestamp();
            try
            {
                if (!Step())
                {
                    return;
                }
            }
            catch (OutOfMemoryException)
            {
                // The server frees memory by closing clients. This thread must not end the process meanwhile.
                Thread.Sleep(PauseMillisecondsMax);
            }

            // Without any pause, the log writer would wait long for the lock.
            double pause = _isBehind ? 0 : PauseFactor * Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            Thread.Sleep((int)Math.Clamp(pause, 1, PauseMillisecondsMax));
        }
    }

    private static DeletedFile? TryKeep(string fullPath)
    {
        try
        {
            return Posix.KnowsAllReaders(fullPath) && new FileInfo(fullPath).Length is > StepBytes and var length
                ? new(
                    Path.GetDirectoryName(fullPath)!,
                    File.OpenHandle(fullPath, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete),
                    length
                )
                : null;
        }
        catch (Exception error) when (DiskErrors.IsEnvironmental(error))
        {
            // Deleting needs neither a descriptor nor the right to write, so it may still succeed.
            return null;
        }
    }

    /// <remarks>
    /// A backup may have a hard link to the file or be copying it, and a member may be receiving it. They must get the
    /// whole file. The flush is needed because a journal would collect the steps and free them together.
    /// </remarks>
    private static bool TryShorten(DeletedFile file, int bytes) =>
        file.Length > bytes
        && Posix.HasNoName(file.Handle)
        && Posix.IsOpenOnlyHere(file.Handle)
        && Posix.Truncate(file.Handle, file.Length -= bytes)
        && Posix.FlushData(file.Handle) == 0;

    private bool HasRoom()
    {
        try
        {
            return freeBytes() >= FreeBytesMin + Bytes;
        }
        catch (Exception error) when (error is DiskException or OutOfMemoryException)
        {
            return false;
        }
    }

    private void Close(DeletedFile file)
    {
        _files.Remove(file);
        file.Handle.Dispose();
    }

    private sealed class DeletedFile(string directory, SafeFileHandle handle, long length)
    {
        public string Directory => directory;

        public SafeFileHandle Handle => handle;

        public long Length { get; set; } = length;

        public bool MayShorten { get; set; }
    }
}
