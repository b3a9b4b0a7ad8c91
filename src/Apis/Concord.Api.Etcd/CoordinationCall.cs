using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>The common part of calls that wait for a lock or a leadership.</summary>
internal static class CoordinationCall
{
    /// <summary>The time to live in seconds for callers without a lease. Nobody renews this lease.</summary>
    private const long OwnLeaseSeconds = 60;

    /// <summary>
    /// The time to leave the queue after a failed wait. A caller that has gone must not delay those behind it.
    /// </summary>
    private static readonly TimeSpan LeaveTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>The place of a call in a queue. All calls with the same name and lease share its key.</summary>
    /// <param name="EnterRevision">The revision at which this call has written the key.</param>
    public sealed record Place(ReadOnlyMemory<byte> Key, long CreateRevision, long EnterRevision);

    public static async ValueTask<LeaseId> LeaseAsync(
        EtcdStore store,
        Caller? caller,
        long lease,
        CancellationToken cancellation
    )
    {
        if (lease != 0)
        {
            return new LeaseId(lease);
        }

        var grant = LeaseService.NewGrant(store, caller, 0, OwnLeaseSeconds);
        await store.ProposeAsync(grant, cancellation).ConfigureAwait(false);
        return grant.Lease;
    }

    /// <summary>
    /// A comparison that is true while the key is the one that was created at <paramref name="createRevision"/>. 0
    /// means that there is no key.
    /// </summary>
    public static Comparison CreatedAt(ReadOnlyMemory<byte> key, long createRevision) =>
        new(KeyRange.Single(key), ComparisonTarget.CreateRevision, ComparisonResult.Equal) { Number = createRevision };

    /// <summary>
    /// Enters a queue. This is not cancelled if the client disconnects, because only a caller that knows the revision
    /// of its key can remove it again.
    /// </summary>
    public static ValueTask<(TransactionResult Result, long Revision)> EnterAsync(
        EtcdStore store,
        Caller? caller,
        TransactionOperation enter
    ) => store.WriteAsync(caller, enter, CancellationToken.None);

    /// <summary>
    /// Takes over the key that an earlier call has made. It is written again, so that the earlier call no longer
    /// removes it. Returns null if it is gone already.
    /// </summary>
    /// <param name="entered">Its first result is the key.</param>
    public static async Task<Place?> TakeOverAsync(
        EtcdStore store,
        Caller? caller,
        TransactionResult entered,
        PutOperation put,
        CancellationToken cancellation
    )
    {
        // A call that is known to be abandoned leaves the place and the value to its retry.
        cancellation.ThrowIfCancellationRequested();
        var created = ((RangeResult)entered.Results[0]).Items[0].CreateRevision;
        var (result, revision) = await EnterAsync(store, caller, new([CreatedAt(put.Key, created)], [put], []))
            .ConfigureAwait(false);
        return result.Succeeded ? new(put.Key, created, revision) : null;
    }

    /// <summary>
    /// Waits until it is the caller's turn. The wait also ends if the client disconnects, its permission or its lease
    /// ends, or the server stops. In these cases, the caller leaves the queue.
    /// </summary>
    public static async Task<long> WaitAsync(
        EtcdStore store,
        Caller? caller,
        IHostApplicationLifetime lifetime,
        ServerCallContext context,
        LeaseQueue queue,
        Place place
    )
    {
        var (key, createRevision, _) = place;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            lifetime.ApplicationStopping
        );
        var turn = queue.WaitForTurnAsync(key, createRevision, ending.Token);
        try
        {
            while (true)
            {
                ending.Token.ThrowIfCancellationRequested();
                var change = store.Raw.AuthChange;
                RequirePlace(store.View, caller, queue, key);
                if (await Task.WhenAny(turn, change).ConfigureAwait(false) == turn)
                {
                    // The state in which the caller gets its turn may also contain a change of permissions. That may be
                    // the reason why the key is gone.
                    RequirePlace(store.View, caller, queue, key);
                    return await turn.ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception)
            when (exception is StoreException || lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // The key stays. It ends with its lease, or the caller returns to its place.
            throw EtcdErrors.Stopped();
        }
        catch
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await LeaveAsync(store, queue, place).ConfigureAwait(false);
            throw;
        }
        finally
        {
            // The reason for the end is known, so the cancellation is not an error.
            await ((Task)turn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>To stay in the queue, a caller needs the same permissions as to enter it.</summary>
    private static void RequirePlace(KeySpaceView view, Caller? caller, LeaseQueue queue, ReadOnlyMemory<byte> key)
    {
        EtcdStore.Require(view.CheckAccess(caller, new RangeOperation(queue.Range)));
        EtcdStore.Require(view.CheckAccess(caller, new DeleteOperation(KeyRange.Single(key))));
    }

    /// <summary>
    /// The server removes the key itself. A user without permission could not do it, and would delay those behind it.
    /// </summary>
    /// <remarks>
    /// A client may repeat a call that has timed out, and the two can arrive in any order. The other call may have
    /// answered that the client has the lock. So only the last call removes a shared key, and only behind another key.
    /// </remarks>
    private static async Task LeaveAsync(EtcdStore store, LeaseQueue queue, Place place)
    {
        using var timeout = new CancellationTokenSource(LeaveTimeMax);
        var own = KeyRange.Single(place.Key);
        var isLastCall = new Comparison(own, ComparisonTarget.ModRevision, ComparisonResult.Equal)
        {
            Number = place.EnterRevision,
        };
        async Task<bool> RemoveAsync(Comparison[] conditions)
        {
            var leave = new TransactionOperation(conditions, [new DeleteOperation(own)], []);
            return (await store.WriteAsync(Caller.Server, leave, timeout.Token).ConfigureAwait(false)).Result.Succeeded;
        }

        try
        {
            if (place.EnterRevision == place.CreateRevision)
            {
                await RemoveAsync([isLastCall]).ConfigureAwait(false);
                return;
            }

            // The key ahead may leave before the removal is applied.
            while (
                await queue.FindAheadAsync(place.Key, place.CreateRevision, timeout.Token).ConfigureAwait(false)
                    is ({ } ahead, var created, _)
                && store.View.Get(place.Key.Span)?.ModRevision == place.EnterRevision
            )
            {
                if (await RemoveAsync([isLastCall, CreatedAt(ahead, created)]).ConfigureAwait(false))
                {
                    return;
                }
            }
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            // The caller must get the reason why its wait failed, not this error. The key then ends with its lease.
        }
    }
}
