using System.Buffers;
using System.Collections;
using System.Reflection;

namespace Concord.Server.Calls;

/// <summary>
/// Takes the large arrays out of .NET's shared pools of bytes and characters. A pool keeps an array of each size for
/// each thread, and more for each processor. So a few requests of some megabytes leave a hundred megabytes behind,
/// which no call counts.
/// </summary>
/// <remarks>
/// .NET empties the pools itself only if the memory of the whole machine or container is nearly used up. The heap
/// reaches its limit before that. There is no public way to do it, so a test checks that this one works.
/// </remarks>
internal static class PooledArrays
{
    /// <summary>The arrays at this place have 262,144 elements. The size doubles with each place.</summary>
    private const int FirstLarge = 14;

    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Other threads may use the pools meanwhile, as when .NET empties them.</summary>
    public static void DropLarge()
    {
        DropLarge(ArrayPool<byte>.Shared);
        DropLarge(ArrayPool<char>.Shared);
    }

    private static void DropLarge(object pool)
    {
        ClearLarge(Field(pool, "_buckets") as Array);
        foreach (var thread in Field(pool, "_allTlsBuckets") as IEnumerable ?? Array.Empty<object>())
        {
            ClearLarge(Field(thread, "key") as Array);
        }
    }

    private static void ClearLarge(Array? bySize)
    {
        if (bySize is { Length: > FirstLarge })
        {
            Array.Clear(bySize, FirstLarge, bySize.Length - FirstLarge);
        }
    }

    private static object? Field(object owner, string name) => owner.GetType().GetField(name, Private)?.GetValue(owner);
}
