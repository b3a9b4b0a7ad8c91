using System.Runtime.CompilerServices;

namespace Concord.Mvcc.Tree;

/// <summary>
/// An inner node of the key tree: its children in key order and the separators between them. Child i has the keys k
/// with separator[i - 1] ≤ k &lt; separator[i]. The node also has the number of live keys of each child.
/// </summary>
internal sealed class InnerNode : Node
{
    private NodeArray<byte[]?> _separators;
    private ChildArray _children;
    private NodeArray<int> _live;

    public InnerNode(long edit)
        : base(edit) => (_separators, _live) = (new(), new());

    private InnerNode(long edit, InnerNode original)
        : base(edit, original)
    {
        ChildCount = original.ChildCount;
        original._children[..ChildCount].CopyTo(_children);
        (_separators, _live) = (original._separators.Share(), original._live.Share());
    }

    public int ChildCount { get; private set; }

    public bool IsFull => ChildCount == Capacity;

    public Node this[int index]
    {
        get => _children[index]!;
        set => _children[index] = value;
    }

    public override ReadOnlySpan<byte> KeyAt(int index) => _separators.Items[index];

    public override InnerNode Clone(long edit) => new(edit, this);

    /// <summary>The index of the child to which <paramref name="key"/> belongs.</summary>
    public int ChildFor(ReadOnlySpan<byte> key)
    {
        var index = LowerBound(key, out var exact);
        return exact ? index + 1 : index;
    }

    public void AddLive(int index, int delta) => _live.Own()[index] += delta;

    public void SetLive(int index, int count) => _live.Own()[index] = count;

    public int LiveAt(int index) => _live.Items[index];

    /// <summary>The number of live keys in the children before <paramref name="index"/>.</summary>
    public int LiveBefore(int index)
    {
        var sum = 0;
        foreach (var count in _live.Items[..index])
        {
            sum += count;
        }

        return sum;
    }

    public void AddFirst(Node child, int live)
    {
        _children[0] = child;
        _live.Own()[0] = live;
        ChildCount = 1;
        NoteChange(child.ChangedAt);
    }

    /// <summary>Inserts a child and the separator before it. <paramref name="index"/> must be at least 1.</summary>
    public void Insert(int index, byte[] separator, Node child, int live)
    {
        Span<Node?> children = _children;
        children[index..ChildCount].CopyTo(children[(index + 1)..]);
        children[index] = child;
        var lives = _live.Own();
        lives[index..ChildCount].CopyTo(lives[(index + 1)..]);
        lives[index] = live;
        var separators = _separators.Own();
        separators[(index - 1)..KeyCount].CopyTo(separators[index..]);
        separators[index - 1] = separator;
        ChildCount++;
        KeyCount++;
        NoteChange(child.ChangedAt);
        SliceInserted(index - 1);
    }

    /// <summary>Removes a child and the separator before it. <paramref name="index"/> must be at least 1.</summary>
    public void RemoveAt(int index)
    {
        Span<Node?> children = _children;
        children[(index + 1)..ChildCount].CopyTo(children[index..]);
        children[ChildCount - 1] = null;
        var lives = _live.Own();
        lives[(index + 1)..ChildCount].CopyTo(lives[index..]);
        var separators = _separators.Own();
        separators[index..KeyCount].CopyTo(separators[(index - 1)..]);
        separators[KeyCount - 1] = null;
        ChildCount--;
        KeyCount--;
        SliceRemoved(index - 1);
    }

    /// <summary>
    /// Moves the children from <paramref name="index"/> on into a new node to the right. The separator between the two
    /// nodes moves to the parent.
    /// </summary>
    public InnerNode Split(int index, out byte[] separator)
    {
        var right = new InnerNode(Edit);
        right.NoteChange(ChangedAt);
        Span<Node?> children = _children;
        children[index..ChildCount].CopyTo(right._children);
        children[index..ChildCount].Clear();
        _live.Items[index..ChildCount].CopyTo(right._live.Own());
        var separators = _separators.Own();
        separator = separators[index - 1]!;
        separators[index..KeyCount].CopyTo(right._separators.Own());
        separators[(index - 1)..KeyCount].Clear();
        right.ChildCount = ChildCount - index;
        right.KeyCount = right.ChildCount - 1;
        ChildCount = index;
        KeyCount = index - 1;
        SlicesChanged();
        right.SlicesChanged();
        return right;
    }

    /// <summary>Moves the children of the node to the right into this one.</summary>
    public void Absorb(InnerNode right, byte[] separator)
    {
        ((Span<Node?>)right._children)[..right.ChildCount].CopyTo(((Span<Node?>)_children)[ChildCount..]);
        right._live.Items[..right.ChildCount].CopyTo(_live.Own()[ChildCount..]);
        var separators = _separators.Own();
        separators[KeyCount] = separator;
        right._separators.Items[..right.KeyCount].CopyTo(separators[(KeyCount + 1)..]);
        ChildCount += right.ChildCount;
        KeyCount = ChildCount - 1;
        NoteChange(right.ChangedAt);
        SlicesChanged();
    }

    public byte[] SeparatorAt(int index) => _separators.Items[index]!;

    public void SetSeparator(int index, byte[] separator)
    {
        _separators.Own()[index] = separator;
        SlicesChanged();
    }

    [InlineArray(Capacity)]
    private struct ChildArray
    {
        private Node? _first;
    }
}
