using Concord.Admission;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The newest resolution of each view. When the memory is used up, the least recently used views are evicted. Views
/// with subscribers are held, and count for those subscribers instead. Thread-safe.
/// </summary>
internal sealed class ViewCache(MemoryAccount memory)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ViewKey, LinkedListNode<CachedView>> _views = [];

    /// <summary>The views that are not held, least recently used first.</summary>
    private readonly LinkedList<CachedView> _evictable = new();

    /// <summary>By the key without labels: the newest selection, which tells the labels that matter.</summary>
    private readonly Dictionary<ViewKey, (ViewSelection Newest, int Views)> _families = [];

    internal int Capacity => _views.Capacity;

    /// <summary>The key of the view that probably serves a query. Only a new selection can tell for certain.</summary>
    public ViewKey LikelyKey(ConfigQuery query)
    {
        var family = FamilyOf(query.Key);
        lock (_lock)
        {
            return _families.TryGetValue(family, out var known) ? known.Newest.KeyFor(query) : family;
        }
    }

    /// <summary>The view for a query, if it is cached and valid in this state.</summary>
    public CachedView? Find(ConfigQuery query, KeySpaceView state) =>
        Find(LikelyKey(query), state) is { } view && view.Selection.Serves(query) ? view : null;

    /// <param name="key">The key of a selection.</param>
    public CachedView? Find(ViewKey key, KeySpaceView state)
    {
        LinkedListNode<CachedView>? node;
        lock (_lock)
        {
            if (_views.TryGetValue(key, out node) && node.List is not null)
            {
                _evictable.Remove(node);
                _evictable.AddLast(node);
            }
        }

        return node is not null && node.Value.Version.IsCurrent(state) ? node.Value : null;
    }

    public void Add(CachedView view)
    {
        // Such a view would evict most others.
        if (view.HeldBytes > memory.Budget.Limit / 2)
        {
            return;
        }

        lock (_lock)
        {
            if (TryRemoveOlder(view) && TryReserve(view.HeldBytes))
            {
                _evictable.AddLast(Insert(view));
            }
        }
    }

    /// <summary>Keeps a view until <see cref="Remove(CachedView)"/>, or until a newer resolution is added.</summary>
    public void Hold(CachedView view)
    {
        lock (_lock)
        {
            if (TryRemoveOlder(view))
            {
                Insert(view);
            }
        }
    }

    public void Remove(CachedView view)
    {
        lock (_lock)
        {
            if (_views.TryGetValue(view.Key, out var node) && node.Value == view)
            {
                Remove(node);
            }
        }
    }

    private static ViewKey FamilyOf(ViewKey key) => key.With(Labels.Empty).WithStaged(0);

    /// <returns>False if another resolution of the view is cached that is at least as new.</returns>
    private bool TryRemoveOlder(CachedView view)
    {
        if (_views.TryGetValue(view.Key, out var node))
        {
            if (node.Value != view && node.Value.Version.VerifiedAt >= view.Version.VerifiedAt)
            {
                return false;
            }

            Remove(node);
        }

        return true;
    }

    private bool TryReserve(long bytes)
    {
        while (memory.Bytes + bytes > memory.Budget.Limit && _evictable.First is { } oldest)
        {
            Remove(oldest);
        }

        // The cache is the only client of its budget, so it need not leave a share for others.
        return memory.TryResize(memory.Bytes + bytes, overdraft: memory.Bytes);
    }

    private LinkedListNode<CachedView> Insert(CachedView view)
    {
        var family = FamilyOf(view.Key);
        var hasNewer =
            _families.TryGetValue(family, out var known) && known.Newest.Version.VerifiedAt > view.Version.VerifiedAt;
        _families[family] = (hasNewer ? known.Newest : view.Selection, known.Views + 1);
        return _views[view.Key] = new(view);
    }

    private void Remove(LinkedListNode<CachedView> node)
    {
        if (node.List is not null)
        {
            _evictable.Remove(node);
            memory.TryResize(memory.Bytes - node.Value.HeldBytes);
        }

        var family = FamilyOf(node.Value.Key);
        if (_families.Remove(family, out var known) && known.Views > 1)
        {
            _families.Add(family, (known.Newest, known.Views - 1));
        }

        _views.Remove(node.Value.Key);
        _views.Shrink();
        _families.Shrink();
    }
}
