using System.Runtime.InteropServices;

namespace Concord.Store;

/// <summary>
/// Gives back the memory of collections that were once large. A client could otherwise fill many of them in turn, and
/// keep far more memory than its watches count for.
/// </summary>
public static class Tables
{
    /// <summary>For numbers that a client chooses. With the usual hash, it could put them all in one bucket.</summary>
    public static IEqualityComparer<long> ChosenNumbers { get; } =
        EqualityComparer<long>.Create(
            static (one, other) => one == other,
            static number => HashOfChosen(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in number)))
        );

    /// <summary>
    /// For bytes that a client chooses. <see cref="HashCode"/> gives some inputs the same hash with nearly every seed.
    /// The hash of texts is made to prevent that.
    /// </summary>
    public static int HashOfChosen(ReadOnlySpan<byte> bytes) =>
        HashCode.Combine(
            string.GetHashCode(MemoryMarshal.Cast<byte, char>(bytes)),
            bytes.Length % sizeof(char) == 0 ? -1 : bytes[^1]
        );

    public static void Shrink<TKey, TValue>(this Dictionary<TKey, TValue> table)
        where TKey : notnull
    {
        if (IsSparse(table.Count, table.Capacity))
        {
            table.TrimExcess(2 * table.Count);
        }
    }

    public static void Shrink<T>(this HashSet<T> set)
    {
        if (IsSparse(set.Count, set.Capacity))
        {
            set.TrimExcess(2 * set.Count);
        }
    }

    internal static void Shrink<T>(this List<T> list)
    {
        if (IsSparse(list.Count, list.Capacity))
        {
            list.Capacity = 2 * list.Count;
        }
    }

    /// <param name="usual">The queue keeps room for so many elements.</param>
    internal static void Shrink<T>(this Queue<T> queue, int usual)
    {
        var needed = Math.Max(queue.Count, usual);
        if (IsSparse(needed, queue.Capacity))
        {
            queue.TrimExcess(2 * needed);
        }
    }

    /// <summary>A collection must lose many elements between two copies, so the copies cost little.</summary>
    private static bool IsSparse(int count, int capacity) => capacity > 4L * count + 8;
}
