namespace Concord.Mvcc;

/// <summary>
/// A changing set of keys, as sorted ranges that do not overlap. Nested transactions can have a hundred thousand
/// operations, so their keys must not be compared each with each.
/// </summary>
internal sealed class DisjointRanges
{
    /// <summary>Ranges that overlap are equal in this order, so a search finds any of them.</summary>
    private static readonly Comparer<KeyRange> Order = Comparer<KeyRange>.Create(
        static (one, other) =>
            IsBefore(one, other) ? -1
            : IsBefore(other, one) ? 1
            : 0
    );

    private SortedSet<KeyRange> _ranges = new(Order);

    public bool Contains(ReadOnlyMemory<byte> key) => _ranges.Contains(KeyRange.Single(key));

    public void Add(KeyRange range)
    {
        if (range.IsEmpty)
        {
            return;
        }

        while (_ranges.TryGetValue(range, out var found))
        {
            _ranges.Remove(found);
            range = Join(range, found);
        }

        _ranges.Add(range);
    }

    /// <summary>
    /// Takes the keys of another set, which must not be used afterwards. Only the smaller set is copied, so deep
    /// nesting does not multiply the work.
    /// </summary>
    public void Take(DisjointRanges other)
    {
        (var smaller, _ranges) = BySize(other);
        foreach (var range in smaller)
        {
            Add(range);
        }
    }

    public bool Overlaps(DisjointRanges other)
    {
        var (smaller, larger) = BySize(other);
        return smaller.Any(larger.Contains);
    }

    /// <summary>Removes each range that has a key of this one, as a whole.</summary>
    public void RemoveOverlapping(KeyRange range)
    {
        while (!range.IsEmpty && _ranges.TryGetValue(range, out var found))
        {
            _ranges.Remove(found);
        }
    }

    private (SortedSet<KeyRange> Smaller, SortedSet<KeyRange> Larger) BySize(DisjointRanges other) =>
        _ranges.Count < other._ranges.Count ? (_ranges, other._ranges) : (other._ranges, _ranges);

    private static bool IsBefore(KeyRange one, KeyRange other) =>
        one.IsSingle
            ? one.Start.Span.SequenceCompareTo(other.Start.Span) < 0
            : !one.IsToEnd && one.End.Span.SequenceCompareTo(other.Start.Span) <= 0;

    /// <summary>Joins two ranges that overlap.</summary>
    private static KeyRange Join(KeyRange one, KeyRange other)
    {
        if (one.IsSingle || other.IsSingle)
        {
            return one.IsSingle ? other : one;
        }

        var startsFirst = one.Start.Span.SequenceCompareTo(other.Start.Span) < 0;
        var endsLast = one.IsToEnd || (!other.IsToEnd && one.End.Span.SequenceCompareTo(other.End.Span) > 0);
        return new(startsFirst ? one.Start : other.Start, endsLast ? one.End : other.End);
    }
}
