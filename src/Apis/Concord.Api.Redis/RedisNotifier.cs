using Concord.AccessControl;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>Follows the releases and tells the clients that listen.</summary>
internal sealed class RedisNotifier(ConfigStore store, RedisPort redisPort, NewMember newMember) : BackgroundService
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If a member has data but finds no leader for this time, it serves its data, as on the other ports.
    /// </summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _follows = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _revision;

    /// <summary>The <see cref="RightsVersion"/> of the last check. It is boxed, so that it is read at once.</summary>
    private volatile object? _rights;

    /// <summary>Whether clients are served, and were notified of all releases and changes of rights so far.</summary>
    internal bool IsUpToDate =>
        redisPort.IsReady
        && RightsVersion.Of(store.View()).Equals(_rights)
        && store.State().AllHeads().All(head => head.Revision <= Volatile.Read(ref _revision));

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var changes = store.Follower(redisPort.Time, redisPort.Log.FollowFailed);
        return Task.WhenAll(
            redisPort.Reader.Feed.FollowAsync(TakeAsync, redisPort.Log.FollowFailed, stoppingToken),
            store.FollowRightsAsync(changes, CheckUsers, stoppingToken),
            changes.RunAsync(CatchUpAsync, stoppingToken)
        );
    }

    internal async Task TakeAsync(ConfigChange change)
    {
        if (change.IsReset)
        {
            redisPort.Listeners.TellAll();
            _follows.TrySetResult();
        }
        else if (change.Paths.Count > 0 && !redisPort.Listeners.IsEmpty)
        {
            await redisPort.Listeners.TellAsync(new(change, redisPort)).ConfigureAwait(false);
        }

        Volatile.Write(ref _revision, change.Revision);
    }

    private void CheckUsers()
    {
        var state = store.View();
        redisPort.Listeners.Evaluate(state);
        _rights = RightsVersion.Of(state);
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
