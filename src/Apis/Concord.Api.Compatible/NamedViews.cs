using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>The point from which to wait for a change of an answer. It keeps no view alive.</summary>
/// <param name="Revision">That of the store at the read.</param>
internal sealed record ViewPosition(
    long Revision,
    IReadOnlyList<(ConfigQuery Query, ResumePoint Point)> Views,
    ReadSources Sources
);

/// <summary>Reads and follows by foreign names. Clients also wait for names that do not exist yet.</summary>
internal sealed partial class NamedViews(
    ConfigStore store,
    ConfigReader reader,
    SharedAnswers answers,
    ILogger<NamedViews> logger
) : BackgroundService
{
    /// <summary>The response for a larger answer takes so much memory that even a shared read needs a permit.</summary>
    private const int SmallAnswerBytes = 1 << 20;

    private static readonly TimeSpan RightsCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ReaderGroups _groups = new(answers);

    /// <summary>The readers of a group share their sources, so a change is examined once for all of them.</summary>
    private readonly Dictionary<(ReadSources Sources, bool IsPolling), HashSet<TaskCompletionSource>> _awaited = [];

    /// <summary>The revision of the last change that the feed has reported.</summary>
    private long _changedAt;

    /// <summary>For a missing view on a member that may be behind. Clients delete their copy on "not found".</summary>
    public static StoreException Uncertain() =>
        new(StoreFailure.NoLeader, "This member has no leader, and cannot tell whether the configuration exists.");

    /// <summary>False if this member may be behind. These clients give up sooner than an election ends.</summary>
    public async ValueTask<bool> TryCatchUpAsync(RequestContext request, CancellationToken? end = null)
    {
        request.IsBehind = !store.HasLeader() || !await store.TryCatchUpAsync(end ?? request.Cancellation);
        return !request.IsBehind;
    }

    /// <summary>Locates, authorizes and encodes under one permit, unless the reader's group has done that.</summary>
    /// <param name="isDelivered">The client gets the settings, so its instance is listed for a while.</param>
    public ValueTask<(ViewPosition Position, T Answer)> ReadAsync<T>(
        RequestContext request,
        IForeignName<T> name,
        bool isDelivered = false
    )
    {
        var (followed, now) = (name as IFollowedName<T>, store.View());
        return
            followed is not null
            && _groups.Find(now, request.Caller, followed) is { HeldBytes: <= SmallAnswerBytes } shared
            ? new(Take(shared, now.Revision))
            : new(store.For(request).RunAsync(WorkClass.ConfigRead, ReadIn, request.Cancellation));

        (ViewPosition, T) ReadIn(ConfigState state)
        {
            return Take(
                followed is null ? Read() : _groups.Get(state.Store, request.Caller, followed, Read),
                state.Store.Revision
            );

            NamedRead<T> Read() =>
                NamedRead<T>.Of(
                    name,
                    new(
                        reader.At(state.Store, request.Deadline),
                        reader.For(request).At(state.Store, request.Deadline),
                        answers
                    )
                );
        }

        (ViewPosition, T) Take(NamedRead<T> read, long revision)
        {
            var points = new (ConfigQuery, ResumePoint)[read.Views.Length];
            for (var i = 0; i < points.Length; i++)
            {
                var view = read.Views[i];
                var query = followed is null ? view.Query : view.Query with { Instance = followed.Instance };
                points[i] = (query, view.Point);
                if (isDelivered)
                {
                    reader.NoteRead(query, request.Caller?.User ?? "", view.Version, view.Release);
                }
            }

            foreach (var (scope, release, shown) in read.Secrets)
            {
                store.SecretReads.Note(request.Caller, request.Address, scope, release, shown);
            }

            return (new(revision, points, read.Sources), read.Answer);
        }
    }

    public LastingPolls NewPolls(RequestContext request, CancellationToken end) => new(reader.For(request), end);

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
        if (Expect(position, isPolling: true) is not { } released)
        {
            return;
        }

        try
        {
            await LongPolls.FirstAsync([released.Task.WaitAsync, .. position.Views.Select(PollOf)], cancellation);
        }
        finally
        {
            Forget(position, isPolling: true, released);
        }

        Func<CancellationToken, Task> PollOf((ConfigQuery Query, ResumePoint Point) view)
        {
            var poll = new Poll(view.Point, Timeout.InfiniteTimeSpan);
            return end => reader.For(request).PollAsync(view.Query, poll with { Linger = linger ?? poll.Linger }, end);
        }
    }

    /// <summary>The same for a listener that stays connected. Its subscriptions outlive the wait.</summary>
    public async Task WaitAsync(LastingPolls polls, ViewPosition position)
    {
        await polls.FollowAsync(position.Views);
        if (Expect(position, isPolling: false) is { } released)
        {
            var first = await Task.WhenAny(released.Task, polls.Ended);
            Forget(position, isPolling: false, released);
            await first;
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

    /// <summary>Null if the feed has reported a change since the read.</summary>
    private TaskCompletionSource? Expect(ViewPosition position, bool isPolling)
    {
        lock (_lock)
        {
            if (_changedAt > position.Revision && store.View().Revision > position.Revision)
            {
                return null;
            }

            if (!_awaited.TryGetValue((position.Sources, isPolling), out var group))
            {
                _awaited[(position.Sources, isPolling)] = group = [];
            }

            var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            group.Add(released);
            return released;
        }
    }

    private void Forget(ViewPosition position, bool isPolling, TaskCompletionSource released)
    {
        var key = (position.Sources, isPolling);
        lock (_lock)
        {
            if (_awaited.TryGetValue(key, out var group) && group.Remove(released) && group.Count == 0)
            {
                _awaited.Remove(key);
            }
        }
    }

    private Task WakeAsync(ConfigChange change)
    {
        if (change is { IsReset: false, MovesRollout: false, Applications.Count: 0 })
        {
            return Task.CompletedTask;
        }

        List<TaskCompletionSource> touched = [];
        lock (_lock)
        {
            _changedAt = change.Revision;
            foreach (var (key, group) in _awaited)
            {
                if (key.Sources.AreTouchedBy(change, key.IsPolling))
                {
                    touched.AddRange(group);
                    _awaited.Remove(key);
                }
            }
        }

        touched.ForEach(static released => released.SetResult());
        return Task.CompletedTask;
    }
}
