using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>A name of another system. The view that it means depends on what is published.</summary>
internal interface IViewName
{
    /// <summary>Null if nothing has this name.</summary>
    /// <param name="published">Has the server's rights, so that a name means the same for every caller.</param>
    ConfigQuery? Locate(ConfigSnapshot published);

    /// <summary>Whether a release of this application can create the view.</summary>
    bool DependsOn(string application);
}

/// <summary>The result of a read, and the point from which to wait for a change. It keeps no view alive.</summary>
/// <param name="Query">Null if nothing has the name.</param>
internal sealed record ViewPosition(IViewName Name, ConfigQuery? Query, ResumePoint Point)
{
    /// <summary>The last change of the view, or of an overlay that other labels would add to it.</summary>
    public long RevisionForAnyLabels { get; init; }
}

/// <summary>Reads and follows views by foreign names. Clients also wait for names that do not exist yet.</summary>
internal sealed partial class NamedViews(ConfigStore store, ConfigReader reader, ILogger<NamedViews> logger)
    : BackgroundService
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TaskCompletionSource, IViewName> _awaited = [];

    /// <summary>For a missing view on a member that may be behind. Clients delete their copy on "not found".</summary>
    public static StoreException Uncertain() =>
        new(StoreFailure.NoLeader, "This member has no leader, and cannot tell whether the configuration exists.");

    /// <summary>False if this member may be behind. These clients give up sooner than an election ends.</summary>
    public async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellation) =>
        store.HasLeader() && await store.TryCatchUpAsync(cancellation);

    /// <summary>Locates, authorizes and encodes a view under one permit.</summary>
    public Task<(ViewPosition Position, T? Encoded)> ReadAsync<T>(
        RequestContext request,
        IViewName name,
        Func<ConfigQuery, ResolvedView, T?> encode
    )
    {
        return store.For(request).RunAsync(WorkClass.ConfigRead, Read, request.Cancellation);

        (ViewPosition, T?) Read(ConfigState state)
        {
            if (name.Locate(reader.At(state.Store, request.Deadline)) is not { } query)
            {
                return (new(name, null, ResumePoint.Nothing), default);
            }

            if (query.Key.Release > 0 && query.Key.Release > state.LastRelease().Number)
            {
                throw AdapterErrors.NotFound(
                    $"There is no release {query.Key.Release}.",
                    "See 'concord config history'."
                );
            }

            var visible = reader.For(request).At(state.Store, request.Deadline);
            var view = visible.Get(visible.Select(query));
            var overlays =
                from scope in view.Layers.Scopes
                from head in state.Heads(scope.Application, scope.Environment)
                where head.Path.IsOverlay
                select head.Revision;
            var position = new ViewPosition(name, query, new(view.Revision, query.VersionOf(view)))
            {
                RevisionForAnyLabels = overlays.Append(view.Revision).Max(),
            };
            return (position, encode(query, view));
        }
    }

    public async Task<ViewPosition> FindAsync(RequestContext request, IViewName name) =>
        (await ReadAsync(request, name, static (_, _) => true)).Position;

    /// <summary>Returns when the view may have changed. Meanwhile its instance is listed and can be a canary.</summary>
    /// <remarks>A release that leaves the view as it is can still change a profile's layer, or an overlay.</remarks>
    public async Task WaitAsync(RequestContext request, ViewPosition position, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var released = WaitForReleaseAsync(request, position, ending.Token);
        var changed = position.Query is { } query
            ? reader.For(request).WaitForChangeAsync(query, position.Point, ending.Token)
            : released;
        var first = await Task.WhenAny(released, changed);
        await ending.CancelAsync();
        await Task.WhenAll(released, changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>The <see cref="ProfileLayer"/> of a view. The defaults are only compared with it.</summary>
    public ConfigNode LayerOf(RequestContext request, ResolvedView view, InstanceIdentity instance)
    {
        var (published, key) = (reader.At(store.View(), request.Deadline), view.Key);
        var defaults = new ViewKey(key.Application, ConfigNames.DefaultEnvironment, key.Names, key.Labels, key.Release);
        return ProfileLayer.Of(view, published.Get(published.Select(new(defaults, instance))));
    }

    /// <summary>Returns after any release of an application that the name depends on.</summary>
    private async Task WaitForReleaseAsync(
        RequestContext request,
        ViewPosition position,
        CancellationToken cancellation
    )
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _awaited.Add(released, position.Name);
        }

        try
        {
            // It may have been published since the caller's read.
            if ((await FindAsync(request, position.Name)).RevisionForAnyLabels == position.RevisionForAnyLabels)
            {
                await released.Task.WaitAsync(cancellation);
            }
        }
        finally
        {
            lock (_lock)
            {
                _awaited.Remove(released);
            }
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        reader.Feed.FollowAsync(WakeAsync, error => LogFollowFailed(logger, error), stoppingToken);

    [LoggerMessage(10700, LogLevel.Error, "Following releases for Nacos and Apollo clients failed")]
    private static partial void LogFollowFailed(ILogger logger, Exception error);

    private Task WakeAsync(ConfigChange change)
    {
        lock (_lock)
        {
            foreach (var (released, name) in _awaited)
            {
                if (change.IsReset || change.Applications.Any(name.DependsOn))
                {
                    released.TrySetResult();
                }
            }
        }

        return Task.CompletedTask;
    }
}
