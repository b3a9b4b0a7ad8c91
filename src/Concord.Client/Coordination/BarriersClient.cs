using System.Globalization;
using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>
/// Barriers: many processes wait until another process lets them continue, or until all of them have arrived.
/// </summary>
/// <example>
/// <code>
/// await client.Barriers.RaiseAsync("migration");          // now WaitAsync waits
/// await client.Barriers.LowerAsync("migration");          // and now it returns
///
/// await using var inside = await client.Barriers.EnterAsync("batch/7", participants: 4, cancellationToken: stop);
/// </code>
/// </example>
public sealed class BarriersClient
{
    private readonly CoordinationCalls _calls;

    internal BarriersClient(CoordinationCalls calls) => _calls = calls;

    /// <summary>
    /// Raises the barrier, so that <see cref="WaitAsync"/> waits. False if it was already raised. It stays raised if
    /// this process ends.
    /// </summary>
    /// <param name="name">The key of the barrier. The barriers of etcd's own recipes use the same key.</param>
    public async Task<bool> RaiseAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var raised = await _calls
            .Kv.Transaction()
            .When(KvCondition.Absent(name))
            .Then(KvOperation.Put(name, ""))
            .CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        return raised.Succeeded;
    }

    /// <summary>Lowers the barrier and releases all waiters. False if it was not raised.</summary>
    public async Task<bool> LowerAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return (
                await _calls
                    .Kv.DeleteAsync(KeyRange.Single(name), cancellationToken: cancellationToken)
                    .ConfigureAwait(false)
            ).Deleted > 0;
    }

    /// <summary>
    /// Returns when the barrier is not raised, or is lowered. The servers may be unreachable meanwhile.
    /// </summary>
    public async Task WaitAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        long? raised = null;
        while (true)
        {
            var (pair, revision) = await _calls
                .PatientAsync(() => LookAsync(name, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            // Somebody may have lowered the barrier and raised it again since the last read.
            if (pair is null || pair.CreateRevision != (raised ??= pair.CreateRevision))
            {
                return;
            }

            await _calls
                .UntilChangedAsync(KeyRange.Single(name), KvChangeKinds.Deletes, revision, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits until all participants have arrived. Then all of them continue together (a double barrier). To leave,
    /// dispose the result, or wait for the others with <see cref="BarrierPass.LeaveAsync"/>.
    /// </summary>
    /// <param name="name">Any text. The barrier uses the key <c>name</c> and the keys below <c>name/</c>. The next
    /// round may use the same name.</param>
    /// <param name="participants">The number of participants. All of them must give the same number. If more arrive
    /// while a round is open, they wait for the next round.</param>
    /// <exception cref="OperationCanceledException">The caller gave up. No key is left behind.</exception>
    /// <exception cref="ConcordException">The server refuses the call, or this place was lost because no server
    /// answered within the time to live.</exception>
    /// <exception cref="TimeoutException">The time in <see cref="LockOptions.Wait"/> has ended.</exception>
    public async Task<BarrierPass> EnterAsync(
        string name,
        int participants,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(participants);
        options ??= new();
        options.Validate();
        using var timeLimit = new CancellationTokenSource(options.TimeLimit, _calls.Options.TimeProvider);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeLimit.Token, cancellationToken);
        QueueEntry? entry = null;
        try
        {
            entry = await QueueEntry.JoinAsync(_calls, name, "", options.Ttl, stop.Token).ConfigureAwait(false);
            using var place = CancellationTokenSource.CreateLinkedTokenSource(stop.Token, entry.Lease.Lost);
            var round = await QueueErrors
                .TranslateAsync(entry.Lease, () => GatherAsync(entry, name, participants, place.Token), stop.Token)
                .ConfigureAwait(false);
            return new(_calls, name, entry, round);
        }
        catch (OperationCanceledException)
            when (timeLimit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            await LeaveAsync(entry).ConfigureAwait(false);
            throw new TimeoutException($"Fewer than {participants} participants came to {name} within {options.Wait}.");
        }
        catch
        {
            await LeaveAsync(entry).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns the revision that opened the round of this place.</summary>
    /// <remarks>
    /// The key <c>name</c> is a marker. It exists while a round is open, and holds the revision that created the newest
    /// place of the round. All older places belong to the round too. A waiter checks the marker and not the number of
    /// places, because a fast participant may have left before a slow one has checked. Later participants wait until
    /// all places of the open round are gone. A marker without places is left over from a round whose last participant
    /// died or did not wait. It is removed.
    /// </remarks>
    private async Task<long> GatherAsync(
        QueueEntry entry,
        string name,
        int participants,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var (word, places, revision) = await _calls
                .PatientAsync(() => LookAsync(entry, name, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (word?.Admits(entry.CreateRevision) == true)
            {
                return word.Round;
            }

            if (word is not null && !places.Any(place => word.Admits(place.CreateRevision)))
            {
                await _calls
                    .PatientAsync(
                        () => BarrierPass.CloseAsync(_calls, name, word.Round, cancellationToken),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
            else if (word is null && places.Count >= participants)
            {
                await _calls
                    .PatientAsync(() => OpenAsync(name, places, participants, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
            }
            else
            {
                await _calls
                    .UntilAnyChangeAsync(
                        [KeyRange.Single(name), KeyRange.Prefix($"{name}/")],
                        KvChangeKinds.All,
                        revision,
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>Opens a round for the oldest places, unless somebody has already done so.</summary>
    private Task<TransactionResult> OpenAsync(
        string name,
        IReadOnlyList<KeyValue> places,
        int participants,
        CancellationToken cancellationToken
    )
    {
        var youngest = places.Select(place => place.CreateRevision).Order().ElementAt(participants - 1);
        return _calls
            .Kv.Transaction()
            .When(KvCondition.Absent(name))
            .Then(KvOperation.Put(name, youngest.ToString(CultureInfo.InvariantCulture)))
            .CommitAsync(cancellationToken);
    }

    private async Task<(KeyValue? Pair, long Revision)> LookAsync(string name, CancellationToken cancellationToken)
    {
        var result = await _calls
            .Kv.Transaction()
            .Then(KvOperation.Get(name))
            .CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        return (result.Results[0] is OperationResult.Read { Pairs: [var pair] } ? pair : null, result.Revision);
    }

    private async Task<(BarrierMarker? Word, IReadOnlyList<KeyValue> Places, long Revision)> LookAsync(
        QueueEntry entry,
        string name,
        CancellationToken cancellationToken
    )
    {
        var look = await BarrierPass.LookAsync(_calls, name, cancellationToken).ConfigureAwait(false);
        return look.Places.Any(place => place.CreateRevision == entry.CreateRevision)
            ? look
            : throw QueueErrors.Gone(entry.Key);
    }

    private static ValueTask LeaveAsync(QueueEntry? entry) => entry?.DisposeAsync() ?? ValueTask.CompletedTask;
}
