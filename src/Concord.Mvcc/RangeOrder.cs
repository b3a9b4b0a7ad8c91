using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Applies the filters, the order and the limit of a range read, in the same way as etcd. With a sort order or a
/// filter, all keys are read, filtered, sorted and cut to the limit. Without them, only as many keys as the limit are
/// read in key order, and one more to know whether there are more. A sort target without a sort order then sorts only
/// these keys.
/// </summary>
internal readonly struct RangeOrder(RangeOperation range)
{
    /// <summary>So little unused room is not worth a copy of the list.</summary>
    private const int SpareItemsMax = 64;

    /// <summary>The number of keys to read, in key order.</summary>
    public long ItemsMax =>
        range.CountOnly ? 0
        : range.Limit <= 0 || range.Limit == long.MaxValue || range.SortOrder != SortOrder.None || HasFilter
            ? long.MaxValue
        : range.Limit + 1;

    /// <summary>True if the read chooses one key from all, as locks and elections do. That needs no list.</summary>
    public bool ChoosesOne => range.Limit == 1 && ItemsMax == long.MaxValue;

    private bool HasFilter =>
        range.MinModRevision != 0
        || range.MaxModRevision != 0
        || range.MinCreateRevision != 0
        || range.MaxCreateRevision != 0;

    /// <summary>Reads the newest versions in one pass. The result is the same as with <see cref="Arrange"/>.</summary>
    public RangeResult ChooseOne(KeyTree tree)
    {
        var (target, descending) = (range.SortTarget, range.SortOrder == SortOrder.Descend);
        var (count, admitted) = (0L, 0L);
        KeyVersion? chosen = null;
        var cursor = new KeyTreeCursor(tree, range.Range);
        while (cursor.NextLive() is { } version)
        {
            count++;
            if (!Admits(range, version))
            {
                continue;
            }

            // The keys come in ascending order, so the first of equal ones stays.
            admitted++;
            if (chosen is null || ComesBefore(version, chosen))
            {
                chosen = version;
            }
        }

        return new(chosen is null ? [] : [chosen], count, admitted > 1);

        bool ComesBefore(KeyVersion later, KeyVersion earlier) =>
            target == SortTarget.Key ? descending
            : descending ? Compare(target, later, earlier) > 0
            : Compare(target, later, earlier) < 0;
    }

    /// <summary>Filters, sorts and cuts the keys that were read. True if the limit left keys out.</summary>
    public bool Arrange(List<KeyVersion> items)
    {
        if (HasFilter)
        {
            Filter(items);
        }

        Sort(items);
        var isCut = range.Limit > 0 && items.Count > range.Limit;
        if (isCut)
        {
            items.RemoveRange((int)range.Limit, items.Count - (int)range.Limit);
        }

        // A result may be kept for long, as by a caller that waits for a lock. It must not keep room for all keys.
        if (items.Capacity > (2L * items.Count) + SpareItemsMax)
        {
            items.TrimExcess();
        }

        return isCut;
    }

    private void Filter(List<KeyVersion> items)
    {
        var filters = range;
        items.RemoveAll(item => !Admits(filters, item));
    }

    private static bool Admits(RangeOperation filters, KeyVersion item) =>
        (filters.MinModRevision == 0 || item.ModRevision >= filters.MinModRevision)
        && (filters.MaxModRevision == 0 || item.ModRevision <= filters.MaxModRevision)
        && (filters.MinCreateRevision == 0 || item.CreateRevision >= filters.MinCreateRevision)
        && (filters.MaxCreateRevision == 0 || item.CreateRevision <= filters.MaxCreateRevision);

    private void Sort(List<KeyVersion> items)
    {
        var descending = range.SortOrder == SortOrder.Descend;
        if (range.SortTarget == SortTarget.Key)
        {
            if (descending)
            {
                items.Reverse();
            }

            return;
        }

        var target = range.SortTarget;
        items.Sort(
            (left, right) =>
            {
                var order = Compare(target, left, right);
                order = descending ? -order : order;
                return order != 0 ? order : left.KeySpan.SequenceCompareTo(right.KeySpan);
            }
        );
    }

    private static int Compare(SortTarget target, KeyVersion left, KeyVersion right) =>
        target switch
        {
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.CreateRevision => left.CreateRevision.CompareTo(right.CreateRevision),
            SortTarget.ModRevision => left.ModRevision.CompareTo(right.ModRevision),
            SortTarget.Value => left.ValueSpan.SequenceCompareTo(right.ValueSpan),
            _ => throw new ArgumentOutOfRangeException(nameof(target), target, "This is not a sort target."),
        };
}
