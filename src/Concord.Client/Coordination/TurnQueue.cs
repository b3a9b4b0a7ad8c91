using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>Waits until a place in a queue has its turn.</summary>
internal sealed class TurnQueue(CoordinationCalls calls)
{
    public CoordinationCalls Calls => calls;

    /// <summary>
    /// Returns the place when it has its turn, and the revision at which this was so. Null if
    /// <see cref="LockOptions.Wait"/> ended before. A wait that ends without the turn leaves no key behind.
    /// </summary>
    public async Task<(QueueEntry Entry, long Revision)?> WaitAsync(
        string name,
        QueueRule rule,
        LockOptions options,
        CancellationToken cancellationToken
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        options.Validate();
        using var timeLimit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, calls.Options.TimeProvider);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeLimit.Token, cancellationToken);

        // With a wait of zero there is still one check, which takes as long as a call.
        if (options.Wait > TimeSpan.Zero)
        {
            timeLimit.CancelAfter(options.TimeLimit);
        }

        QueueEntry? entry = null;
        try
        {
            entry = await QueueEntry
                .JoinAsync(calls, name, rule.Waiting, options.Ttl, stop.Token)
                .ConfigureAwait(false);
            var revision = await TurnAsync(entry, name, rule, once: options.Wait == TimeSpan.Zero, stop.Token)
                .ConfigureAwait(false);
            if (revision is { } at)
            {
                return (entry, at);
            }
        }
        catch (OperationCanceledException)
            when (timeLimit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // The time to wait is over.
        }
        catch
        {
            await LeaveAsync(entry).ConfigureAwait(false);
            throw;
        }

        await LeaveAsync(entry).ConfigureAwait(false);
        return null;
    }

    private async Task<long?> TurnAsync(
        QueueEntry entry,
        string name,
        QueueRule rule,
        bool once,
        CancellationToken cancellationToken
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, entry.Lease.Lost);
        return await QueueErrors
            .TranslateAsync(entry.Lease, () => TurnAsync(entry, name, rule, once, stop), cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task<long?> TurnAsync(
        QueueEntry entry,
        string name,
        QueueRule rule,
        bool once,
        CancellationTokenSource stop
    )
    {
        while (true)
        {
            var (before, revision) = await entry.LookAsync(name, rule.Sight, stop.Token).ConfigureAwait(false);
            if (rule.Judge(name, before) is not { } wait)
            {
                await MarkAsync(entry, rule, stop.Token).ConfigureAwait(false);
                return revision;
            }

            if (once)
            {
                return null;
            }

            // Also watches its own key: if the place is lost, the waiter must learn it instead of waiting for ever.
            await calls
                .UntilAnyChangeAsync(
                    [wait.Range, KeyRange.Single(entry.Key)],
                    wait.OrChanged ? KvChangeKinds.All : KvChangeKinds.Deletes,
                    revision,
                    stop.Token
                )
                .ConfigureAwait(false);
        }
    }

    private async Task MarkAsync(QueueEntry entry, QueueRule rule, CancellationToken cancellationToken)
    {
        if (rule.Holding == rule.Waiting)
        {
            return;
        }

        var marked = await calls
            .PatientAsync(
                () =>
                    calls
                        .Kv.Transaction()
                        .When(KvCondition.CreateRevision(entry.Key, Comparison.Equal, entry.CreateRevision))
                        .Then(KvOperation.Put(entry.Key, rule.Holding, new() { Lease = entry.Lease.Id }))
                        .CommitAsync(cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
        if (!marked.Succeeded)
        {
            throw QueueErrors.Gone(entry.Key);
        }
    }

    private static ValueTask LeaveAsync(QueueEntry? entry) => entry?.DisposeAsync() ?? ValueTask.CompletedTask;
}
