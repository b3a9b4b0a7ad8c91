using Concord.Mvcc.Matching;

namespace Concord.Mvcc;

/// <summary>
/// Finds the registered key ranges that contain a key. Single keys are in a hash table and intervals in a tree. A
/// search costs a few comparisons plus the items that it finds. Only one thread may use it at a time.
/// </summary>
/// <typeparam name="T">The type of the registered items. Equality distinguishes the items of one range.</typeparam>
public sealed class KeyRangeIndex<T>
    where T : notnull
{
    private readonly Dictionary<byte[], ItemSet<T>> _singles;
    private readonly Dictionary<byte[], ItemSet<T>>.AlternateLookup<ReadOnlySpan<byte>> _singlesBySpan;
    private readonly IntervalTree<ItemSet<T>> _intervals = new();

    /// <param name="hashSeed">A number that clients cannot guess. Otherwise they could choose keys that all have the
    /// same hash.</param>
    public KeyRangeIndex(ulong hashSeed = 0)
    {
        _singles = new(new KeyHash(hashSeed));
        _singlesBySpan = _singles.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>The number of registered pairs of range and item.</summary>
    public int Count { get; private set; }

    /// <summary>Registers an item. False if the pair was already registered.</summary>
    public bool Add(KeyRange range, T item)
    {
        ItemSet<T>? items;
        if (!range.IsSingle)
        {
            items = _intervals.GetOrAdd(range);
        }
        else if (!_singlesBySpan.TryGetValue(range.Start.Span, out items))
        {
            items = new();
            _singles.Add(range.Start.ToArray(), items);
        }

        var added = items.Add(item);
        Count += added ? 1 : 0;
        return added;
    }

    /// <summary>Removes an item. False if the pair was not registered.</summary>
    public bool Remove(KeyRange range, T item)
    {
        var items = range.IsSingle
            ? _singlesBySpan.TryGetValue(range.Start.Span, out var single)
                ? single
                : null
            : _intervals.Find(range);
        if (items is null || !items.Remove(item))
        {
            return false;
        }

        Count--;
        if (items.IsEmpty)
        {
            _ = range.IsSingle ? _singlesBySpan.Remove(range.Start.Span) : _intervals.Remove(range);
        }

        return true;
    }

    /// <summary>
    /// Appends all items whose range contains the key. An item that is registered with two such ranges is appended
    /// twice.
    /// </summary>
    public void Find(ReadOnlySpan<byte> key, List<T> items)
    {
        if (_singlesBySpan.TryGetValue(key, out var single))
        {
            items.AddRange(single.Items);
        }

        foreach (var interval in _intervals.Containing(key))
        {
            items.AddRange(interval.Items);
        }
    }
}
