namespace Concord.Mvcc.Tree;

/// <summary>An array that a node shares with its copies. A copy gets its own array before a change.</summary>
internal struct NodeArray<T>()
{
    private T[] _items = new T[Node.Capacity];
    private bool _isShared;

    public readonly ReadOnlySpan<T> Items => _items;

    /// <summary>Returns the array for a copy of the node. The original node must not change any more.</summary>
    public readonly NodeArray<T> Share() => this with { _isShared = true };

    /// <summary>Returns the items for a change.</summary>
    public Span<T> Own()
    {
        if (_isShared)
        {
            (_items, _isShared) = (Items.ToArray(), false);
        }

        return _items;
    }
}
