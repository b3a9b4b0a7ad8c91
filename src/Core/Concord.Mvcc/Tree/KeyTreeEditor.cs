namespace Concord.Mvcc.Tree;

/// <summary>
/// The write side of the key tree. After <see cref="Freeze"/>, readers may hold all present nodes, so a node is copied
/// before its next change. Nodes made since the last freeze are changed in place. So many writes between two freezes
/// copy each node only once.
/// </summary>
internal sealed class KeyTreeEditor
{
    /// <summary>
    /// A node with fewer keys is merged with a neighbour if the result is at most three quarters full.
    /// </summary>
    private const int MergeBelow = Node.Capacity / 4;

    private const int MergedMax = Node.Capacity * 3 / 4;

    /// <summary>A separator of about this length may outlive its keys, because it is small beside a leaf.</summary>
    internal const int ShortSeparatorBytes = 128;

    private readonly InnerNode[] _path = new InnerNode[KeyTreeCursor.DepthMax];
    private readonly int[] _steps = new int[KeyTreeCursor.DepthMax];
    private int _depth;
    private LeafNode _leaf;
    private int _index;
    private bool _found;
    private Node _root;
    private long _edit;

    public KeyTreeEditor()
        : this(new LeafNode(0)) { }

    /// <param name="root">An immutable tree.</param>
    public KeyTreeEditor(Node root)
    {
        _root = root;
        _edit = root.Edit + 1;
        _leaf = null!;
    }

    /// <summary>The present tree. It may be read only until the next change.</summary>
    public KeyTree Current => new(_root);

    public KeyTree Freeze()
    {
        _edit++;
        return new(_root);
    }

    /// <summary>
    /// Looks up a key for a following <see cref="Put"/> or <see cref="Remove"/>, and returns its newest version or
    /// null.
    /// </summary>
    public KeyVersion? Seek(ReadOnlySpan<byte> key)
    {
        _depth = 0;
        var node = _root;
        while (node is InnerNode inner)
        {
            var step = inner.ChildFor(key);
            _path[_depth] = inner;
            _steps[_depth] = step;
            _depth++;
            node = inner[step];
        }

        _leaf = (LeafNode)node;
        _index = _leaf.Find(key, out _found);
        return _found ? _leaf[_index] : null;
    }

    /// <summary>Stores a version of the key of the last <see cref="Seek"/>.</summary>
    public void Put(KeyVersion version)
    {
        Own();
        _leaf.NoteChange(version.ModRevision);
        for (var level = 0; level < _depth; level++)
        {
            _path[level].NoteChange(version.ModRevision);
        }

        if (_found)
        {
            AddLive(_leaf.Replace(_index, version));
        }
        else if (!_leaf.IsFull)
        {
            _leaf.Insert(_index, version);
            AddLive(version.IsTombstone ? 0 : 1);
        }
        else
        {
            SplitAndInsert(version);
        }
    }

    /// <summary>Removes the key that the last <see cref="Seek"/> found.</summary>
    public void Remove()
    {
        if (!_found)
        {
            throw new InvalidOperationException("There is no such key in the tree.");
        }

        Own();
        AddLive(_leaf.IsLive(_index) ? -1 : 0);
        var key = _leaf.KeyAt(_index);
        var isAtEdge = _index == 0 || _index == _leaf.KeyCount - 1;
        _leaf.RemoveAt(_index);
        _found = false;
        MergeUpwards();
        if (isAtEdge && key.Length >= ShortSeparatorBytes)
        {
            ShortenSeparators(key);
        }
    }

    /// <summary>
    /// A separator is a copy of the common beginning of two keys, and the quota does not count it. Without this, each
    /// leaf could keep a long key that was removed.
    /// </summary>
    private void ShortenSeparators(ReadOnlySpan<byte> removed)
    {
        Seek(removed);
        for (var level = 0; level < _depth; level++)
        {
            var last = Math.Min(_steps[level], _path[level].KeyCount - 1);
            for (var index = Math.Max(0, _steps[level] - 1); index <= last; index++)
            {
                var below = LastKey(_path[level][index]);
                var above = FirstKey(_path[level][index + 1]);
                if (below.CommonPrefixLength(above) + 1 < _path[level].SeparatorAt(index).Length)
                {
                    Own();
                    _path[level].SetSeparator(index, KeyBytes.Separator(below, above));
                }
            }
        }
    }

    private static ReadOnlySpan<byte> FirstKey(Node node) =>
        node is InnerNode inner ? FirstKey(inner[0]) : node.KeyAt(0);

    private static ReadOnlySpan<byte> LastKey(Node node) =>
        node is InnerNode inner ? LastKey(inner[inner.ChildCount - 1]) : node.KeyAt(node.KeyCount - 1);

    /// <summary>Copies the nodes on the path that readers may hold.</summary>
    private void Own()
    {
        for (var level = 0; level < _depth; level++)
        {
            if (_path[level].Edit != _edit)
            {
                _path[level] = _path[level].Clone(_edit);
                Attach(level, _path[level]);
            }
        }

        if (_leaf.Edit != _edit)
        {
            _leaf = _leaf.Clone(_edit);
            Attach(_depth, _leaf);
        }
    }

