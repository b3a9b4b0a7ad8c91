using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Server.Calls;
using Concord.Server.Errors;
using Concord.Server.Etcd.Json;
using Concord.Server.Http.InProcess;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Server.Etcd;

/// <summary>The gRPC side of etcd's KV service. <see cref="KvCalls"/> does the work.</summary>
internal sealed class KvService(EtcdStore store, KvCalls calls) : KV.KVBase
{
    public override async Task<RangeResponse> Range(RangeRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var answer = await calls.RangeAsync(request, http, context.CancellationToken).ConfigureAwait(false);

        // The framework writes the answer in one piece, so it is counted before it is made.
        var bytes = RangeAnswerWriter.Size(answer) + ((long)TransactionCost.PairBytes * answer.Result.Items.Count);
        return http.Features.Get<CallShare>()?.TryHoldAnswer(bytes) == false
            ? throw EtcdErrors.TooManyRequests()
            : answer.ToMessage();
    }

    public override async Task RangeStream(
        RangeRequest request,
        IServerStreamWriter<RangeStreamResponse> responseStream,
        ServerCallContext context
    )
    {
        var caller = store.Enter(context);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        var isOwn = ForwardedClient.IsWithin(context.GetHttpContext());
        if (!isOwn && !RangeChunks.CanStream(operation))
        {
            throw EtcdErrors.Unimplemented(
                "etcdserver: a streamed range has neither sort options nor revision filters"
            );
        }

        var view = await store.ReadAsync(request.Serializable, context.CancellationToken).ConfigureAwait(false);
        var found = calls.Find(view, caller, operation, context.GetHttpContext());
        var header = store.Header(view.Revision);
        if (isOwn)
        {
            var largest = request.KeysOnly ? 0 : found.Items.Max(static item => (long?)item.ValueSpan.Length) ?? 0;
            if (
                largest > GatewayRange.LargeBytes
                && context.GetHttpContext().Features.Get<CallShare>()?.TryReserveAnswer(GatewayRange.Copies * largest)
                    == false
            )
            {
                throw EtcdErrors.TooManyRequests();
            }

            // The JSON gateway writes the header first, as in all its answers.
            await context
                .WriteResponseHeadersAsync(new Metadata { { GatewayRange.HeaderName, header.ToByteArray() } })
                .ConfigureAwait(false);
        }

        foreach (
            var chunk in RangeChunks.Split(
                found,
                request.KeysOnly,
                isOwn ? GatewayRange.ChunkBytes : store.Limits.ChunkBytes,
                header
            )
        )
        {
            await responseStream
                .WriteAsync(new RangeStreamResponse { RangeResponse = chunk }, context.CancellationToken)
                .ConfigureAwait(false);
        }
    }

    public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context) =>
        await calls.PutAsync(request, context.GetHttpContext(), context.CancellationToken).ConfigureAwait(false);

    public override async Task<DeleteRangeResponse> DeleteRange(
        DeleteRangeRequest request,
        ServerCallContext context
    ) =>
        await calls
            .DeleteRangeAsync(request, context.GetHttpContext(), context.CancellationToken)
            .ConfigureAwait(false);

    public override async Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context) =>
        await calls.TxnAsync(request, context.GetHttpContext(), context.CancellationToken).ConfigureAwait(false);

    /// <summary>
    /// A compaction takes effect at once and has nothing to do on the disk. So a request for a physical compaction has
    /// nothing to wait for.
    /// </summary>
    public override async Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var result = await store
            .ProposeAsync(new CompactCommand(request.Revision) { Caller = caller }, context.CancellationToken)
            .ConfigureAwait(false);
        return new CompactionResponse { Header = store.Header(result.Revision) };
    }
}
