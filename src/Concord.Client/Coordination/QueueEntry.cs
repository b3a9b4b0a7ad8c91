using Concord.Client.Kv;
using Concord.Client.Leases;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Coordination;

/// <summary>
/// A place in the queue for a name. It is the key <c>name/lease</c>, with the lease as a hexadecimal number. etcd's own
/// locks and elections have the same layout, so locks of both kinds exclude each other. An earlier place has a smaller
/// creation revision.
/// </summary>
/// <remarks>
/// The creation revision is also the fencing token. The store gives each change a larger revision than all earlier
/// changes, over all keys and after a change of the leader. A later holder has queued later. So the tokens of
/// successive holders always grow, and a protected resource can refuse a token that is smaller than one it has seen.
/// <para>Every place has its own lease, so two tasks of one process have two places. To leave, a participant revokes
/// the lease. This is right while it waits, while it holds the lock, and also if it does not know which of the two is
/// true.</para>
/// </remarks>
internal sealed class QueueEntry : IAsyncDisposable
{
    private readonly CoordinationCalls _calls;

    private QueueEntry(CoordinationCalls calls, KeptLease lease, KvBytes key, long createRevision) =>
        (_calls, Lease, Key, CreateRevision) = (calls, lease, key, createRevision);

    public KeptLease Lease { get; }

    public KvBytes Key { get; }

    public long CreateRevision { get; }

    /// <summary>
    /// Takes a place at the end of the queue. Fails at once if no server can be reached. After the lease is granted,
    /// the servers may be unreachable for as long as the lease lives.
    /// </summary>
    public static async Task<QueueEntry> JoinAsync(
        CoordinationCalls calls,
        string name,
        KvBytes value,
        TimeSpan ttl,
        CancellationToken cancellationToken
    )
    {
        var lease = await calls.Leases.GrantAsync(ttl, cancellationToken).ConfigureAwait(false);
        try
        {
            KvBytes key = $"{name}/{lease.Id:x}";
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);

            // If the answer of a first attempt was lost, the second one finds what the first one wrote.
            var join = calls
                .Kv.Transaction()
                .When(KvCondition.Absent(key))
                .Then(KvOperation.Put(key, value, new() { Lease = lease.Id }))
                .Else(KvOperation.Get(key));
            var result = await QueueErrors
                .TranslateAsync(
                    lease,
                    () => calls.PatientAsync(() => join.CommitAsync(stop.Token), stop.Token),
                    cancellationToken
                )
                .ConfigureAwait(false);
            var created = result.Results[0] is OperationResult.Read { Pairs: [var pair] }
                ? pair.CreateRevision
                : result.Revision;
            return new(calls, lease, key, created);
        }
        catch
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The places before this one, the nearest first, and the revision at which they were read.</summary>
    /// <param name="limit">The largest number of places to read; 0: all.</param>
    /// <exception cref="ConcordServerException">This place is gone: code "lease_ended".</exception>
    public async Task<(IReadOnlyList<KeyValue> Before, long Revision)> LookAsync(
        string name,
        int limit,
        CancellationToken cancellationToken
    )
    {
        // Both reads are at one revision. The place gets the lock if it exists and is the first at that revision.
        var range = KeyRange.Prefix($"{name}/");
        var request = new Etcd.TxnRequest
        {
            Success =
            {
                new Etcd.RequestOp { RequestRange = new() { Key = Key.ToByteString() } },
                new Etcd.RequestOp
                {
                    RequestRange = new()
                    {
                        Key = range.Start.ToByteString(),
                        RangeEnd = range.End.ToByteString(),
                        MaxCreateRevision = CreateRevision - 1,
                        SortTarget = Etcd.RangeRequest.Types.SortTarget.Create,
                        SortOrder = Etcd.RangeRequest.Types.SortOrder.Descend,
                        Limit = limit,
                    },
                },
            },
        };
        var answer = await _calls
            .PatientAsync(() => _calls.TransactAsync(request, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        var own = answer.Responses[0].ResponseRange.Kvs;
        if (own.Count == 0 || own[0].CreateRevision != CreateRevision)
        {
            throw QueueErrors.Gone(Key);
        }

        return ([.. answer.Responses[1].ResponseRange.Kvs.Select(KeyValue.From)], answer.Header.Revision);
    }

    /// <summary>Leaves the queue, or gives the lock to the next waiter.</summary>
    public ValueTask DisposeAsync() => Lease.DisposeAsync();
}
