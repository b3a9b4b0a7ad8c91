using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Reads for web pages. For a person, slightly old data at once is better than an error after some seconds.
/// </summary>
public static class ReaderStore
{
    /// <summary>
    /// How often a waiting read checks whether there is still a leader. A check costs almost nothing.
    /// </summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Returns the newest state. Without a leader, nobody knows the newest state, so the result is the state of this
    /// server.
    /// </summary>
    /// <exception cref="StoreException">The server stops.</exception>
    public static async ValueTask<KeySpaceView> ReadForPageAsync(this IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (!store.Status.HasLeader)
        {
            return store.View;
        }

        var read = store.ReadAsync(cancellation);
        return read.IsCompleted
            ? await read.ConfigureAwait(false)
            : await WhileLedAsync(store, read.AsTask(), cancellation).ConfigureAwait(false);
    }

    private static async Task<KeySpaceView> WhileLedAsync(
        IStore store,
        Task<KeySpaceView> read,
        CancellationToken cancellation
    )
    {
        while (store.Status.HasLeader)
        {
            var look = Task.Delay(LookInterval, store.Time, cancellation);
            if (await Task.WhenAny(read, look).ConfigureAwait(false) == look)
            {
                cancellation.ThrowIfCancellationRequested();
                continue;
            }

            try
            {
                return await read.ConfigureAwait(false);
            }
            catch (StoreException e) when (e.Failure is StoreFailure.NoLeader or StoreFailure.TimedOut)
            {
                return store.View;
            }
        }

        // The read ends by itself within its time limit, and nobody needs its answer.
        _ = read.ContinueWith(
            static late => late.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return store.View;
    }
}
