using Concord.AccessControl;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>Follows the releases and tells the clients that listen.</summary>
public sealed class RedisNotifier(ConfigStore store, RedisPort redisPort, NewMember newMember) : BackgroundService
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If a member has data but finds no leader for this time, it serves its data, as on the other ports.
    /// </summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _follows = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waiting releases share one time limit. Otherwise their messages could be minutes late.</summary>
    private RefreshTime? _time;
    private long _revision;
    private volatile AuthState? _auth;

    /// <summary>Whether clients are served, and were notified of all releases and changes of rights so far.</summary>
    internal bool IsUpToDate =>
        redisPort.IsReady
        && ReferenceEquals(_auth, store.View().Auth)
        && store.State().AllHeads().All(head => head.Revision <= Volatile.Read(ref _revision));

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var changes = store.Follower(redisPort.Time, redisPort.Log.FollowFailed);
        return Task.WhenAll(
            changes.FollowAsync([new(ConfigKeys.AllHeads)], Take, stoppingToken),
            changes.FollowAuthAsync(CheckUsers, stoppingToken),
            changes.RunAsync(CatchUpAsync, stoppingToken)
        );
    }

    internal void Take(WatchNotice notice)
    {
        switch (notice)
        {
            case WatchNotice.Created:
                // Releases since the end of the previous watch were not reported to anybody.
                redisPort.Listeners.TellAll();
                _follows.TrySetResult();
                break;
            case WatchNotice.Events events when !redisPort.Listeners.IsEmpty:
                // A watch that is behind gets several releases at once. Each is announced separately, because a client
                // may have read a value that the next release undoes.
                foreach (var heads in events.Changes.GroupBy(static head => head.ModRevision))
                {
                    redisPort.Listeners.Tell(
                        new(store.State(), [.. heads], redisPort.Names),
                        store.View().Auth,
                        _time ??= new(redisPort.Time)
                    );
                }

                break;
        }

        if (notice is not WatchNotice.Events told || !HasReleaseAfter(told.Changes[^1].ModRevision))
        {
            _time = null;
        }

        Volatile.Write(ref _revision, notice.Revision);
    }

    private bool HasReleaseAfter(long revision) => store.View().Get(ConfigKeys.Counter.Span)?.ModRevision > revision;

    private void CheckUsers()
    {
        var auth = store.View().Auth;
        redisPort.Listeners.Evaluate(auth);
        _auth = auth;
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        // The start of the watch disconnects subscribers, so no client is answered before it.
        await _follows.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var since = redisPort.Time.GetTimestamp();
        while (!redisPort.IsReady)
        {
            try
            {
                using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                timeLimit.CancelAfter(CatchUpMax);
                await store.Read(timeLimit.Token).ConfigureAwait(false);
                redisPort.BecomeReady();
            }
            catch (Exception error)
                when (error is StoreException { Failure: not StoreFailure.Stopped }
                    || (error is OperationCanceledException && !cancellation.IsCancellationRequested)
                )
            {
                if (
                    !newMember.IsBehind
                    && store.State().LastRelease().Number > 0
                    && redisPort.Time.GetElapsedTime(since) > CatchUpMax
                )
                {
                    redisPort.BecomeReady();
                    return;
                }

                await Task.Delay(Retry, redisPort.Time, cancellation).ConfigureAwait(false);
            }
        }
    }
}
