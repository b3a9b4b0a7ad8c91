using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// The Lock service of etcd. The fencing token is the create revision of the holder's key. A lease that locks twice
/// gets the same lock.
/// </summary>
internal sealed class LockService(EtcdStore store, IHostApplicationLifetime lifetime) : Protocol.Etcd.Lock.LockBase
{
    public override async Task<LockResponse> Lock(LockRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var cancellation = context.CancellationToken;
        var queue = LeaseQueue.ForWaiting(store, request.Name.Memory, context);
        await queue.RequireShortAsync(caller, cancellation).ConfigureAwait(false);
        var lease = await CoordinationCall.LeaseAsync(store, caller, request.Lease, cancellation).ConfigureAwait(false);
        var key = queue.KeyOf(lease);
        var head = LeaseQueue.Head(queue.Range);
        var enter = new TransactionOperation(
            [CoordinationCall.CreatedAt(key, 0)],
            [new PutOperation(key, default) { Lease = lease }, head],
            [new RangeOperation(KeyRange.Single(key)), head]
        );
        ValueTask<(TransactionResult, long)> EnterAsync() => CoordinationCall.EnterAsync(store, caller, enter);

        // Writes that are still in progress may make the queue long, so it is measured in a place.
        var http = context.GetHttpContext();
        ValueTask<(TransactionResult, long)> MeasureAsync() =>
            LongReads.IsLong(store.View, enter)
                ? store.LongReads.WriteAsync(http, EnterAsync, cancellation)
                : EnterAsync();
        var again = new PutOperation(key, default) { IgnoreValue = true, IgnoreLease = true };
        TransactionResult result;
        CoordinationCall.Place? place;
        do
        {
            (result, var entered) = await store
                .ListingWrites.WriteAsync(passes: 0, http, MeasureAsync, cancellation)
                .ConfigureAwait(false);
            place = result.Succeeded
                ? new(key, entered, entered)
                : await CoordinationCall
                    .TakeOverAsync(store, caller, result, again, cancellation)
                    .ConfigureAwait(false);
        } while (place is null);

        // If the client has disconnected, this only leaves the queue.
        var (_, mine, revision) = place;
        if (cancellation.IsCancellationRequested || ((RangeResult)result.Results[1]).Items[0].CreateRevision != mine)
        {
            revision = await CoordinationCall
                .WaitAsync(store, caller, lifetime, context, queue, place)
                .ConfigureAwait(false);
        }

        return new LockResponse { Header = store.Header(revision), Key = UnsafeByteOperations.UnsafeWrap(key) };
    }

    public override async Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        if (request.Key.IsEmpty)
        {
            throw EtcdErrors.EmptyKey();
        }

        var delete = RawWrites.Command(
            new DeleteOperation(KeyRange.Single(request.Key.Memory)),
            caller,
            context.GetHttpContext()
        );
        var result = await store.ProposeAsync(delete, context.CancellationToken).ConfigureAwait(false);
        return new UnlockResponse { Header = store.Header(result.Revision) };
    }
}
