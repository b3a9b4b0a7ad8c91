using Concord.Configuration.Resolution;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The subscribers of one resolution of a view. Its settings never change: after a release, the subscribers move to
/// other groups. The lock of <see cref="ViewGroups"/> guards all writes.
/// </summary>
/// <param name="memory">Null where memory is not counted.</param>
internal sealed class ViewGroup(CachedView view, ViewMemory? memory)
{
    private volatile PublishedView _published = PublishedView.First(view.Delivered, view.Version.VerifiedAt);
    private volatile Task? _refresh;
    private bool _hasHistory;

    public CachedView View => view;

    public ViewKey Key => view.Key;

    public ViewMemory? Memory => memory;

    public PublishedView Published => _published;

    public HashSet<ViewSubscription> Subscribers { get; } = [];

    /// <summary>The running refresh, or null.</summary>
    public Task? Refresh
    {
        get => _refresh;
        set => _refresh = value;
    }

    /// <summary>The store has changed since the running refresh listed the subscribers.</summary>
    public bool IsDirty { get; set; }

    /// <summary>A refresh has left subscribers here. Any change may repair their view.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Takes over the recent versions of the first group whose subscribers come here, for deltas.</summary>
    public void Inherit(ViewGroup before)
    {
        if (!_hasHistory)
        {
            _published = before.Published.Next(view.Delivered, view.Version.VerifiedAt, memory);
            _hasHistory = true;
        }
    }
}
