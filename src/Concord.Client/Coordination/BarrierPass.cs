using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>
/// A place in an open round of a barrier. The participant leaves the round when this is disposed. If the process dies,
/// the place ends after the time to live.
/// </summary>
public sealed class BarrierPass : IAsyncDisposable
{
    private readonly CoordinationCalls _calls;
    private readonly QueueEntry _entry;

    internal BarrierPass(CoordinationCalls calls, string name, QueueEntry entry, long round) =>
        (_calls, Name, _entry, Round) = (calls, name, entry, round);

    public string Name { get; }

    /// <summary>A number that is the same for all participants of the round, and larger for each later round.</summary>
    public long Round { get; }

    /// <summary>
    /// Fires when no renewal succeeds, before the place can end. After that, the others may believe that this
    /// participant has left.
    /// </summary>
    public CancellationToken Lost => _entry.Lease.Lost;

    /// <summary>Leaves, and waits until every participant of the round has left.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        await _entry.DisposeAsync().ConfigureAwait(false);
        while (true)
        {
            var (word, places, revision) = await _calls
                .PatientAsync(() => LookAsync(_calls, Name, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (word?.Round != Round)
            {
                return;
            }

            if (!places.Any(place => word.Admits(place.CreateRevision)))
            {
                await _calls
                    .PatientAsync(() => CloseAsync(_calls, Name, Round, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
            }
            else
            {
                await _calls
                    .UntilAnyChangeAsync(
                        [KeyRange.Single(Name), KeyRange.Prefix($"{Name}/")],
                        KvChangeKinds.All,
                        revision,
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Leaves without waiting. If the last participant leaves like this, the round ends when somebody wants to enter
    /// the next one.
    /// </summary>
    public ValueTask DisposeAsync() => _entry.DisposeAsync();

    /// <summary>The marker of the open round, and all places, at one revision.</summary>
    internal static async Task<(BarrierMarker? Word, IReadOnlyList<KeyValue> Places, long Revision)> LookAsync(
        CoordinationCalls calls,
        string name,
        CancellationToken cancellationToken
    )
    {
        var result = await calls
            .Kv.Transaction()
            .Then(KvOperation.Get(name), KvOperation.Read(KeyRange.Prefix($"{name}/")))
            .CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        var word = result.Results[0] is OperationResult.Read { Pairs: [var pair] } ? BarrierMarker.From(pair) : null;
        return (word, ((OperationResult.Read)result.Results[1]).Pairs, result.Revision);
    }

    /// <summary>Removes the marker, unless somebody has already done so.</summary>
    internal static async Task<bool> CloseAsync(
        CoordinationCalls calls,
        string name,
        long round,
        CancellationToken cancellationToken
    )
    {
        var closed = await calls
            .Kv.Transaction()
            .When(KvCondition.CreateRevision(name, Comparison.Equal, round))
            .Then(KvOperation.Delete(KeyRange.Single(name)))
            .CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        return closed.Succeeded;
    }
}
