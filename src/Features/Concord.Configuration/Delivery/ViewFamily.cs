using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// All views of one application in one environment with the same names. Labels that no overlay asks for make no
/// difference. So ten thousand instances with ten thousand host labels follow one view, which is resolved once. The
/// lock of the hub guards it.
/// </summary>
public sealed class ViewFamily
{
    private readonly Dictionary<Labels, ViewEntry> _entries = [];
    private IReadOnlySet<(string Name, string Value)> _askedLabels = new HashSet<(string, string)>();
    private (long Number, long Revision) _lastRelease;

    /// <param name="ready">One of its views in this state, if it was resolved already.</param>
    /// <exception cref="StoreException">There is no time to find the layers.</exception>
    public ViewFamily(ViewKey key, ConfigState state, RefreshTime time, ResolvedView? ready)
    {
        Key = key.With(Labels.Empty);
        if (!time.TryRun(null, () => Update(state, ready?.Layers)))
        {
            throw TookTooLong();
        }
    }

    /// <summary>The key without labels.</summary>
    public ViewKey Key { get; }

    /// <summary>Only changes in these scopes can change the views here.</summary>
    public IReadOnlySet<Scope> Scopes { get; private set; } = new HashSet<Scope>();

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>The reason if the last change could not be applied to the views; otherwise null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>A refresh has taken so long that new subscribers must not repeat it.</summary>
    public bool IsSlow { get; set; }

    public int ViewCount => _entries.Count;

    internal int ViewCapacity => _entries.Capacity;

    /// <summary>
    /// True if a release has touched the scopes since the views were resolved, and the watch on the store has not
    /// reported it yet.
    /// </summary>
    public bool IsBehind(ConfigState state) => Key.Release == 0 && state.HasReleaseAfter(_lastRelease, Scopes);

    /// <summary>True if somebody follows the view for these labels.</summary>
    public bool Has(Labels labels) => _entries.ContainsKey(labels.Only(_askedLabels));

    /// <summary>The view for these labels. It is resolved if nobody follows it yet.</summary>
    /// <param name="call">The call that its memory counts for.</param>
    /// <param name="time">Limits the work, because all followers wait for the lock of the hub meanwhile.</param>
    /// <param name="ready">The view in this state, if it was resolved already.</param>
    /// <exception cref="StoreException">There is no memory or time for another view.</exception>
    public ViewEntry Join(Labels labels, ConfigState state, RequestMemory? call, RefreshTime time, ResolvedView? ready)
    {
        var reduced = labels.Only(_askedLabels);
        if (_entries.TryGetValue(reduced, out var known))
        {
            return known;
        }

        var key = Key.With(reduced);
        var view = ready?.Key.Equals(key) == true ? ready : time.Resolve(null, state, key) ?? throw TookTooLong();
        var memory = call?.Keep();
        memory?.Begin(view.HeldBytes);
        return Add(PublishedView.First(view, state.Store.Revision), memory);
    }

    public void Leave(ViewSubscription subscription)
    {
        subscription.Entry.Remove(subscription);
        if (subscription.Entry.Subscribers.Count == 0)
        {
            Drop(subscription.Entry);
        }
    }

    /// <summary>
    /// Resolves every view again, and returns the subscribers that need an update. If overlays ask for other labels
    /// than before, the subscribers are divided again. A view that cannot be resolved stays as it was. If there is no
    /// memory or time for a view any more, or if it is too large, the connections of its subscribers are closed.
    /// </summary>
    public List<ViewSubscription> Refresh(ConfigState state, RefreshTime time)
    {
        if (Key.Release != 0)
        {
            // The view of a fixed release never changes.
            return [];
        }

        Failure = null;
        var askedLabels = _askedLabels;
        try
        {
            while (_entries.Values.FirstOrDefault() is { } first && !time.TryRun(first.Memory, () => Update(state)))
            {
                GiveUp(first);
            }

            if (!askedLabels.SetEquals(_askedLabels))
            {
                // What a subscriber was sent does not tell whether it needs an update: a sender may be about to send
                // the settings that it had until now.
                var versions = _entries
                    .Values.SelectMany(static entry => entry.Subscribers)
                    .ToDictionary(static one => one, static one => one.Entry.Published.Version);
                return Divide(state, time).FindAll(one => one.Entry.Published.Version != versions[one]);
            }
        }
        catch (Exception reason)
        {
            // The subscribers stay divided as they were.
            (Failure, _askedLabels) = (reason, askedLabels);
            return [];
        }

        var behind = new List<ViewSubscription>();
        foreach (var entry in _entries.Values.ToList())
        {
            try
            {
                var before = entry.Published.Version;
                if (!entry.TryRefresh(state, time))
                {
                    GiveUp(entry);
                }
                else if (entry.Published.Version != before)
                {
                    behind.AddRange(entry.Subscribers);
                }
            }
            catch (Exception reason)
            {
                Failure = reason;
            }
        }

        return behind;
    }

