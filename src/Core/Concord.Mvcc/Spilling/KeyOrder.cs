namespace Concord.Mvcc.Spilling;

/// <summary>
/// Sorts the versions of a run by key. It sorts numbers that hold a few bytes of each key, and then repeats that for
/// equal numbers. A comparison of two keys would wait for the memory, and that was half of the cost of a spill.
/// </summary>
internal static class KeyOrder
{
    private const int IndexBits = 16;
    private const int SliceBytes = 5;

    /// <summary>The indexes of at most 65,536 versions. Versions of one key keep their order.</summary>
    public static ushort[] Of(ReadOnlySpan<KeyVersion> versions)
    {
        var items = new ulong[versions.Length];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = checked((ushort)i);
        }

        Sort(items, versions, depth: 0);
        return Array.ConvertAll(items, static item => (ushort)item);
    }

    /// <param name="depth">So many bytes of these keys are equal.</param>
    private static void Sort(Span<ulong> items, ReadOnlySpan<KeyVersion> versions, int depth)
    {
        var common = versions[(ushort)items[0]].KeySpan[depth..];
        foreach (var item in items)
        {
            common = common[..common.CommonPrefixLength(versions[(ushort)item].KeySpan[depth..])];
        }

        depth += common.Length;
        foreach (ref var item in items)
        {
            item = (SliceOf(versions[(ushort)item].KeySpan[depth..]) << IndexBits) | (ushort)item;
        }

        items.Sort();
        while (!items.IsEmpty)
        {
            var (slice, equal) = (items[0] >> IndexBits, 1);
            while (equal < items.Length && items[equal] >> IndexBits == slice)
            {
                equal++;
            }

            if (equal > 1 && (byte)slice > SliceBytes)
            {
                Sort(items[..equal], versions, depth + SliceBytes);
            }

            items = items[equal..];
        }
    }

    /// <summary>The first bytes, and then the length. So a key comes before the same key with zeros added.</summary>
    private static ulong SliceOf(ReadOnlySpan<byte> rest)
    {
        var slice = 0UL;
        for (var i = 0; i < SliceBytes; i++)
        {
            slice = (slice | (i < rest.Length ? rest[i] : 0UL)) << 8;
        }

        return slice | (uint)Math.Min(rest.Length, SliceBytes + 1);
    }
}
