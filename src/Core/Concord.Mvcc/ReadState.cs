using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// The data that a read needs: the tree at one revision, and how far the history reaches back. Each view has one. For
/// the reads within a transaction, the key space makes one from its working tree.
/// </summary>
internal readonly struct ReadState(KeyTree tree, long revision, long compactedRevision, TrimHorizon horizon)
{
    public KeyTree Tree => tree;

    public long Revision => revision;

    public long CompactedRevision => compactedRevision;

    public TrimHorizon Horizon => horizon;

    public KeyVersion? Get(ReadOnlySpan<byte> key) => tree.Find(key) is { IsTombstone: false } version ? version : null;

    /// <summary>Checks whether a revision can be read. A revision ≤ 0 means the newest.</summary>
    public StoreError Check(long atRevision) =>
        atRevision > revision ? StoreError.FutureRevision
        : atRevision > 0 && atRevision < compactedRevision ? StoreError.Compacted
        : StoreError.None;

    public StoreError Range(RangeOperation range, out RangeResult? result)
    {
        result = null;
        var error = Check(range.Revision);
        if (error != StoreError.None)
        {
            return error;
        }

        var at = range.Revision <= 0 ? revision : range.Revision;
        var order = new RangeOrder(range);
        if (at == revision && order.ChoosesOne)
        {
            result = order.ChooseOne(tree);
            return StoreError.None;
        }

        var items = new List<KeyVersion>();
        var count =
            at == revision
                ? ReadNewest(range.Range, order.ItemsMax, items)
                : ReadHistory(range.Range, at, order, items);
        if (at < revision && at < horizon.Revision)
        {
            return StoreError.Compacted;
        }

        var more = order.Arrange(items);
        result = new(items, count, more);
        return StoreError.None;
    }

    /// <summary>True if all comparisons are true. See <see cref="Comparison"/> for keys that do not exist.</summary>
    public bool Holds(IReadOnlyList<Comparison> comparisons)
    {
        for (var i = 0; i < comparisons.Count; i++)
        {
            if (!Holds(comparisons[i]))
            {
                return false;
            }
        }

        return true;
    }

    private bool Holds(Comparison comparison)
    {
        if (comparison.Range.IsSingle)
        {
            return comparison.Holds(Get(comparison.Range.Start.Span));
        }

        var cursor = new KeyTreeCursor(tree, comparison.Range);
        var version = cursor.NextLive();
        if (version is null)
        {
            return comparison.Holds(null);
        }

        for (; version is not null; version = cursor.NextLive())
        {
            if (!comparison.Holds(version))
            {
                return false;
            }
        }

        return true;
    }

    private long ReadNewest(KeyRange range, long itemsMax, List<KeyVersion> items)
    {
        if (range.IsSingle)
        {
            var version = Get(range.Start.Span);
            if (version is not null && itemsMax > 0)
            {
                items.Add(version);
            }

            return version is null ? 0 : 1;
        }

        if (itemsMax > 0)
        {
            var cursor = new KeyTreeCursor(tree, range);
            while (items.Count < itemsMax && cursor.NextLive() is { } version)
            {
                items.Add(version);
            }
        }

        // If the limit was not reached, all keys were read, so their number is the count.
        return items.Count < itemsMax ? items.Count : tree.CountLive(range);
    }

    private long ReadHistory(KeyRange range, long at, RangeOrder order, List<KeyVersion> items)
    {
        var (count, itemsMax, found) = (0L, order.ItemsMax, new List<VersionRef>());
        var cursor = new KeyTreeCursor(tree, range);
        while (cursor.Next() is { } newest)
        {
            if (newest.AsOf(at) is { IsLive: true } version)
            {
                count++;
                if (found.Count < itemsMax && order.AdmitsModRevision(version.ModRevision))
                {
                    found.Add(version);
                }
            }
        }

        foreach (var version in order.Candidates(found))
        {
            if (version.Load() is { } loaded)
            {
                items.Add(loaded);
            }
        }

        return count;
    }
}
