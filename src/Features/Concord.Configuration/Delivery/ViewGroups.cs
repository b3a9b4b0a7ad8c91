using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>Keeps each subscriber in the group of the current view for its query. Thread-safe.</summary>
/// <remarks>
/// The lock guards only the membership. Views are resolved under permits, so a slow view delays no other one. No
/// release is missed: a group is compared with the store after subscribers have entered it, and the feed reports every
/// later change. No subscriber goes back: its next view is resolved from a state that was read after it entered.
/// </remarks>
/// <param name="changed">Gets the subscribers whose settings have changed.</param>
/// <param name="failed">Gets each view that cannot be resolved, with the reason.</param>
internal sealed class ViewGroups(
    ConfigStore store,
    ViewResolver resolver,
    Action<List<ViewSubscription>> changed,
    Action<ViewKey, Exception> failed
)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<CachedView, ViewGroup> _groups = [];
    private readonly SharedLayerMemory _memory = new();

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _groups.Count;
            }
        }
    }

    public List<long> FixedReleases()
    {
        lock (_lock)
        {
            return [.. _groups.Keys.Select(static view => view.Key.Release).Where(static one => one != 0).Distinct()];
        }
    }

    /// <param name="request">The view counts for its client, unless it has subscribers already.</param>
    /// <exception cref="StoreException">There is no memory for another view.</exception>
    public void Join(ViewSubscription subscription, CachedView view, RequestContext? request)
    {
        ViewGroup? group;
        lock (_lock)
        {
            if (subscription.Connection.IsRemoved)
            {
                // The connection ended while the view was resolved. Nobody would end this subscription.
                throw new OperationCanceledException("The connection has ended.");
            }

            if (!_groups.TryGetValue(view, out group))
            {
                group = Open(view, request?.RetainView(), isRefresh: false);
            }

            subscription.Group = group;
            group.Subscribers.Add(subscription);
            subscription.Connection.Add(subscription);
        }

        _ = RefreshIfOutdatedAsync(group);
    }

    public void Leave(ViewSubscription subscription)
    {
        lock (_lock)
        {
            subscription.End();
            subscription.Connection.Remove(subscription);
            Remove(subscription.Group, [subscription]);
        }
    }

    /// <summary>Ends all subscriptions of a connection, and refuses further ones.</summary>
    public void Leave(WatchConnection connection)
    {
        lock (_lock)
        {
            connection.IsRemoved = true;
        }

        foreach (var subscription in connection.Subscriptions)
        {
            Leave(subscription);
        }
    }

    /// <summary>Refreshes the groups that a change has outdated. The task does not fail.</summary>
    public Task RefreshAsync(ConfigChange change)
    {
        List<ViewGroup> touched;
        lock (_lock)
        {
            touched = [.. _groups.Values.Where(MayBeOutdated)];
        }

        return Task.WhenAll(touched.Select(RefreshIfOutdatedAsync));

        // The next view of a group that is behind may have other imports.
        bool MayBeOutdated(ViewGroup group) =>
            group.Refresh is not null
            || group.HasFailed
            || change.MovesRollout
            || change.IsRetry
            || change.Applications.Contains(group.Key.Application)
            || change.Touches(group.View.Selection);
    }

    private Task RefreshIfOutdatedAsync(ViewGroup group)
    {
        // Subscribers of a fixed release keep what they have.
        if (group.Key.Release != 0 || group.View.Version.IsCurrent(store.View()))
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            group.IsDirty = true;
            return group.Refresh ??= Task.Run(() => RefreshAsync(group));
        }
    }

    private async Task RefreshAsync(ViewGroup group)
    {
        while (TakeIfDirty(group) is { } waiting)
        {
            try
            {
                // New overlays may divide the group. Each part takes its own permit.
                while (waiting.Count > 0)
                {
                    waiting = await store.RunAsync(
                        WorkClass.ConfigRefresh,
                        state => RefreshPart(state, group, waiting),
                        CancellationToken.None,
                        group.Memory?.Address
                    );
                }
            }
            catch (Exception reason)
            {
                Fail(group, waiting, reason);
            }
        }
    }

    /// <summary>The subscribers to refresh. Null ends the refresh.</summary>
    private List<ViewSubscription>? TakeIfDirty(ViewGroup group)
    {
        lock (_lock)
        {
            if (!group.IsDirty)
            {
                group.Refresh = null;
                return null;
            }

            group.IsDirty = false;
            return [.. group.Subscribers];
        }
    }

    /// <summary>Moves the first subscriber, and all that get the same view. Returns the others.</summary>
    private List<ViewSubscription> RefreshPart(ConfigState state, ViewGroup group, List<ViewSubscription> waiting)
    {
        if (waiting.Find(static one => !one.HasEnded)?.Query is not { } query)
        {
            return [];
        }

        // The subscribers are divided first, so that a faulty overlay affects only those that it matches.
        var plain = new ViewSelection(state, new(group.Key.With(Labels.Empty)));
        var key = plain.KeyFor(query);
        var shares = waiting.ToLookup(one => plain.KeyFor(one.Query).Equals(key));
        try
        {
            Move([.. shares[true]], group, resolver.Resolve(state, plain.Serves(query) ? plain : new(state, query)));
        }
        catch (Exception reason)
        {
            Fail(group, shares[true], reason);
        }

        return [.. shares[false]];
    }

    /// <exception cref="StoreException">There is no memory for the view.</exception>
    private void Move(List<ViewSubscription> part, ViewGroup from, CachedView view)
    {
        ViewGroup? to;
        lock (_lock)
        {
            part.RemoveAll(static one => one.HasEnded);
            if (part.Count == 0)
            {
                return;
            }

            // The old view's memory is released first, because the budget may not hold both.
            Remove(from, part);
            if (!_groups.TryGetValue(view, out to))
            {
                to = Open(view, from.Memory?.Another(), isRefresh: true);
            }

            to.Inherit(from);
            to.Subscribers.UnionWith(part);
            part.ForEach(one => one.Group = to);
        }

        var (before, after) = (from.Published.View, to.Published.View);
        changed(
            part.FindAll(one =>
                before.IsStaged != after.IsStaged
                || one.Query.VersionOf(before) != one.Query.VersionOf(after)
                || (before.Retry < after.Retry && one.Connection.HearsRetries)
            )
        );
        _ = RefreshIfOutdatedAsync(to);
    }

    /// <summary>
    /// Subscribers always keep their settings. If a limit was reached, their connections are closed, and they subscribe
    /// again. If stored data is faulty, they stay until a change repairs it.
    /// </summary>
    private void Fail(ViewGroup group, IEnumerable<ViewSubscription> part, Exception reason)
    {
        if (
            reason
            is StoreException
                or ConfigException { Error.Code: ConfigErrorCode.TooLarge or ConfigErrorCode.SecretsUnavailable }
        )
        {
            foreach (var subscription in part.Where(static one => !one.HasEnded))
            {
                Leave(subscription);
                subscription.Connection.CloseForMemory();
            }

            return;
        }

        lock (_lock)
        {
            group.HasFailed = true;
        }

        failed(group.Key, reason);
    }

    private ViewGroup Open(CachedView view, ViewMemory? memory, bool isRefresh)
    {
        if (memory is not null)
        {
            _memory.Charge(view, memory, isRefresh);
        }

        resolver.Cache.Hold(view);
        return _groups[view] = new(view, memory);
    }

    private void Remove(ViewGroup group, IEnumerable<ViewSubscription> leaving)
    {
        var wasOpen = group.Subscribers.Count > 0;
        group.Subscribers.ExceptWith(leaving);

        // One subscriber would otherwise keep the uncounted capacity for thousands.
        group.Subscribers.Shrink();
        if (wasOpen && group.Subscribers.Count == 0)
        {
            _groups.Remove(group.View);
            _groups.Shrink();
            resolver.Cache.Remove(group.View);
            if (group.Memory is { } memory)
            {
                _memory.Release(group.View, memory);
            }
        }
    }
}
