using System.Runtime.CompilerServices;

namespace Concord.Mvcc.Tree;

/// <summary>
/// Enumerates the newest versions of a range in key order. It searches for the end of the range once per leaf, not once
/// per key.
/// </summary>
internal struct KeyTreeCursor
{
    /// <summary>
    /// This is more levels than any tree can have. The tree gets a new level only when a full root splits, and a split
    /// leaves both halves half full, except on the rightmost path.
    /// </summary>
    public const int DepthMax = 16;

    private readonly KeyRange _range;
    private InnerArray _path;
    private StepArray _steps;
    private int _depth;
    private LeafNode _leaf;
    private int _index;
    private int _stop;

    public KeyTreeCursor(KeyTree tree, KeyRange range)
    {
        _range = range;
        var node = tree.Root;
        var start = range.Start.Span;
        while (node is InnerNode inner)
        {
            var step = inner.ChildFor(start);
            Push(inner, step);
            node = inner[step];
        }

        _leaf = (LeafNode)node;
        _index = _leaf.LowerBound(start, out _);
        _stop = range.IsEmpty ? _index : StopIn(_leaf);
    }

    /// <summary>The next version, which may be a tombstone, or null at the end.</summary>
    public KeyVersion? Next()
    {
        while (_index >= _stop)
        {
            if (_stop < _leaf.KeyCount || _range.IsEmpty || !MoveToNextLeaf(onlyLive: false))
            {
                return null;
            }
        }

        return _leaf[_index++];
    }

    /// <summary>The next version that is not a tombstone, or null at the end.</summary>
    /// <remarks>
    /// It skips the nodes that have only tombstones. Thousands of deletions of one range may be in the log, and each
    /// would otherwise pass all keys that the first one has deleted.
    /// </remarks>
    public KeyVersion? NextLive()
    {
        while (true)
        {
            while (_index < _stop)
            {
                var index = _index++;
                if (_leaf.IsLive(index))
                {
                    return _leaf[index];
                }
            }

            if (_stop < _leaf.KeyCount || _range.IsEmpty || !MoveToNextLeaf(onlyLive: true))
            {
                return null;
            }
        }
    }

    private bool MoveToNextLeaf(bool onlyLive)
    {
        while (_depth > 0)
        {
            var parent = _path[_depth - 1]!;
            var step = ChildFrom(parent, _steps[_depth - 1] + 1, onlyLive);
            if (step == parent.ChildCount)
            {
                _depth--;
                continue;
            }

            _steps[_depth - 1] = step;
            var node = parent[step];
            while (node is InnerNode inner)
            {
                var first = ChildFrom(inner, 0, onlyLive);
                Push(inner, first);
                node = inner[first];
            }

            _leaf = (LeafNode)node;
            _index = 0;
            _stop = StopIn(_leaf);
            return true;
        }

        return false;
    }

    /// <summary>The next child to visit, or the number of children if there is none.</summary>
    private static int ChildFrom(InnerNode node, int index, bool onlyLive)
    {
        while (onlyLive && index < node.ChildCount && node.LiveAt(index) == 0)
        {
            index++;
        }

        return index;
    }

    /// <summary>The first index in a leaf that is after the range.</summary>
    private readonly int StopIn(LeafNode leaf)
    {
        if (_range.IsSingle)
        {
            var index = leaf.LowerBound(_range.Start.Span, out var exact);
            return exact ? index + 1 : index;
        }

        var last = leaf.KeyCount - 1;
        return last < 0 || _range.IsToEnd || leaf.KeyAt(last).SequenceCompareTo(_range.End.Span) < 0
            ? leaf.KeyCount
            : leaf.LowerBound(_range.End.Span, out _);
    }

    private void Push(InnerNode node, int step)
    {
        _path[_depth] = node;
        _steps[_depth] = step;
        _depth++;
    }

    [InlineArray(DepthMax)]
    private struct InnerArray
    {
        private InnerNode? _first;
    }

    [InlineArray(DepthMax)]
    private struct StepArray
    {
        private int _first;
    }
}
