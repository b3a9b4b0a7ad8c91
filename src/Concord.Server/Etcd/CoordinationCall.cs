using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Server.Errors;
using Concord.Store;
using Grpc.Core;

namespace Concord.Server.Etcd;

/// <summary>The common part of calls that wait for a lock or a leadership.</summary>
internal static class CoordinationCall
{
    /// <summary>The time to live in seconds for callers without a lease. Nobody renews this lease.</summary>
    private const long OwnLeaseSeconds = 60;

    /// <summary>
    /// The time to leave the queue after a failed wait. A caller that has gone must not delay those behind it.
    /// </summary>
    private static readonly TimeSpan LeaveTimeMax = TimeSpan.FromSeconds(5);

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
    /// Waits until it is the caller's turn. The wait also ends if the client disconnects, its permission or its lease
    /// ends, or the server stops. In these cases, the caller leaves the queue.
    /// </summary>
    public static async Task<long> WaitAsync(
        EtcdStore store,
        Caller? caller,
        IHostApplicationLifetime lifetime,
        ServerCallContext context,
        LeaseQueue queue,
        byte[] key,
        long createRevision
    )
    {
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
            await LeaveAsync(store, key, createRevision).ConfigureAwait(false);
            throw;
        }
        finally
        {
            // The reason for the end is known, so the cancellation is not an error.
            await ((Task)turn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>To stay in the queue, a caller needs the same permissions as to enter it.</summary>
    private static void RequirePlace(KeySpaceView view, Caller? caller, LeaseQueue queue, byte[] key)
    {
        EtcdStore.Require(view.CheckAccess(caller, new RangeOperation(queue.Range)));
        EtcdStore.Require(view.CheckAccess(caller, new DeleteOperation(KeyRange.Single(key))));
    }

    /// <summary>
    /// The server removes the key itself. A user without permission could not do it, and would delay those behind it.
    /// The revision shows that the key belongs to this call.
    /// </summary>
    private static async Task LeaveAsync(EtcdStore store, byte[] key, long createRevision)
    {
        using var timeout = new CancellationTokenSource(LeaveTimeMax);
        var leave = new TransactionOperation(
            [CreatedAt(key, createRevision)],
            [new DeleteOperation(KeyRange.Single(key))],
            []
        );
        try
        {
            await store.WriteAsync(Caller.Server, leave, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            // The caller must get the reason why its wait failed, not this error. The key then ends with its lease.
        }
    }
}
