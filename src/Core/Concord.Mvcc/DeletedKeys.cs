using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Counts the deleted keys that a read may pass over. They stay in the tree until a compaction. A read skips the nodes
/// without existing keys (<see cref="KeyTreeCursor.NextLive"/>), so at most one full leaf counts for each existing key.
/// This takes one step for each leaf, until it has found so many.
/// </summary>
/// <remarks>
/// The count must not depend on where the leaves begin or end. Keys outside of the range decide that, and a user who
/// may not read them can find the count through the limits.
/// </remarks>
/// <param name="wanted">The read ends after so many existing keys.</param>
/// <param name="most">The count stops at this number.</param>
internal struct DeletedKeys(KeyRange range, long wanted, long most)
{
    private long _live;
    private long _deleted;
    private long _deletedMax;

    private readonly bool IsDone => _live >= wanted || _deleted >= _deletedMax;

    public long CountIn(KeyTree tree)
    {
        if (range.IsSingle || range.IsEmpty || wanted == 0)
        {
            return 0;
        }

        _deletedMax = Math.Min(most, Node.Capacity * Math.Min(wanted, tree.CountLive(range)));
        Add(tree.Root, hasStart: true, hasEnd: !range.IsToEnd);
        return Math.Min(_deleted, _deletedMax);
    }

    private void Add(Node node, bool hasStart, bool hasEnd)
    {
        if (node is InnerNode inner)
        {
            var first = hasStart ? inner.ChildFor(range.Start.Span) : 0;
            var last = hasEnd ? inner.ChildFor(range.End.Span) : inner.ChildCount - 1;
            for (var child = first; child <= last && !IsDone; child++)
            {
                Add(inner[child], hasStart && child == first, hasEnd && child == last);
            }

            return;
        }

        var leaf = (LeafNode)node;
        var start = hasStart ? leaf.LowerBound(range.Start.Span, out _) : 0;
        var end = hasEnd ? leaf.LowerBound(range.End.Span, out _) : leaf.KeyCount;
        var live = leaf.LiveBefore(end) - leaf.LiveBefore(start);
        if (live >= wanted - _live)
        {
            // The read ends within this leaf.
            for ((end, live) = (start, 0); live < wanted - _live; end++)
            {
                live += leaf.IsLive(end) ? 1 : 0;
            }
        }

        _live += live;
        _deleted += end - start - live;
    }
}
