using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Concord.Storage;

/// <summary>
/// System calls for which .NET has no API. They are used on Linux only. fdatasync does not write metadata that readers
/// do not need. posix_fallocate reserves room, so that later writes neither fail nor change the length. A directory
/// must be opened before it can be flushed. lseek finds the parts of a file that were never written.
/// </summary>
internal static partial class Posix
{
    private const int Interrupted = 4;
    private const int NoMoreData = 6;
    private const int ReadOnlyDirectoryCloseOnExec = 0x80000;
    private const int SeekData = 3;
    private const int SeekHole = 4;
    private const int DontNeed = 4;
    private const uint WaitBeforeAndWrite = 1 | 2;
    private const int SetSignal = 10;
    private const int SetLease = 1024;
    private const int WriteLease = 1;
    private const int NoLease = 2;
    private const int SignalUrgent = 23;
    private const int EmptyPath = 0x1000;
    private const uint LinkCountField = 4;
    private const uint Ext4 = 0xEF53;
    private const uint Xfs = 0x58465342;
    private const uint Btrfs = 0x9123683E;

    public static bool IsAvailable { get; } = OperatingSystem.IsLinux();

    /// <summary>Returns 0 or the error number.</summary>
    public static int FlushData(SafeFileHandle file)
    {
        while (fdatasync(file) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                return error;
            }
        }

        return 0;
    }

    /// <summary>Returns 0 or the error number.</summary>
    public static int Allocate(SafeFileHandle file, long length)
    {
        int error;
        do
        {
            error = posix_fallocate(file, 0, (nint)length);
        } while (error == Interrupted);
        return error;
    }

    /// <summary>Returns 0 or the error number.</summary>
    public static int FlushDirectory(string fullPath)
    {
        int descriptor = open(fullPath, ReadOnlyDirectoryCloseOnExec);
        if (descriptor < 0)
        {
            return Marshal.GetLastPInvokeError();
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        while (fsync(directory) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                return error;
            }
        }

        return 0;
    }

    /// <summary>The beginning of the hole at the end of the file. Null if the file system cannot tell.</summary>
    public static long? FindEndOfData(SafeFileHandle file)
    {
        nint end = 0;
        while (lseek(file, end, SeekData) is var data and >= 0)
        {
            nint hole = lseek(file, data, SeekHole);
            if (hole <= end)
            {
                return null;
            }

            end = hole;
        }

        return Marshal.GetLastPInvokeError() == NoMoreData ? end : null;
    }

    /// <summary>Drops the rest of a file from the cache. This is only advice, so a failure does no harm.</summary>
    public static void DropCacheFrom(SafeFileHandle file, long offset) =>
        _ = posix_fadvise(file, (nint)offset, 0, DontNeed);

    /// <summary>Returns 0 or the error number. A length of 0 means the whole file.</summary>
    public static int StartWriteback(SafeFileHandle file, long length) =>
        sync_file_range(file, 0, length, WaitBeforeAndWrite) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>False if it has failed.</summary>
    public static bool Truncate(SafeFileHandle file, long length) => ftruncate(file, (nint)length) == 0;

    /// <summary>
    /// True for ext4, XFS and Btrfs. On an overlay or a shared file system, a file can have readers that
    /// <see cref="IsOpenOnlyHere"/> does not see.
    /// </summary>
    public static bool KnowsAllReaders(string fullPath)
    {
        // struct statfs has 120 bytes and begins with the type.
        Span<uint> status = stackalloc uint[64];
        return statfs(fullPath, status) == 0 && status[0] is Ext4 or Xfs or Btrfs;
    }

    /// <summary>True if no directory has a link to the file. False also if the system cannot tell.</summary>
    public static bool HasNoName(SafeFileHandle file)
    {
        try
        {
            return statx(file, "", EmptyPath, LinkCountField, out FileStatus status) == 0
                && (status.Fields & LinkCountField) != 0
                && status.LinkCount == 0;
        }
        catch (EntryPointNotFoundException)
        {
            // Older C libraries lack statx.
            return false;
        }
    }

    /// <summary>True if no process has another handle of the file. False also if the system cannot tell.</summary>
    /// <remarks>
    /// Linux grants a write lease only in that case. If somebody opens the file during the lease, this process gets a
    /// signal. The default signal would end it, so SIGURG is used, which is ignored.
    /// </remarks>
    public static bool IsOpenOnlyHere(SafeFileHandle file) =>
        fcntl(file, SetSignal, SignalUrgent) == 0
        && fcntl(file, SetLease, WriteLease) == 0
        && fcntl(file, SetLease, NoLease) == 0;

    [LibraryImport("libc", SetLastError = true)]
    private static partial int sync_file_range(SafeFileHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statfs(string path, Span<uint> status);

    [LibraryImport("libc")]
    private static partial int ftruncate(SafeFileHandle file, nint length);

    [LibraryImport("libc")]
    private static partial int fcntl(SafeFileHandle file, int command, nint argument);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(SafeFileHandle file, string path, int flags, uint fields, out FileStatus status);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint lseek(SafeFileHandle file, nint offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, nint offset, nint length, int advice);

    [LibraryImport("libc")]
    private static partial int posix_fallocate(SafeFileHandle file, nint offset, nint length);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    /// <summary>struct statx. Unlike struct stat, it is the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct FileStatus
    {
        [FieldOffset(0)]
        public uint Fields;

        [FieldOffset(16)]
        public uint LinkCount;
    }
}
