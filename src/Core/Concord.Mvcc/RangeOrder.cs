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

    private bool HasFilter => range.MinModRevision != 0 || range.MaxModRevision != 0 || HasCreateFilter;

    private bool HasCreateFilter => range.MinCreateRevision != 0 || range.MaxCreateRevision != 0;

    public bool AdmitsModRevision(long revision) =>
        (range.MinModRevision == 0 || revision >= range.MinModRevision)
        && (range.MaxModRevision == 0 || revision <= range.MaxModRevision);

    /// <summary>
    /// Leaves out versions that <see cref="Arrange"/> would cut off, so that they are not read from the disk. One of
    /// them stays to show that there are more. Only the order of the keys and the mod revisions are in memory.
    /// </summary>
    /// <param name="found">The versions with an admitted mod revision, in key order.</param>
    public IEnumerable<VersionRef> Candidates(List<VersionRef> found)
    {
        if (range.Limit <= 0 || range.Limit >= found.Count - 1 || HasCreateFilter)
        {
            return found;
        }

        var count = (int)range.Limit + 1;
        return (range.SortTarget, range.SortOrder) switch
        {
            (SortTarget.Key, SortOrder.Descend) => found[^count..],
            (SortTarget.Key, _) => found[..count],
            (SortTarget.ModRevision, SortOrder.Descend) => found.OrderByDescending(ModRevision).Take(count),
            (SortTarget.ModRevision, _) => found.OrderBy(ModRevision).Take(count),
            _ => found,
        };

        static long ModRevision(VersionRef version) => version.ModRevision;
    }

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
            if (!Admits(version))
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
        var order = this;
        items.RemoveAll(item => !order.Admits(item));
    }

    private bool Admits(KeyVersion item) =>
        AdmitsModRevision(item.ModRevision)
        && (range.MinCreateRevision == 0 || item.CreateRevision >= range.MinCreateRevision)
        && (range.MaxCreateRevision == 0 || item.CreateRevision <= range.MaxCreateRevision);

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
