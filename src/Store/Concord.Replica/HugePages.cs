using System.Globalization;
using System.Runtime.InteropServices;

namespace Concord.Replica;

/// <summary>
/// Asks Linux to use pages of 2 MiB for the managed heap. The first access to a page costs a page fault. A restart with
/// a large key space accesses hundreds of megabytes, which are more than a hundred thousand pages of 4 KiB. On a
/// virtual machine, these faults take up to a second. With huge pages, they take a few hundredths of a second. The
/// runtime only has a setting for pages that the administrator has reserved (GCLargePages).
/// </summary>
internal static partial class HugePages
{
    /// <summary>MADV_HUGEPAGE of madvise(2).</summary>
    private const int AdviseHugePage = 14;

    /// <summary>
    /// Nothing changes if the kernel has no huge pages, if they are switched off, or if it uses them anyway.
    /// </summary>
    public static unsafe void WantForHeap()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            var inside = GC.AllocateUninitializedArray<byte>(1, pinned: true);
            fixed (byte* address = inside)
            {
                var (start, end) = Around((ulong)address, File.ReadLines("/proc/self/maps"));

                // The result does not matter. Kernels without huge pages return EINVAL.
                _ = madvise((nint)start, (nint)(end - start), AdviseHugePage);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // No /proc is mounted.
        }
    }

    /// <summary>
    /// The reserved addresses of the heap: the adjacent mappings without a file around an address in the heap. Empty if
    /// there are none.
    /// </summary>
    /// <param name="maps">Lines of proc_pid_maps(5): "start-end permissions offset device inode path".</param>
    internal static (ulong Start, ulong End) Around(ulong address, IEnumerable<string> maps)
    {
        (ulong Start, ulong End) run = default;
        foreach (var line in maps)
        {
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var bounds = fields[0].Split('-');
            var start = ulong.Parse(bounds[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            var end = ulong.Parse(bounds[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            var anonymous = fields.Length == 5 && fields[1].EndsWith('p');
            if (anonymous && start == run.End)
            {
                run.End = end;
                continue;
            }

            if (Contains(run))
            {
                break;
            }

            run = anonymous ? (start, end) : default;
        }

        return Contains(run) ? run : default;

        bool Contains((ulong Start, ulong End) range) => range.Start <= address && address < range.End;
    }

    [LibraryImport("libc")]
    private static partial int madvise(nint address, nint length, int advice);
}
