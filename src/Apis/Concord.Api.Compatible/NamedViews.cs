using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>A name of another system. What it means depends on what is published.</summary>
internal interface IForeignName<out T>
{
    T Read(Reading reading);

    /// <summary>Whether a release of this application can give the name a meaning.</summary>
    bool DependsOn(string application);
}

/// <summary>The point from which to wait for a change of an answer. It keeps no view alive.</summary>
/// <param name="Revision">That of the store at the read.</param>
internal sealed record ViewPosition(
    long Revision,
    IReadOnlyList<(ConfigQuery Query, ResumePoint Point)> Views,
    Func<ConfigChange, bool> IsTouchedBy
);

/// <summary>Reads and follows by foreign names. Clients also wait for names that do not exist yet.</summary>
internal sealed partial class NamedViews(
    ConfigStore store,
    ConfigReader reader,
    SharedAnswers answers,
    ILogger<NamedViews> logger
) : BackgroundService
{
    /// <summary>An answer of more views is a listing, whose reader is no instance of them.</summary>
    private const int FollowedViewsMax = 16;

    private static readonly TimeSpan RightsCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TaskCompletionSource, ViewPosition> _awaited = [];

    /// <summary>The revision of the last change that the feed has reported.</summary>
    private long _changedAt;

    /// <summary>For a missing view on a member that may be behind. Clients delete their copy on "not found".</summary>
    public static StoreException Uncertain() =>
        new(StoreFailure.NoLeader, "This member has no leader, and cannot tell whether the configuration exists.");

    /// <summary>False if this member may be behind. These clients give up sooner than an election ends.</summary>
    public async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellation) =>
        store.HasLeader() && await store.TryCatchUpAsync(cancellation);

    /// <summary>Locates, authorizes and encodes under one permit.</summary>
    /// <param name="isDelivered">The client gets the settings, so its instance is listed for a while.</param>
    public Task<(ViewPosition Position, T Answer)> ReadAsync<T>(
        RequestContext request,
        IForeignName<T> name,
        bool isDelivered = false
    )
    {
        return store.For(request).RunAsync(WorkClass.ConfigRead, Read, request.Cancellation);

        (ViewPosition, T) Read(ConfigState state)
        {
            var own = reader.For(request);
            var reading = new Reading(
                reader.At(state.Store, request.Deadline),
                own.At(state.Store, request.Deadline),
                answers
            );
            var answer = name.Read(reading);
            var followed = reading
                .Views.Where(static one => one.View.Layers is { IsComplete: true, Layers.Count: > 0 })
                .Where(one => !reading.IsShared(one.Query))
                .ToList();
            followed =
                followed.Count <= FollowedViewsMax
                    ? followed.ConvertAll(one => (one.Query with { Parts = reading.PartsOf(one.View) }, one.View))
                    : [];
            if (isDelivered)
            {
                followed.ForEach(one => own.NoteRead(one.Query, one.View));
            }

            var points = followed.ConvertAll(static one =>
                (one.Query, new ResumePoint(one.View.Revision, one.Query.VersionOf(one.View)))
            );
            return (
                new(
                    state.Store.Revision,
                    points,
                    Touches(name, reading, pollsAll: followed.Count == reading.Views.Count)
                ),
                answer
            );
        }
    }

    /// <summary>
    /// Returns when the answer may have changed. Meanwhile its instance is listed and can be a canary.
    /// </summary>
    /// <remarks>A release that leaves the views as they are can still change a text, or an overlay.</remarks>
    public async Task WaitAsync(
        RequestContext request,
        ViewPosition position,
        CancellationToken cancellation,
        TimeSpan? linger = null
    )
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_changedAt > position.Revision && store.View().Revision > position.Revision)
            {
                return;
            }

            _awaited.Add(released, position);
        }

        try
        {
            await LongPolls.FirstAsync([released.Task.WaitAsync, .. position.Views.Select(PollOf)], cancellation);
        }
        finally
        {
            lock (_lock)
            {
                _awaited.Remove(released);
            }
        }

        Func<CancellationToken, Task> PollOf((ConfigQuery Query, ResumePoint Point) view)
        {
            var poll = new Poll(view.Point, Timeout.InfiniteTimeSpan);
            return end => reader.For(request).PollAsync(view.Query, poll with { Linger = linger ?? poll.Linger }, end);
        }
    }

    /// <summary>Returns when a refused read may succeed: after a change of rights, or after a release.</summary>
    public async Task WaitForAccessAsync(CancellationToken cancellation)
    {
        var before = State();
        do
        {
            await Task.Delay(RightsCheckInterval, store.Time, cancellation);
        } while (State() == before);

        (RightsVersion, long) State() => (RightsVersion.Of(store.View()), Volatile.Read(ref _changedAt));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        reader.Feed.FollowAsync(WakeAsync, error => LogFollowFailed(logger, error), stoppingToken);

    [LoggerMessage(10700, LogLevel.Error, "Following releases for the clients of other systems failed")]
    private static partial void LogFollowFailed(ILogger logger, Exception error);

    /// <param name="pollsAll">Only a poll tells when its client becomes a canary.</param>
    private static Func<ConfigChange, bool> Touches<T>(IForeignName<T> name, Reading reading, bool pollsAll)
    {
        string[] applications =
        [
            .. reading
                .Views.SelectMany(static one => one.View.Layers.Scopes)
                .Select(static one => one.Application)
                .Append(NameList.Application)
                .Distinct(),
        ];
        return change =>
            change.IsReset
            || (change.MovesRollout && !pollsAll)
            || change.Applications.Any(one => applications.Contains(one) || name.DependsOn(one));
    }

    private Task WakeAsync(ConfigChange change)
    {
        if (change is { IsReset: false, MovesRollout: false, Applications.Count: 0 })
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            _changedAt = change.Revision;
            foreach (var (released, position) in _awaited)
            {
                if (position.IsTouchedBy(change) && (change.IsReset || change.Revision > position.Revision))
                {
                    released.TrySetResult();
                }
            }
        }

        return Task.CompletedTask;
    }
}
