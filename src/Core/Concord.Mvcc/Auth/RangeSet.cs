using System.Collections.Immutable;

namespace Concord.Mvcc.Auth;

/// <summary>
/// A set of keys. It is the union of some parts, so that all users of a role can share its part. Each part has sorted
/// intervals with gaps between them. A single key is the interval from it to its successor (the key and a zero byte).
/// </summary>
internal sealed class RangeSet
{
    /// <summary>Merging the parts takes about as long as so many searches for each interval.</summary>
    private const int SearchesPerInterval = 8;

    /// <summary>So many searches take too little time to be worth a merge.</summary>
    private const int FewSearches = 10_000;

    private readonly Interval[][] _parts;
    private readonly int _intervals;

    /// <summary>All parts as one. Nothing counts its memory, so the garbage collector may take it.</summary>
    private volatile WeakReference<Interval[][]>? _merged;

    /// <summary>The searches in single parts since the last merge. A lost update only delays the next one.</summary>
    private long _searches;

    private RangeSet(Interval[][] parts) => (_parts, _intervals) = (parts, parts.Sum(static part => part.Length));

    /// <summary>The interval [Start, End). If End is null, all keys from Start on.</summary>
    private readonly record struct Interval(byte[] Start, byte[]? End)
    {
        public static Interval Of(KeyRange range) =>
            new(
                range.Start.ToArray(),
                range.IsToEnd ? null
                    : range.IsSingle || range.IsEmpty ? [.. range.Start.Span, 0]
                    : range.End.ToArray()
            );

        public bool EndsBefore(ReadOnlySpan<byte> key) => End is not null && End.AsSpan().SequenceCompareTo(key) < 0;

        public bool Holds(ReadOnlySpan<byte> key) =>
            key.SequenceCompareTo(Start) >= 0 && (End is null || key.SequenceCompareTo(End) < 0);
    }

    public static RangeSet All { get; } =
        new([
            [new([], null)],
        ]);

    /// <summary>Makes a set from ranges. Empty ranges are ignored.</summary>
    public static RangeSet Of(IEnumerable<KeyRange> ranges) =>
        new(Merge([.. ranges.Where(static range => !range.IsEmpty).Select(Interval.Of)]));

    /// <summary>The union does not copy the intervals of the sets.</summary>
    public static RangeSet Union(IEnumerable<RangeSet> sets) => new([.. sets.SelectMany(static set => set._parts)]);

    /// <summary>
    /// True if all keys of the range are in the set. An empty range counts as the single key at its start, so that a
    /// user needs access to that key to use it.
    /// </summary>
    public bool Covers(KeyRange range)
    {
        var from = range.Start.Span;
        while (Holds(from, out var end))
        {
            if (
                end is null
                || range.IsSingle
                || range.IsEmpty
                || (!range.IsToEnd && range.End.Span.SequenceCompareTo(end) <= 0)
            )
            {
                return true;
            }

            from = end;
        }

        return false;
    }

    /// <summary>True if at least one key is in both.</summary>
    public bool Overlaps(KeyRange range)
    {
        if (range.IsEmpty)
        {
            return false;
        }

        var asked = Interval.Of(range);
        foreach (var part in PartsToSearch())
        {
            var at = At(part, asked.Start);
            if ((at >= 0 && part[at].Holds(asked.Start)) || (at + 1 < part.Length && asked.Holds(part[at + 1].Start)))
            {
                return true;
            }
        }

        return false;
    }

    public RangeSet Without(KeyRange range) => new([.. _parts.Select(part => Without(part, Interval.Of(range)))]);

    /// <summary>
    /// True if all keys are in the set. It skips the other keys of each interval that it finds, because a lease may
    /// have a hundred thousand keys.
    /// </summary>
    public bool CoversAll(ImmutableSortedSet<byte[]> keys)
    {
        for (var next = 0; next < keys.Count; )
        {
            if (!Holds(keys[next], out var end))
            {
                return false;
            }

            next = end is null ? keys.Count : PlaceOf(keys, end);
        }

        return true;
    }

    /// <summary>True if the key is in the set.</summary>
    /// <param name="end">The latest end of the intervals with the key. Null if one of them has no end.</param>
    private bool Holds(ReadOnlySpan<byte> key, out byte[]? end)
    {
        var holds = false;
        end = [];
        foreach (var part in PartsToSearch())
        {
            if (At(part, key) is >= 0 and var at && part[at].Holds(key))
            {
                (holds, end) = (true, Later(end, part[at].End));
            }
        }

        return holds;
    }

    /// <summary>
    /// A user may have a thousand roles, one range may lead through the adjacent permissions of all of them, and a
    /// transaction may have a hundred thousand ranges. So the parts are merged when the searches have cost as much.
    /// </summary>
    private Interval[][] PartsToSearch()
    {
        if (_parts.Length <= 1)
        {
            return _parts;
        }

        if (_merged is { } kept && kept.TryGetTarget(out var merged))
        {
            return merged;
        }

        _searches += _parts.Length;
        if (_searches < FewSearches + ((long)SearchesPerInterval * _intervals))
        {
            return _parts;
        }

        _searches = 0;
        merged = Merge(_parts.SelectMany(static part => part).ToArray());
        _merged = new(merged);
        return merged;
    }

    /// <summary>Makes one part, or none if there are no intervals. It uses the array for its work.</summary>
    private static Interval[][] Merge(Interval[] intervals)
    {
        Array.Sort(intervals, static (one, other) => one.Start.AsSpan().SequenceCompareTo(other.Start));
        var count = 0;
        foreach (var next in intervals)
        {
            if (count > 0 && intervals[count - 1] is var last && !last.EndsBefore(next.Start))
            {
                intervals[count - 1] = new(last.Start, Later(last.End, next.End));
            }
            else
            {
                intervals[count++] = next;
            }
        }

        Array.Resize(ref intervals, count);
        return count == 0 ? [] : [intervals];
    }

    private static Interval[] Without(Interval[] part, Interval hole)
    {
        var left = new List<Interval>(part.Length + 1);
        foreach (var interval in part)
        {
            // Keeps the part of the interval below the hole, and then the part above it.
            var end =
                interval.End is null || interval.End.AsSpan().SequenceCompareTo(hole.Start) > 0
                    ? hole.Start
                    : interval.End;
            if (interval.Start.AsSpan().SequenceCompareTo(end) < 0)
            {
                left.Add(new(interval.Start, end));
            }

            if (hole.End is null || interval.EndsBefore(hole.End))
            {
                continue;
            }

            var start = interval.Start.AsSpan().SequenceCompareTo(hole.End) > 0 ? interval.Start : hole.End;
            if (interval.End is null || start.AsSpan().SequenceCompareTo(interval.End) < 0)
            {
                left.Add(new(start, interval.End));
            }
        }

        return [.. left];
    }

    /// <summary>The last interval that starts at or before a key, or -1.</summary>
    private static int At(Interval[] part, ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = part.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (part[middle].Start.AsSpan().SequenceCompareTo(key) <= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low - 1;
    }

    private static int PlaceOf(ImmutableSortedSet<byte[]> keys, byte[] key)
    {
        var place = keys.IndexOf(key);
        return place >= 0 ? place : ~place;
    }

    private static byte[]? Later(byte[]? left, byte[]? right) =>
        left is null || right is null ? null
        : left.AsSpan().SequenceCompareTo(right) >= 0 ? left
        : right;
}
