using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Counts the deleted keys that a read may pass over. They stay in the tree until a compaction. A read skips the nodes
/// without existing keys (<see cref="KeyTreeCursor.NextLive"/>), so a lock that was taken a million times is as short as
/// a new one. This takes one step for each other leaf.
/// </summary>
/// <param name="wanted">The read ends after so many existing keys.</param>
/// <param name="most">The count stops when it is above this.</param>
internal struct DeletedKeys(KeyRange range, long wanted, long most)
{
    private long _live;
    private long _deleted;

    private readonly bool IsDone => _live >= wanted || _deleted > most;

    public long CountIn(KeyTree tree)
    {
        if (!range.IsSingle && !range.IsEmpty && !IsDone)
        {
            Add(tree.Root, hasStart: true, hasEnd: !range.IsToEnd);
        }

        return _deleted;
    }

    private void Add(Node node, bool hasStart, bool hasEnd)
    {
        if (node is InnerNode inner)
        {
            var first = hasStart ? inner.ChildFor(range.Start.Span) : 0;
            var last = hasEnd ? inner.ChildFor(range.End.Span) : inner.ChildCount - 1;
            for (var child = first; child <= last && !IsDone; child++)
            {
                if (inner.LiveAt(child) > 0)
                {
                    Add(inner[child], hasStart && child == first, hasEnd && child == last);
                }
            }

            return;
        }

        var leaf = (LeafNode)node;
        var start = hasStart ? leaf.LowerBound(range.Start.Span, out _) : 0;
        var end = hasEnd ? leaf.LowerBound(range.End.Span, out _) : leaf.KeyCount;
        var live = leaf.LiveBefore(end) - leaf.LiveBefore(start);
        _live += live;
        _deleted += end - start - live;
    }
}
