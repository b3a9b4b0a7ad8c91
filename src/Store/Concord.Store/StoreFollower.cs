using Concord.Admission;

namespace Concord.Store;

/// <summary>
/// Runs background work: loops, and watches of the store. No failure of the work stops the server. It is reported, and
/// the work begins again after a second. The work ends when the server or the store stops.
/// </summary>
/// <param name="failed">Gets each failure, for the log.</param>
public sealed class StoreFollower(IStore store, TimeProvider time, Action<Exception> failed)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Passes on the changes of some keys. A <see cref="WatchNotice.Created"/> marks each start: the first one, a
    /// restart after a failure, and a restart after a compaction has removed unread history. Anything may have changed
    /// since the notice before it.
    /// </summary>
    public Task FollowAsync(IReadOnlyList<WatchOptions> keys, Action<WatchNotice> take, CancellationToken stopping) =>
        FollowWithBackpressureAsync(
            keys,
            notice =>
            {
                take(notice);
                return Task.CompletedTask;
            },
            stopping
        );

    /// <summary>As <see cref="FollowAsync"/>. The next notice is read when the task of the last one is done.</summary>
    public Task FollowWithBackpressureAsync(
        IReadOnlyList<WatchOptions> keys,
        Func<WatchNotice, Task> take,
        CancellationToken stopping
    ) =>
        RepeatAsync(
            async cancellation =>
            {
                using var stream = store.Watches.OpenStream();
                foreach (var one in keys)
                {
                    stream.Create(one);
                }

                WatchNotice notice;
                while (
                    (notice = await stream.ReadAsync(cancellation).ConfigureAwait(false)) is not WatchNotice.Canceled
                )
                {
                    await take(notice).ConfigureAwait(false);
                }
            },
            stopping
        );

    /// <summary>Calls <paramref name="check"/> now, and after each change of users or permissions.</summary>
    public Task FollowAuthAsync(Action check, CancellationToken stopping) =>
        RepeatAsync(
            cancellation =>
            {
                // The task comes first, so that no change is missed during the check.
                var change = store.AuthChange;
                check();
                return change.WaitAsync(cancellation);
            },
            stopping
        );

    /// <summary>Runs a step at each multiple of an interval. Work of the leader asks in its step who leads.</summary>
    public Task TickAsync(TimeSpan interval, Func<CancellationToken, Task> step, CancellationToken stopping) =>
        RepeatAsync(
            async cancellation =>
            {
                await time.NextTickAsync(interval, cancellation).ConfigureAwait(false);
                await step(cancellation).ConfigureAwait(false);
            },
            stopping
        );

    /// <summary>Runs a round again and again. The round contains its own wait.</summary>
    public Task RepeatAsync(Func<CancellationToken, Task> round, CancellationToken stopping) =>
        RunAsync(
            async cancellation =>
            {
                while (!cancellation.IsCancellationRequested)
                {
                    await round(cancellation).ConfigureAwait(false);
                }
            },
            stopping
        );

    /// <summary>Runs work until it is done. After a failure, the work begins again.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        ArgumentNullException.ThrowIfNull(work);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await work(stopping).ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (StoreException e) when (e.Failure == StoreFailure.Stopped)
            {
                return;
            }
            catch (Exception e)
            {
                failed(e);
                await Task.Delay(RetryInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
