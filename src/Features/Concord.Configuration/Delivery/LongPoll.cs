using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// A long poll is a subscription for one answer. Afterwards it stays in the hub, closed, until the next poll of its
/// instance replaces it. So lists and rollouts treat a poller like a stream, and its view stays resolved.
/// </summary>
internal sealed class LongPoll(ConfigReader reader, ConfigStore store, ConfigHub hub, ConfigQuery query, Poll poll)
{
    /// <summary>The connection, and the request context that its subscription keeps.</summary>
    private const int ConnectionBytes = 1536;

    private readonly PollConnection _connection = new(poll.Report?.Rejected?.Retry is not null, poll.IsLasting);
    private readonly SubscriberKey? _key = query.Instance is { } named ? new(store.User, named.Id, query.Key) : null;

    public async Task<PollResult> RunAsync(CancellationToken cancellation)
    {
        if (poll.Wait == TimeSpan.Zero)
        {
            await hub.CatchUp.TryCatchUpAsync(store, cancellation);
        }

        var report = poll.Report is { } told
            ? await new AppliedSecrets(store, hub.Resolver, query).RedactAsync(told, cancellation)
            : null;
        ViewSubscription? subscription = null;
        PollResult? answer;
        hub.Add(_connection);
        try
        {
            subscription = await reader.SubscribeAsync(_connection, 0, query, poll.Known, cancellation);
            await Task.WhenAny(_connection.Answered, _connection.Completion).WaitAsync(cancellation);
            ReplacePrevious(subscription, report);
            _connection.UntilUnixMs = long.MaxValue;
            await WaitAsync(subscription, cancellation);
        }
        finally
        {
            _connection.Close();
            await _connection.Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            answer = _connection.TakeAnswer();
            Leave(subscription);
        }

        return answer
            ?? throw (
                _connection.LacksMemory
                    ? ViewMemory.NoRoom()
                    : new StoreException(StoreFailure.Stopped, "The server is stopping; use another member.")
            );
    }

    /// <summary>The report comes first, so that no census finds the instance without one.</summary>
    private void ReplacePrevious(ViewSubscription subscription, InstanceReport? report)
    {
        if (_key is not { } key)
        {
            return;
        }

        var previous = hub.Polls.Find(key);
        subscription.ConnectedUnixMs = (previous ?? subscription).ConnectedUnixMs;
        if (report is not null)
        {
            hub.Keys.Take(subscription, report.Keys);
            subscription.Take(report, previous?.Report);
        }

        hub.Polls.Drop(key);
    }

    private async Task WaitAsync(ViewSubscription subscription, CancellationToken cancellation)
    {
        if (
            poll.Wait == TimeSpan.Zero
            || (subscription.SentVersion != poll.Known.Version && !poll.IsLasting)
            || poll.RetriesFor(subscription.SentRetry)
        )
        {
            _connection.End();
            await _connection.Completion.WaitAsync(cancellation);
            return;
        }

        if (poll.Wait != Timeout.InfiniteTimeSpan)
        {
            _connection.UntilUnixMs = (store.Time.GetUtcNow() + poll.Wait).ToUnixTimeMilliseconds();
            _connection.BeginWaiting();
            hub.Questions.Offer(subscription);
        }

        using var timeout = store.Time.CreateTimer(
            static connection => ((PollConnection)connection!).End(),
            _connection,
            poll.Wait,
            Timeout.InfiniteTimeSpan
        );
        var waiting = _connection.Completion.WaitAsync(cancellation);
        await (poll.WhileWaiting?.Invoke(waiting, cancellation) ?? waiting);
        if (!waiting.IsCompleted)
        {
            _connection.End();
        }

        await waiting;
    }

    /// <summary>A client that has closed its connection during the poll is absent at once.</summary>
    private void Leave(ViewSubscription? subscription)
    {
        if (_key is { } key && subscription is not null && store.Context?.Cancellation.IsCancellationRequested != true)
        {
            _connection.UntilUnixMs = store.Time.GetUtcNow().ToUnixTimeMilliseconds();
            hub.Polls.Keep(key, subscription, ConnectionBytes + subscription.HeldBytes, poll.Linger);
        }
        else
        {
            _ = hub.RemoveAsync(_connection);
        }
    }
}
