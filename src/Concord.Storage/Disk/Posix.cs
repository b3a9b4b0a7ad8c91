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

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint lseek(SafeFileHandle file, nint offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc")]
    private static partial int posix_fallocate(SafeFileHandle file, nint offset, nint length);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);
}
