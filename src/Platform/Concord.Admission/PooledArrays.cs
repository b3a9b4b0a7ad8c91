using System.Buffers;
using System.Collections;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Concord.Admission;

/// <summary>
/// Takes the large arrays out of .NET's shared pools. A pool keeps an array of each size for each thread, and more for
/// each processor. So a few requests of some megabytes leave a hundred megabytes behind, which no call counts.
/// </summary>
/// <remarks>
/// .NET empties the pools itself only if the memory of the whole machine or container is nearly used up. The heap
/// reaches its limit before that. There is no public way to do it, so a test checks that this one works.
/// </remarks>
public static class PooledArrays
{
    private const int LargeBytes = 256 * 1024;

    /// <summary>The length of the arrays at the first place of a pool. It doubles with each place.</summary>
    private const int FirstLength = 16;

    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Other threads may use the pools meanwhile, as when .NET empties them.</summary>
    public static void DropLarge()
    {
        // Each type has its own pool, and .NET has no list of them.
        DropLarge<byte>();
        DropLarge<char>();

        // Splitting and replacing list their places in a pool. LINQ collects a sequence of unknown length in one.
        DropLarge<int>();
        DropLarge<string>();
        DropLarge<KeyValuePair<string, string>>();
    }

    public static void DropLarge<T>()
    {
        var pool = ArrayPool<T>.Shared;
        var firstLarge = BitOperations.Log2((uint)(LargeBytes / FirstLength / Unsafe.SizeOf<T>()));
        ClearFrom(firstLarge, Field(pool, "_buckets") as Array);
        foreach (var thread in Field(pool, "_allTlsBuckets") as IEnumerable ?? Array.Empty<object>())
        {
            ClearFrom(firstLarge, Field(thread, "key") as Array);
        }
    }

    private static void ClearFrom(int first, Array? bySize)
    {
        if (bySize is not null && bySize.Length > first)
        {
            Array.Clear(bySize, first, bySize.Length - first);
        }
    }

    private static object? Field(object owner, string name) => owner.GetType().GetField(name, Private)?.GetValue(owner);
}
