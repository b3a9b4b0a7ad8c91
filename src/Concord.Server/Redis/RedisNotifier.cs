using Concord.Server.Auth;
using Concord.Server.Configs;
using Concord.Server.Configs.Releases;
using Concord.Store;

namespace Concord.Server.Redis;

/// <summary>Follows the releases and tells the clients that listen.</summary>
internal sealed class RedisNotifier(ConfigStore store, RedisPort redisPort, NewMember newMember) : BackgroundService
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If a member has data but finds no leader for this time, it serves its data, as on the other ports.
    /// </summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(10);

    /// <remarks>
    /// The order matters. Clients are answered when the member has caught up, and by then it follows the releases. So
    /// nobody reads settings without a later invalidation.
    /// </remarks>
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var changes = store.Follower(redisPort.Time, redisPort.Log.FollowFailed);
        return Task.WhenAll(
            changes.FollowAsync([new(ConfigKeys.AllHeads)], Take, stoppingToken),
            changes.FollowAuthAsync(() => redisPort.Listeners.Evaluate(store.View().Auth), stoppingToken),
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
                break;
            case WatchNotice.Events events when !redisPort.Listeners.IsEmpty:
                // A watch that is behind gets several releases at once. Each is announced separately, because a client
                // may have read a value that the next release undoes.
                foreach (var heads in events.Changes.GroupBy(static head => head.ModRevision))
                {
                    redisPort.Listeners.Tell(new(store.State(), [.. heads], redisPort.Names), store.View().Auth);
                }

                break;
        }
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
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
