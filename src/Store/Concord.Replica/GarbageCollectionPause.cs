using System.Runtime;

namespace Concord.Replica;

/// <summary>
/// Pauses garbage collection while a large state is loaded. The load makes almost no garbage. Without the pause, dozens
/// of collections stop all threads and take a fifth of the time. Collections happen as usual for allocations beyond the
/// limit, and for all allocations if there is not enough memory.
/// </summary>
internal readonly struct GarbageCollectionPause : IDisposable
{
    /// <summary>
    /// The most that is allocated without collections. For larger states, collections become rare by themselves, and
    /// reserving more memory would be too expensive.
    /// </summary>
    private const long BytesMax = 1L << 30;

    /// <summary>Smaller states cause hardly any collections.</summary>
    private const long BytesMin = 16L << 20;

    private readonly bool _began;

    private GarbageCollectionPause(bool began) => _began = began;

    /// <param name="bytes">Roughly how much will be allocated.</param>
    public static GarbageCollectionPause Begin(long bytes)
    {
        var available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var limit = Math.Min(BytesMax, available / 2);
        if (bytes < BytesMin || GCSettings.LatencyMode == GCLatencyMode.NoGCRegion)
        {
            return default;
        }

        try
        {
            HugePages.WantForHeap();
            return new(GC.TryStartNoGCRegion(Math.Min(bytes, limit)));
        }
        catch (ArgumentOutOfRangeException)
        {
            // The collector cannot reserve so much.
            return default;
        }
    }

    public void Dispose()
    {
        // The pause has ended already if more was allocated than was reserved.
        if (_began && GCSettings.LatencyMode == GCLatencyMode.NoGCRegion)
        {
            GC.EndNoGCRegion();
        }
    }
}
