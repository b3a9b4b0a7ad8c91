using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Server.Calls;
using Concord.Server.Errors;
using Concord.Server.Http.Grpc;

namespace Concord.Server.Etcd;

/// <summary>
/// The frequent methods of etcd's KV service, shared by the fast path and the framework's handlers: reads from a view,
/// writes through the log. Refusals are <see cref="Grpc.Core.RpcException"/>.
/// </summary>
/// <remarks>A call that bypasses the web server has no request. It has no caller, and it reads little.</remarks>
internal sealed class KvCalls(EtcdStore store, CallGate? gate = null)
{
    public async ValueTask<RangeAnswer> RangeAsync(
        RangeRequest request,
        HttpContext? http,
        CancellationToken cancellation
    )
    {
        var caller = store.Enter(http);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        var view = await store.ReadAsync(request.Serializable, cancellation).ConfigureAwait(false);
        return new(Find(view, caller, operation, http), request.KeysOnly, store.Header(view.Revision));
    }

    /// <summary>Reads a range as the caller may, and counts its list, which stays while the client reads.</summary>
    public RangeResult Find(KeySpaceView view, Caller? caller, RangeOperation operation, HttpContext? http)
    {
        EtcdStore.Require(view.CheckAccess(caller, operation));
        StoredSecrets.RequireNoComparison(view, caller, operation);
        var found = StoredSecrets.Hide(view.Auth, caller, store.Range(view, operation));

        // A list that was sorted and then cut to a limit still has room for the whole range.
        var bytes = (long)IntPtr.Size * (found.Items is List<KeyVersion> list ? list.Capacity : found.Items.Count);
        return bytes > LeanCall.SmallBytes && http is not null && gate?.TryHoldList(http, bytes) == false
            ? throw EtcdErrors.TooManyRequests()
            : found;
    }

    public async ValueTask<PutResponse> PutAsync(PutRequest request, HttpContext? http, CancellationToken cancellation)
    {
        var caller = store.Enter(http);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        var result = await store
            .ProposeAsync(new WriteCommand(operation) { Caller = caller }, isBrief: http is null, cancellation)
            .ConfigureAwait(false);
        return EtcdAnswers.ToAnswer((PutResult)result.Result!, store.Header(result.Revision));
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(
        DeleteRangeRequest request,
        HttpContext? http,
        CancellationToken cancellation
    )
    {
        var caller = store.Enter(http);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        if (operation is { ReturnPrevious: true, Range.IsSingle: false })
        {
            await RequireRoomAsync(caller, new([], [operation], []), http, cancellation).ConfigureAwait(false);
        }

        var result = await store
            .ProposeAsync(new WriteCommand(operation) { Caller = caller }, isBrief: http is null, cancellation)
            .ConfigureAwait(false);
        return EtcdAnswers.ToAnswer((DeleteResult)result.Result!, store.Header(result.Revision));
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, HttpContext? http, CancellationToken cancellation)
    {
        var caller = store.Enter(http);
        var transaction = EtcdRequests.Read(request, store.Limits.Operations);
        CommandResult result;
        if (OnlyReads(request))
        {
            var view = await store.ReadAsync(IsSerializable(request), cancellation).ConfigureAwait(false);
            EtcdStore.Require(view.CheckAccess(caller, transaction));
            StoredSecrets.RequireNoComparison(view, caller, transaction);
            RequireRoom(view, transaction, http);
            result = store.Read(view, transaction);
        }
        else
        {
            StoredSecrets.RequireNoComparison(store.View, caller, transaction);
            if (!TransactionCost.IsSmall(transaction, store.Limits))
            {
                await RequireRoomAsync(caller, transaction, http, cancellation).ConfigureAwait(false);
            }

            result = await store
                .ProposeAsync(new WriteCommand(transaction) { Caller = caller }, isBrief: http is null, cancellation)
                .ConfigureAwait(false);
        }

        return TransactionAnswer.From(
            transaction,
            StoredSecrets.Hide(store.View.Auth, caller, (TransactionResult)result.Result!),
            result.Revision,
            store.Header(result.Revision)
        );
    }

    /// <summary>
    /// As <see cref="RequireRoom"/>, for a caller whose rights were not checked. A caller who may not read the keys
    /// must not learn how many there are.
    /// </summary>
    private async ValueTask RequireRoomAsync(
        Caller? caller,
        TransactionOperation transaction,
        HttpContext? http,
        CancellationToken cancellation
    )
    {
        await store.RequireAsync(view => view.CheckAccess(caller, transaction), cancellation).ConfigureAwait(false);
        RequireRoom(store.View, transaction, http);
    }

    /// <summary>
    /// Refuses a transaction that reads too much. Its answer is made in one piece, so memory is held for all of it.
    /// </summary>
    private void RequireRoom(KeySpaceView view, TransactionOperation transaction, HttpContext? http)
    {
        if (TransactionCost.IsSmall(transaction, store.Limits))
        {
            return;
        }

        var bytes = TransactionCost.Measure(view, transaction, store.Limits);
        if (bytes > LeanCall.SmallBytes && http is not null && gate?.TryHoldAnswer(http, bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    /// <summary>Nested transactions count as writes.</summary>
    private static bool OnlyReads(TxnRequest request) => request.Success.All(IsRange) && request.Failure.All(IsRange);

    private static bool IsRange(RequestOp op) => op.RequestCase == RequestOp.RequestOneofCase.RequestRange;

    /// <summary>
    /// True when every range is serializable; so a transaction that only compares is answered locally too, which etcd's
    /// clients know.
    /// </summary>
    private static bool IsSerializable(TxnRequest request) =>
        request.Success.All(op => op.RequestRange.Serializable)
        && request.Failure.All(op => op.RequestRange.Serializable);
}
