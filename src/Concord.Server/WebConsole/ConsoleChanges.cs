using System.Runtime.CompilerServices;
using System.Text;
using Concord.Configuration.Delivery;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Server.WebConsole;

/// <summary>
/// Signals when an open page may be out of date: a configuration or a service has changed, an instance has reported to
/// some member, or a member has come or gone.
/// </summary>
internal sealed class ConsoleChanges(
    IStore store,
    ConfigHub hub,
    FleetInstances fleet,
    OtherServers others,
    IHostApplicationLifetime lifetime
)
{
    /// <summary>
    /// The other members do not announce what their instances report, so they are asked this often. One answer serves
    /// all open pages.
    /// </summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private static readonly KeyRange Shown = KeyRange.Prefix(Encoding.UTF8.GetBytes("/concord/"));

    /// <summary>
    /// Gives an item for each change, or for several at once. Ends when this member stops.
    /// </summary>
    public async IAsyncEnumerable<bool> FollowAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        // The reader may leave without a cancellation, and then all work for it must stop.
        using var left = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reported = hub.Pushes.News.Next();
        var looked = LookAsync(await SeenAsync(), left.Token);
        var written = WrittenAsync(left.Token);
        try
        {
            // The page may have been made before the watch began.
            yield return true;
            while (true)
            {
                var first = await Task.WhenAny(written, reported, looked).WaitAsync(cancellation);
                if (first == reported)
                {
                    // The next report is awaited before the page is fetched again, so that none is missed.
                    reported = hub.Pushes.News.Next();
                    yield return true;
                }
                else if (first == looked)
                {
                    looked = LookAsync(await looked, left.Token);
                    yield return true;
                }
                else
                {
                    if (!await written)
                    {
                        yield break;
                    }

                    written = WrittenAsync(left.Token);
                    yield return true;
                }
            }
        }
        finally
        {
            await left.CancelAsync();
            await ((Task)written).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ((Task)looked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for the next change. The watch ends with it, so no events wait for a slow browser.</summary>
    /// <returns>False if this member is stopping; the browser connects again.</returns>
    private async Task<bool> WrittenAsync(CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        try
        {
            using var watch = store.Watches.OpenStream();
            watch.Create(new(Shown));
            while (await watch.ReadAsync(ending.Token) is WatchNotice.Created) { }

            return true;
        }
        catch (Exception e)
            when (e is StoreException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return false;
        }
    }

    /// <summary>Completes when the members, or what they know, have changed.</summary>
    private async Task<int> LookAsync(int before, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(LookInterval, store.Time, cancellation);
            if (await SeenAsync() is var now && now != before)
            {
                return now;
            }
        }
    }

    /// <summary>A number for the members that are there, the leader, and the instances of the other members.</summary>
    private async Task<int> SeenAsync()
    {
        var told = (await fleet.OthersAsync()).Mark;
        return HashCode.Combine(told, others.Seen());
    }
}
