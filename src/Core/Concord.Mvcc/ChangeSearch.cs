using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Finds the changes of a range in the key tree. It skips the nodes that have not changed, and follows the earlier
/// versions of the keys that have. So its work does not grow with the writes to other keys.
/// </summary>
/// <param name="steps">The work that is allowed.</param>
internal sealed class ChangeSearch(KeyRange range, long fromRevision, long steps)
{
    /// <summary>A node or a key is one step. A change counts as more, because it is listed and sorted.</summary>
    private const int StepsPerChange = 16;

    private readonly List<VersionRef> _found = [];

    /// <summary>It is negative if the steps were not enough.</summary>
    public long StepsLeft { get; private set; } = steps;

    /// <summary>
    /// Lists the changes, sorted by revision. It never waits for the disk. The caller must check the
    /// <see cref="TrimHorizon"/> after it has loaded them.
    /// </summary>
    /// <returns>Null if the steps are not enough.</returns>
    public List<VersionRef>? ListIn(KeyTree tree)
    {
        if (range.IsSingle)
        {
            AddVersions(tree.Find(range.Start.Span));
        }
        else if (!range.IsEmpty)
        {
            Add(tree.Root, hasStart: true, hasEnd: !range.IsToEnd);
        }

        if (StepsLeft < 0)
        {
            return null;
        }

        _found.Sort(static (one, other) => one.ModRevision.CompareTo(other.ModRevision));
        return _found;
    }

    private void Add(Node node, bool hasStart, bool hasEnd)
    {
        StepsLeft--;
        if (node.ChangedAt < fromRevision)
        {
            return;
        }

        if (node is InnerNode inner)
        {
            var first = hasStart ? inner.ChildFor(range.Start.Span) : 0;
            var last = hasEnd ? inner.ChildFor(range.End.Span) : inner.ChildCount - 1;
            for (var child = first; child <= last && StepsLeft >= 0; child++)
            {
                Add(inner[child], hasStart && child == first, hasEnd && child == last);
            }

            return;
        }

        var leaf = (LeafNode)node;
        var end = hasEnd ? leaf.LowerBound(range.End.Span, out _) : leaf.KeyCount;
        for (var index = hasStart ? leaf.LowerBound(range.Start.Span, out _) : 0; index < end; index++)
        {
            AddVersions(leaf[index]);
        }
    }

    private void AddVersions(VersionRef version)
    {
        StepsLeft--;
        for (; StepsLeft >= 0 && version.Exists && version.ModRevision >= fromRevision; version = version.Previous)
        {
            StepsLeft -= StepsPerChange;
            _found.Add(version);
        }
    }
}
