namespace Concord.Tests;

/// <summary>Measures work that may allocate only a few kilobytes.</summary>
internal static class Allocations
{
    /// <summary>
    /// The smaller of two measurements, so the work must do the same each time. The runtime sometimes counts about
    /// 8 KiB that a thread has reserved and not used, when another thread causes a collection.
    /// </summary>
    public static long Of(Action work) => Math.Min(Once(work), Once(work));

    private static long Once(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
