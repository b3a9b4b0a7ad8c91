namespace Concord.Mvcc.Tree;

/// <summary>
/// A node of the key tree. It has sorted keys and a fast search, which rarely reads the keys themselves. The node knows
/// how many leading bytes all its keys share. It stores the next eight bytes of each key as a number in one array. A
/// search compares these numbers, which are adjacent in memory, and reads a key only if two numbers are equal.
/// <para>
/// <see cref="Edit"/> is the number of the edit that made the node. During that edit, only the editor has the node and
/// may change it in place. Afterwards readers may hold it, and it never changes. Most writes only replace a reference
/// in each node of their path. So a copy has only the references, and it shares the rest until that changes.
/// </para>
/// </summary>
internal abstract class Node
{
    /// <summary>
    /// The most entries of a leaf or children of an inner node. It cannot be above 64, because a leaf has one 64-bit
    /// word to mark its live entries.
    /// </summary>
    public const int Capacity = 64;

    private NodeArray<ulong> _slices;
    private int _prefixLength;

    protected Node(long edit) => (Edit, _slices) = (edit, new());

    protected Node(long edit, Node original) =>
        (Edit, ChangedAt, KeyCount, _prefixLength, _slices) = (
            edit,
            original.ChangedAt,
            original.KeyCount,
            original._prefixLength,
            original._slices.Share()
        );

    public long Edit { get; }

    /// <summary>No version in this node or below it has a higher revision. It may be too high after a split.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>
    /// The number of entries of a leaf, or of separators of an inner node (one less than its children).
    /// </summary>
    public int KeyCount { get; protected set; }

    public abstract ReadOnlySpan<byte> KeyAt(int index);

    public abstract Node Clone(long edit);

    public void NoteChange(long revision) => ChangedAt = Math.Max(ChangedAt, revision);

    /// <summary>
    /// Gives the result of <see cref="LowerBound"/>, but is faster if the node has the key. It then needs no second
    /// key to check the prefix. Reading a key is slow, because it is rarely in the processor's cache.
    /// </summary>
    public int Find(ReadOnlySpan<byte> key, out bool exact)
    {
        var slices = _slices.Items[..KeyCount];
        var (wanted, index) = (KeyBytes.Slice(key, _prefixLength), 0);

        // A binary search would wait for one cache line after the other.
        while (index < slices.Length && slices[index] < wanted)
        {
            index++;
        }

        exact = index < slices.Length && slices[index] == wanted && KeyAt(index).SequenceEqual(key);
        return exact ? index : LowerBound(key, out exact);
    }

    /// <summary>The first index whose key is equal to <paramref name="key"/> or above it.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool exact)
    {
        exact = false;
        var prefixLength = _prefixLength;
        if (prefixLength > 0)
        {
            var prefix = KeyAt(0)[..prefixLength];
            var common = key.CommonPrefixLength(prefix);
            if (common < prefixLength)
            {
                return common == key.Length || key[common] < prefix[common] ? 0 : KeyCount;
            }
        }

        var wanted = KeyBytes.Slice(key, prefixLength);
        var slices = _slices.Items;
        var low = 0;
        var high = KeyCount;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            var slice = slices[middle];
            var order =
                slice == wanted ? KeyAt(middle)[prefixLength..].SequenceCompareTo(key[prefixLength..])
                : slice < wanted ? -1
                : 1;
            if (order == 0)
            {
                exact = true;
                return middle;
            }

            if (order < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>
    /// Updates prefix and slices after a key was inserted at <paramref name="index"/>. <see cref="KeyCount"/> already
    /// includes it.
    /// </summary>
    protected void SliceInserted(int index)
    {
        var slices = _slices.Own();
        var last = KeyCount - 1;
        var prefixLength = _prefixLength;
        if (index == 0 || index == last)
        {
            // A key between the first and the last has their common prefix. A new first or last key may not have it.
            prefixLength = KeyAt(0).CommonPrefixLength(KeyAt(last));
            if (prefixLength < _prefixLength || last == 0)
            {
                SlicesChanged();
                return;
            }
        }

        slices[index..last].CopyTo(slices[(index + 1)..]);
        slices[index] = KeyBytes.Slice(KeyAt(index), _prefixLength);
    }

    /// <summary>Updates the slices after a key was removed. The common prefix stays valid.</summary>
    protected void SliceRemoved(int index)
    {
        var slices = _slices.Own();
        slices[(index + 1)..(KeyCount + 1)].CopyTo(slices[index..]);
        if (KeyCount == 0)
        {
            _prefixLength = 0;
        }
    }

    /// <summary>Computes prefix and slices from the keys.</summary>
    protected void SlicesChanged()
    {
        _prefixLength = KeyCount == 0 ? 0 : KeyAt(0).CommonPrefixLength(KeyAt(KeyCount - 1));
        var slices = _slices.Own();
        for (var i = 0; i < KeyCount; i++)
        {
            slices[i] = KeyBytes.Slice(KeyAt(i), _prefixLength);
        }
    }
}