    private void Attach(int level, Node node)
    {
        if (level == 0)
        {
            _root = node;
        }
        else
        {
            _path[level - 1][_steps[level - 1]] = node;
        }
    }

    private void AddLive(int delta)
    {
        if (delta == 0)
        {
            return;
        }

        for (var level = 0; level < _depth; level++)
        {
            _path[level].AddLive(_steps[level], delta);
        }
    }

    private void SplitAndInsert(KeyVersion version)
    {
        AddLive(version.IsTombstone ? 0 : 1);

        // If keys come in ascending order, only the last leaf splits. Splitting it in halves would leave all leaves
        // half empty.
        var ascending = _index == Node.Capacity && IsRightmost(_depth);
        var at = ascending ? Node.Capacity : Node.Capacity / 2;
        var right = _leaf.Split(at);
        if (_index <= at && !ascending)
        {
            _leaf.Insert(_index, version);
        }
        else
        {
            right.Insert(_index - at, version);
        }

        var separator = KeyBytes.Separator(_leaf.KeyAt(_leaf.KeyCount - 1), right.KeyAt(0));
        InsertChild(_depth - 1, _leaf, separator, right);
    }

    /// <summary>
    /// Inserts <paramref name="right"/> into the parent, after <paramref name="left"/>, from which it was split.
    /// </summary>
    private void InsertChild(int level, Node left, byte[] separator, Node right)
    {
        for (; level >= 0; level--)
        {
            var parent = _path[level];
            var step = _steps[level];
            parent.SetLive(step, KeyTree.CountLive(left));
            if (!parent.IsFull)
            {
                parent.Insert(step + 1, separator, right, KeyTree.CountLive(right));
                return;
            }

            var at = step == Node.Capacity - 1 && IsRightmost(level) ? Node.Capacity - 1 : Node.Capacity / 2;
            var sibling = parent.Split(at, out var middle);
            if (step + 1 <= at)
            {
                parent.Insert(step + 1, separator, right, KeyTree.CountLive(right));
            }
            else
            {
                sibling.Insert(step + 1 - at, separator, right, KeyTree.CountLive(right));
            }

            (left, separator, right) = (parent, middle, sibling);
        }

        var root = new InnerNode(_edit);
        root.AddFirst(left, KeyTree.CountLive(left));
        root.Insert(1, separator, right, KeyTree.CountLive(right));
        _root = root;
    }

    private bool IsRightmost(int depth)
    {
        for (var level = 0; level < depth; level++)
        {
            if (_steps[level] != _path[level].ChildCount - 1)
            {
                return false;
            }
        }

        return true;
    }

    private void MergeUpwards()
    {
        var depth = _leaf.KeyCount == 0 && _depth > 0 ? DropLeaf() : _depth;
        Node node = depth == _depth ? _leaf : _path[depth];
        for (var level = depth - 1; level >= 0 && Size(node) < MergeBelow; level--)
        {
            var parent = _path[level];
            var step = _steps[level];
            if (!TryMerge(parent, step) && (step == 0 || !TryMerge(parent, step - 1)))
            {
                break;
            }

            node = parent;
        }

        while (_root is InnerNode { ChildCount: 1 } inner)
        {
            _root = inner[0];
        }
    }

    /// <summary>
    /// Removes the empty leaf and its ancestors that have no other child, so each separator has keys on both sides.
    /// Returns the level of the node that has lost a child.
    /// </summary>
    private int DropLeaf()
    {
        var level = _depth - 1;
        while (_path[level].ChildCount == 1)
        {
            level--;
        }

        var parent = _path[level];
        if (_steps[level] == 0)
        {
            parent[0] = parent[1];
            parent.SetLive(0, parent.LiveAt(1));
        }

        parent.RemoveAt(Math.Max(1, _steps[level]));
        return level;
    }

    /// <summary>Merges child <paramref name="index"/> with the one to its right if both are small enough.</summary>
    private bool TryMerge(InnerNode parent, int index)
    {
        if (index + 1 >= parent.ChildCount)
        {
            return false;
        }

        var left = parent[index];
        var right = parent[index + 1];
        if (Size(left) + Size(right) > MergedMax)
        {
            return false;
        }

        if (left.Edit != _edit)
        {
            left = left.Clone(_edit);
            parent[index] = left;
        }

        if (left is LeafNode leaf)
        {
            leaf.Absorb((LeafNode)right);
        }
        else
        {
            ((InnerNode)left).Absorb((InnerNode)right, parent.SeparatorAt(index));
        }

        parent.SetLive(index, parent.LiveAt(index) + parent.LiveAt(index + 1));
        parent.RemoveAt(index + 1);
        return true;
    }

    private static int Size(Node node) => node is InnerNode inner ? inner.ChildCount : node.KeyCount;
}
