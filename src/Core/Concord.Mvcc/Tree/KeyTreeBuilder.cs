using System.Runtime.InteropServices;

namespace Concord.Mvcc.Tree;

/// <summary>Builds a key tree bottom-up from sorted keys. It needs no search.</summary>
internal sealed class KeyTreeBuilder
{
    /// <summary>
    /// Leaves some room in each node, so that the first writes after a restore do not split all of them.
    /// </summary>
    private const int Fill = Node.Capacity - (Node.Capacity / 8);

    private readonly List<KeyVersion> _leaf = new(Fill);
    private readonly List<Subtree> _leaves = [];

    /// <exception cref="FormatException">The key is not above the previous one.</exception>
    public void Append(KeyVersion newest)
    {
        if (_leaf.Count == Fill)
        {
            FinishLeaf(LeafLengthBefore(newest));
        }

        var before =
            _leaf.Count > 0 ? _leaf[^1]
            : _leaves.Count > 0 ? _leaves[^1].Last
            : null;
        if (before is not null && before.KeySpan.SequenceCompareTo(newest.KeySpan) >= 0)
        {
            throw new FormatException("The keys are not in ascending order.");
        }

        _leaf.Add(newest);
    }

    public Node Build()
    {
        if (_leaf.Count > 0 || _leaves.Count == 0)
        {
            FinishLeaf(_leaf.Count);
        }

        var level = _leaves;
        while (level.Count > 1)
        {
            level = BuildParents(level);
        }

        return level[0].Node;
    }

    /// <summary>
    /// A leaf ends a little earlier if that avoids a long separator, because the quota does not count separators.
    /// </summary>
    private int LeafLengthBefore(KeyVersion next)
    {
        var (best, shortest) = (Fill, _leaf[^1].KeySpan.CommonPrefixLength(next.KeySpan));
        for (var length = Fill - 1; length >= Fill * 3 / 4 && shortest >= KeyTreeEditor.ShortSeparatorBytes; length--)
        {
            var common = _leaf[length - 1].KeySpan.CommonPrefixLength(_leaf[length].KeySpan);
            if (common < shortest)
            {
                (best, shortest) = (length, common);
            }
        }

        return best;
    }

    private void FinishLeaf(int length)
    {
        var versions = CollectionsMarshal.AsSpan(_leaf)[..length];
        _leaves.Add(
            new(
                LeafNode.Of(versions),
                versions.Length == 0 ? null : versions[0],
                versions.Length == 0 ? null : versions[^1]
            )
        );
        _leaf.RemoveRange(0, length);
    }

    /// <summary>Spreads the children evenly, so that the last parent is not almost empty.</summary>
    private static List<Subtree> BuildParents(List<Subtree> children)
    {
        var count = (children.Count + Fill - 1) / Fill;
        var parents = new List<Subtree>(count);
        for (var i = 0; i < count; i++)
        {
            var from = (int)((long)children.Count * i / count);
            var to = (int)((long)children.Count * (i + 1) / count);
            var parent = new InnerNode(0);
            parent.AddFirst(children[from].Node, KeyTree.CountLive(children[from].Node));
            for (var child = from + 1; child < to; child++)
            {
                var separator = KeyBytes.Separator(children[child - 1].Last!.KeySpan, children[child].First!.KeySpan);
                parent.Insert(child - from, separator, children[child].Node, KeyTree.CountLive(children[child].Node));
            }

            parents.Add(new(parent, children[from].First, children[to - 1].Last));
        }

        return parents;
    }

    private readonly record struct Subtree(Node Node, KeyVersion? First, KeyVersion? Last);
}
