using System.Runtime;
using System.Runtime.InteropServices;

namespace Concord.Admission;

/// <summary>The ways in which the managed heap can return memory to the system.</summary>
public interface IShrinkingHeap
{
    /// <summary>The resident memory of the whole process.</summary>
    long HeldBytes { get; }

    /// <summary>The objects, including garbage that is not collected yet.</summary>
    long UsedBytes { get; }

    /// <summary>The sum of all allocations since the start.</summary>
    long AllocatedBytes { get; }

    /// <summary>Begins to collect all garbage while the threads run. The result tells when that has ended.</summary>
    Func<bool> CollectInBackground();

    /// <summary>Stops all threads for a short time, and returns a part of the free regions.</summary>
    void CollectYoung();

    /// <summary>Stops all threads until the small objects that are alive lie together. That frees regions.</summary>
    void Compact();

    /// <summary>Stops all threads until the heap is compact and all free memory is returned.</summary>
    void Shrink();
}

/// <summary>The heap of this process.</summary>
public sealed class ShrinkingHeap : IShrinkingHeap
{
    private delegate int Trim(nuint keptBytes);

    /// <remarks>
    /// The collector's own figure leaves out the regions that it will return later. The system's figure is zero if it
    /// cannot be read.
    /// </remarks>
    public long HeldBytes => Math.Max(Environment.WorkingSet, UsedBytes);

    public long UsedBytes => GC.GetTotalMemory(forceFullCollection: false);

    public long AllocatedBytes => GC.GetTotalAllocatedBytes();

    private static long LastFullCollection =>
        Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);

    public Func<bool> CollectInBackground()
    {
        var (mode, last) = (GCSettings.LatencyMode, LastFullCollection);
        if (mode != GCLatencyMode.Interactive)
        {
            // Collections in the background are switched off, so this one would stop all threads.
            return static () => true;
        }

        // In the usual mode, .NET would stop all threads and compact a heap that has many gaps.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        GCSettings.LatencyMode = mode;
        return () => LastFullCollection != last;
    }

    public void CollectYoung() => GC.Collect(0);

    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);

    public void Shrink()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

        // The TLS library has its memory outside of the heap. Only the GNU C library has this function.
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var trim))
        {
            Marshal.GetDelegateForFunctionPointer<Trim>(trim)(0);
        }
    }
}