    public static StoreException TookTooLong() =>
        new(StoreFailure.TooManyRequests, "The view has just changed, and it takes too long to resolve it again.");

    private void GiveUp(ViewEntry entry)
    {
        Drop(entry);
        entry.Subscribers.ToList().ForEach(Dismiss);
    }

    private void Drop(ViewEntry entry)
    {
        _entries.Remove(entry.Key.Labels);
        _entries.Shrink();
        entry.Memory?.End();
    }

    private List<ViewSubscription> Divide(ConfigState state, RefreshTime time)
    {
        var before = _entries.ToList();
        var subscriptions = before.SelectMany(static entry => entry.Value.Subscribers).ToList();
        HashSet<Labels> refused = [];
        _entries.Clear();
        try
        {
            foreach (var subscription in subscriptions)
            {
                var reduced = subscription.Labels.Only(_askedLabels);
                if (
                    !_entries.ContainsKey(reduced)
                    && !refused.Contains(reduced)
                    && !TrySucceed(subscription, reduced, state, time)
                )
                {
                    refused.Add(reduced);
                }
            }
        }
        catch
        {
            foreach (var entry in _entries.Values)
            {
                entry.Memory?.End();
            }

            _entries.Clear();
            before.ForEach(one => _entries.Add(one.Key, one.Value));
            throw;
        }

        foreach (var subscription in subscriptions)
        {
            if (_entries.TryGetValue(subscription.Labels.Only(_askedLabels), out var entry))
            {
                subscription.Entry = entry;
                entry.Subscribers.Add(subscription);
            }
            else
            {
                Dismiss(subscription);
            }
        }

        _entries.Shrink();
        before.ForEach(static one => one.Value.Memory?.End());
        return [.. _entries.Values.SelectMany(static entry => entry.Subscribers)];
    }

    /// <summary>The client keeps its settings, and connects again until there is room.</summary>
    private static void Dismiss(ViewSubscription subscription)
    {
        subscription.Entry.Remove(subscription);
        subscription.End();
        subscription.Connection.Remove(subscription);
        subscription.Connection.CloseForMemory();
    }

    /// <summary>
    /// Makes the new view of a subscriber. The history of the view that the first subscriber had is kept, so others can
    /// get changes instead of the full view. False if there is no memory or time for it.
    /// </summary>
    private bool TrySucceed(ViewSubscription subscription, Labels reduced, ConfigState state, RefreshTime time)
    {
        var memory = subscription.Entry.Memory?.Another();
        if (
            time.ResolveAgain(memory, state, Key.With(reduced)) is not { } view
            || memory?.TryFollow(view.HeldBytes) == false
        )
        {
            return false;
        }

        Add(subscription.Entry.Published.Next(view, state.Store.Revision, memory), memory);
        return true;
    }

    private ViewEntry Add(PublishedView published, ViewMemory? memory)
    {
        var entry = new ViewEntry(this, published.View.Key, published, memory);
        _entries.Add(entry.Key.Labels, entry);
        return entry;
    }

    private void Update(ConfigState state, ViewLayers? layers = null)
    {
        layers ??= ViewLayers.Of(state, Key);
        Scopes = layers.Scopes;
        _askedLabels = layers.AskedLabels;
        _lastRelease = state.LastRelease();
    }
}

/// <summary>A view that somebody follows.</summary>
/// <param name="memory">Counts its memory. Null where memory is not counted.</param>
public sealed class ViewEntry(ViewFamily family, ViewKey key, PublishedView published, ViewMemory? memory)
{
    private volatile PublishedView _published = published;

    public ViewFamily Family => family;

    public ViewKey Key => key;

    public ViewMemory? Memory => memory;

    /// <summary>It is read without a lock, and replaced under the lock of the hub.</summary>
    public PublishedView Published => _published;

    /// <summary>Guarded by the hub's lock.</summary>
    public HashSet<ViewSubscription> Subscribers { get; } = [];

    /// <summary>The set shrinks too. One subscriber would otherwise keep the uncounted places of thousands.</summary>
    public void Remove(ViewSubscription subscription)
    {
        Subscribers.Remove(subscription);
        Subscribers.Shrink();
    }

    /// <summary>Resolves the view again. False if there is no memory or time for the new one.</summary>
    public bool TryRefresh(ConfigState state, RefreshTime time)
    {
        var before = _published;
        if (state.Store.Revision <= before.StoreRevision)
        {
            return true;
        }

        if (time.ResolveAgain(memory, state, key) is not { } view || memory?.TryFollow(view.HeldBytes) == false)
        {
            return false;
        }

        _published = before.Next(view, state.Store.Revision, memory);
        return true;
    }
}
