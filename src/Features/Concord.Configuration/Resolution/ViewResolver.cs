using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Runs the stages of every read: select the release (<see cref="ViewSelection"/>), resolve and cache
/// (<see cref="ViewCache"/>), authorize (<see cref="ViewAccess"/>), reveal (<see cref="ViewSecrets"/>). Thread-safe.
/// </summary>
internal sealed class ViewResolver(ViewCache cache)
{
    /// <summary>
    /// How many resolutions by others a caller waits for. The first tells which labels matter, the second is for the
    /// caller's labels, and one may lose its client. Errors are not shared, because they depend on the caller's rights.
    /// </summary>
    private const int SharedWaitsMax = 3;

    private readonly ConcurrentDictionary<ViewKey, Task<CachedView?>> _inFlight = new();
    private long _resolutions;

    public ViewCache Cache => cache;

    /// <summary>The number of cache misses.</summary>
    public long Resolutions => Interlocked.Read(ref _resolutions);

    /// <summary>A cache hit, which needs no permit. Null if the caller must use <see cref="Get"/>.</summary>
    /// <exception cref="ConfigException">The caller may not read the view.</exception>
    public CachedView? TryGet(ConfigState state, ConfigQuery query) =>
        Authorized(cache.Find(query, state.Store), state.Rights);

    /// <summary>The view for a query. The caller holds a permit.</summary>
    /// <param name="field">The field of the request that errors name.</param>
    /// <exception cref="ConfigException">There is no such view, or the caller may not read it.</exception>
    public CachedView Get(ConfigState state, ConfigQuery query, string field)
    {
        Existence.RequireView(state, query.Key, field);
        return Resolve(state, new(state, query));
    }

    /// <summary>The view for a selection from the same state. It may be empty. The caller holds a permit.</summary>
    /// <exception cref="ConfigException">The view is too large, or the caller may not read it.</exception>
    public CachedView Resolve(ConfigState state, ViewSelection selection)
    {
        var view = FindOrResolve(state, selection);
        view.Delivered.Access.Require(state.Rights);
        return view;
    }

    /// <summary>As <see cref="Resolve"/>, with masks. That needs no right for secrets, and no master key.</summary>
    public ResolvedView Inspect(ConfigState state, ViewSelection selection)
    {
        try
        {
            return FindOrResolve(state, selection).Stored;
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.SecretsUnavailable)
        {
            return ResolvedView.Of(state, selection);
        }
    }

    private CachedView FindOrResolve(ConfigState state, ViewSelection selection)
    {
        selection.Layers.Access.Require(state.Rights);
        var view = cache.Find(selection.Key, state.Store);
        if (view is null)
        {
            Interlocked.Increment(ref _resolutions);
            var stored = ResolvedView.Of(state, selection);
            if (state.ValueRead is { } read)
            {
                stored.Settings.ToList().ForEach(setting => read(setting.Value));
            }

            view = new(selection, stored, stored.Revealed(state));
            cache.Add(view);

            // The hash is lazy, because validators do not need it. It must not be left to a thread that holds a lock.
            _ = view.Delivered.Version;

            // If two threads have resolved it at once, all subscribers should still share one.
            view = cache.Find(selection.Key, state.Store) ?? view;
        }

        return view;
    }

    /// <summary>
    /// As <see cref="Get"/>, for a caller without a permit. Of all callers that miss the cache at once, only one takes
    /// a permit and resolves. The view is at least as new as this member's state at the time of the call.
    /// </summary>
    /// <param name="known">The version that the caller holds. With one, a withdrawal comes as an empty view.</param>
    /// <param name="retain">Runs before the permit is released, so that no new view is outside all limits.</param>
    public async ValueTask<T> GetSharedAsync<T>(
        ConfigStore store,
        ConfigQuery query,
        string field,
        string known,
        Func<CachedView, T> retain,
        CancellationToken cancellation
    )
    {
        var arrival = store.View().Revision;
        CachedView? shared = null;
        for (var waits = 0; ; waits++)
        {
            if (Find(store.State()) is { } hit)
            {
                return retain(hit);
            }

            shared = null;
            var key = cache.LikelyKey(query);
            var own = new TaskCompletionSource<CachedView?>(TaskCreationOptions.RunContinuationsAsynchronously);
            var flight = _inFlight.GetOrAdd(key, own.Task);
            if (flight != own.Task && waits < SharedWaitsMax)
            {
                shared = await flight.WaitAsync(cancellation);
                continue;
            }

            try
            {
                return await store.RunAsync(WorkClass.ConfigResolve, Follow, cancellation);
            }
            finally
            {
                _inFlight.TryRemove(KeyValuePair.Create(key, own.Task));
                own.SetResult(shared);
            }
        }

        T Follow(ConfigState state)
        {
            var (isHeld, mayLackFlags) = (
                known.Length > 0,
                query is { Instance: not null, Key.Names: [FlagDocuments.Name] }
            );
            Existence.RequireView(state, query.Key, field, isHeld, mayLackFlags);
            shared = Resolve(state, new(state, query));
            if (
                mayLackFlags
                && isHeld
                && shared.Delivered is { Settings.Count: 0 } empty
                && ResolvedView.TextOf(known) != empty.TextVersion
                && known != empty.TypedVersion
            )
            {
                // A cluster that was rebuilt without its flags must not take away those that a service holds.
                Existence.RequireView(state, query.Key, field, isHeld);
            }

            return retain(shared);
        }

        // A release during the wait does not matter. Otherwise frequent releases would starve a slow view's callers.
        CachedView? Find(ConfigState state) =>
            TryGet(state, query)
            ?? (
                shared?.Version.VerifiedAt >= arrival && shared.Selection.Serves(query)
                    ? Authorized(shared, state.Rights)
                    : null
            );
    }

    /// <summary>Null also for a view with missing configurations, because only the store can explain those.</summary>
    private static CachedView? Authorized(CachedView? view, ConfigRights rights)
    {
        if (view is null || !Existence.TryRequireView(view.Selection, rights))
        {
            return null;
        }

        view.Delivered.Access.Require(rights);
        return view;
    }
}
