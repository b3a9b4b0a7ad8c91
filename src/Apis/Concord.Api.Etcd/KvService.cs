using System.Globalization;
using Concord.Api.Errors;
using Concord.Api.Etcd.Json;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.InProcess;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// The KV service of etcd: reads from a view, writes through the log. The gRPC framework calls the overridden methods,
/// and <see cref="KvFastPath"/> calls the four frequent ones directly. Refusals are <see cref="RpcException"/>.
/// </summary>
/// <remarks>A call that bypasses the web server has no request. It brings its caller, and it reads little.</remarks>
public sealed class KvService(EtcdStore store, KvResponseMemory? responses = null) : KV.KVBase
{
    public async ValueTask<RangeAnswer> RangeAsync(
        RangeRequest request,
        HttpContext? http,
        CancellationToken cancellation,
        Caller? caller = null
    )
    {
        caller ??= store.Enter(http);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        var (isSerializable, namesRevision) = (request.Serializable, request.Revision > 0);

        // The range is measured after the wait, because one write can make it long for all reads that wait.
        if (FindShort(await ViewAsync(isSerializable, namesRevision, cancellation).ConfigureAwait(false)) is { } answer)
        {
            return answer;
        }

        var (found, header) = await FindLongAsync(caller, operation, http, cancellation).ConfigureAwait(false);
        return new(found, request.KeysOnly, header);

        // A limit counts as that many keys. But a call without an address must not wait for a place because of it.
        RangeAnswer? FindShort(KeySpaceView view) =>
            LongReads.KeysOf(view, operation) > LongReads.KeysWithoutPermit
            && (http is not null || !EtcdBypass.IsShort(view, operation.Range))
                ? null
                : new(Find(view, caller, operation, http), request.KeysOnly, store.Header(view.Revision));
    }

    public async ValueTask<PutResponse> PutAsync(PutRequest request, HttpContext? http, CancellationToken cancellation)
    {
        var result = await store
            .ProposeAsync(CommandOf(request, store.Enter(http), http), cancellation)
            .ConfigureAwait(false);
        return EtcdAnswers.ToAnswer((PutResult)result.Result!, store.Header(result.Revision));
    }

    /// <inheritdoc cref="EtcdStore.BeginProposal"/>
    public ValueTask<CommandResult> BeginPut(PutRequest request, Caller? caller) =>
        store.BeginProposal(CommandOf(request, caller, null), isBrief: true, CancellationToken.None);

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(
        DeleteRangeRequest request,
        HttpContext? http,
        CancellationToken cancellation,
        Caller? caller = null
    )
    {
        caller ??= store.Enter(http);
        var operation = EtcdRequests.Read(request, store.Limits.Operations);
        var write = RawWrites.Command(operation, caller, http);
        var proposal =
            operation is { ReturnPrevious: true, Range.IsSingle: false }
                ? ProposeMeasuredAsync(write, new([], [operation], []), http, cancellation)
            : LongReads.IsLong(store.View, operation) ? ProposeLongAsync(write, http, cancellation)
            : store.ProposeAsync(write, isBrief: http is null, cancellation);
        var result = await proposal.ConfigureAwait(false);
        return EtcdAnswers.ToAnswer((DeleteResult)result.Result!, store.Header(result.Revision));
    }

    public async ValueTask<TxnResponse> TxnAsync(
        TxnRequest request,
        HttpContext? http,
        CancellationToken cancellation,
        Caller? caller = null
    )
    {
        caller ??= store.Enter(http);
        var transaction = EtcdRequests.Read(request, store.Limits.Operations);
        var isSmall = TransactionCost.IsSmall(transaction, store.Limits);
        CommandResult result;
        if (OnlyReads(request))
        {
            await ViewAsync(IsSerializable(request), NamesRevision(transaction), cancellation).ConfigureAwait(false);
            result =
                LongReads.KeysOf(store.View, transaction) > LongReads.KeysWithoutPermit
                    ? await ReadLongAsync(caller, transaction, http, cancellation).ConfigureAwait(false)
                    : Read(store.View, caller, transaction, http);
        }
        else
        {
            if (isSmall)
            {
                // The others may search many keys, so they do that after the check of the permissions and in a place.
                StoredSecrets.RequireNoComparison(store.View, caller, transaction);
            }

            var write = RawWrites.Command(transaction, caller, http);
            var proposal = isSmall
                ? store.ProposeAsync(write, isBrief: http is null, cancellation)
                : ProposeMeasuredAsync(write, transaction, http, cancellation);
            result = await proposal.ConfigureAwait(false);
            if (!isSmall)
            {
                var bytes = UnseenWrites.RequireRoom(transaction, (TransactionResult)result.Result!, store.Limits);
                if (
                    bytes > LongAnswer.DirectBytes
                    && http is not null
                    && responses?.TryHoldAnswer(http, bytes) == false
                )
                {
                    throw EtcdErrors.AppliedWithoutAnswer(LongAnswer.DirectBytes);
                }
            }
        }

        var answer = TransactionAnswer.From(
            transaction,
            StoredSecrets.Hide(store.View, caller, (TransactionResult)result.Result!),
            result.Revision,
            store.Header(result.Revision)
        );

        // A few single keys are not measured, but their values may have megabytes. They count before they are copied.
        if (
            isSmall
            && http is not null
            && answer.CalculateSize() is > LongAnswer.DirectBytes and var size
            && responses?.TryHoldAnswer(http, LeanCall.PrefixBytes + size) == false
        )
        {
            throw OnlyReads(request)
                ? EtcdErrors.TooManyRequests()
                : EtcdErrors.AppliedWithoutAnswer(LongAnswer.DirectBytes);
        }

        return answer;
    }

    /// <summary>
    /// True if a transaction with ranges would not wait for a place now. The caller must be allowed to read them.
    /// </summary>
    public bool NeedsNoWait(TxnRequest request)
    {
        TransactionOperation transaction;
        try
        {
            transaction = EtcdRequests.Read(request, store.Limits.Operations);
        }
        catch (RpcException)
        {
            // The call itself reports this error.
            return false;
        }

        return LongReads.KeysOf(store.View, transaction) <= LongReads.KeysWithoutPermit
            && (OnlyReads(request) || (UnseenWrites.Passes(transaction) == 0 && store.ListingWrites.HasFreeLockPermit));
    }

    public override async Task<RangeResponse> Range(RangeRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var answer = await RangeAsync(request, http, context.CancellationToken).ConfigureAwait(false);

        // The framework writes the answer in one piece, so it is counted before it is made.
        var bytes = RangeAnswerWriter.Size(answer) + ((long)TransactionCost.PairBytes * answer.Result.Items.Count);
        return http.Features.Get<RequestMemory>()?.TryHoldAnswer(bytes) == false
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

        await ViewAsync(request.Serializable, request.Revision > 0, context.CancellationToken).ConfigureAwait(false);
        var (found, header) = await FindLongAsync(
                caller,
                operation,
                context.GetHttpContext(),
                context.CancellationToken,
                isStreamed: true
            )
            .ConfigureAwait(false);
        if (isOwn)
        {
            var largest = request.KeysOnly ? 0 : found.Items.Max(static item => (long?)item.ValueSpan.Length) ?? 0;
            if (
                largest > GatewayRange.LargeBytes
                && context
                    .GetHttpContext()
                    .Features.Get<RequestMemory>()
                    ?.TryReserveAnswer(GatewayRange.Copies * largest) == false
            )
            {
                throw EtcdErrors.TooManyRequests();
            }

            // The JSON gateway writes the header first, as in all its answers.
            var headers = new Metadata
            {
                { GatewayRange.HeaderName, header.ToByteArray() },
                { GatewayRange.LargestName, largest.ToString(CultureInfo.InvariantCulture) },
            };
            await context.WriteResponseHeadersAsync(headers).ConfigureAwait(false);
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
        await PutAsync(request, context.GetHttpContext(), context.CancellationToken).ConfigureAwait(false);

    public override async Task<DeleteRangeResponse> DeleteRange(
        DeleteRangeRequest request,
        ServerCallContext context
    ) => await DeleteRangeAsync(request, context.GetHttpContext(), context.CancellationToken).ConfigureAwait(false);

    public override async Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context) =>
        await TxnAsync(request, context.GetHttpContext(), context.CancellationToken).ConfigureAwait(false);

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

    private WriteCommand CommandOf(PutRequest request, Caller? caller, HttpContext? http) =>
        RawWrites.Command(EtcdRequests.Read(request, store.Limits.Operations), caller, http);

    private static bool NamesRevision(Operation operation) =>
        operation is TransactionOperation transaction
            ? transaction.Success.Any(NamesRevision) || transaction.Failure.Any(NamesRevision)
            : operation is RangeOperation { Revision: > 0 };

    /// <summary>
    /// A read that has waited continues on a thread that also completes the calls of others. It must leave that thread
    /// if it may need history from the disk.
    /// </summary>
    private ValueTask<KeySpaceView> ViewAsync(bool isSerializable, bool namesRevision, CancellationToken cancellation)
    {
        var reading = store.ReadAsync(isSerializable, cancellation);
        return namesRevision && !reading.IsCompleted ? ChangeThreadAsync(reading) : reading;
    }

    private async ValueTask<KeySpaceView> ChangeThreadAsync(ValueTask<KeySpaceView> reading)
    {
        await reading.ConfigureAwait(false);
        await Task.Yield();
        return store.View;
    }

    /// <summary>Reads a range that may be long. The call keeps no state of the store while it waits.</summary>
    private async ValueTask<(RangeResult Found, ResponseHeader Header)> FindLongAsync(
        Caller? caller,
        RangeOperation operation,
        HttpContext? http,
        CancellationToken cancellation,
        bool isStreamed = false
    )
    {
        return await store
            .LongReads.RunAsync(() => LongReads.KeysOf(store.View, operation), http, FindNow, cancellation)
            .ConfigureAwait(false);

        (RangeResult, ResponseHeader) FindNow()
        {
            var view = store.View;
            return (Find(view, caller, operation, http, isStreamed), store.Header(view.Revision));
        }
    }

    private ValueTask<CommandResult> ProposeLongAsync(
        WriteCommand write,
        HttpContext? http,
        CancellationToken cancellation
    ) => store.LongReads.WriteAsync(http, () => store.ProposeAsync(write, CancellationToken.None), cancellation);

    private ValueTask<CommandResult> ReadLongAsync(
        Caller? caller,
        TransactionOperation transaction,
        HttpContext? http,
        CancellationToken cancellation
    ) =>
        store.LongReads.RunAsync(
            () => LongReads.KeysOf(store.View, transaction),
            http,
            () => Read(store.View, caller, transaction, http),
            cancellation
        );

    private CommandResult Read(KeySpaceView view, Caller? caller, TransactionOperation transaction, HttpContext? http)
    {
        EtcdStore.Require(view.CheckAccess(caller, transaction));
        StoredSecrets.RequireNoComparison(view, caller, transaction);
        RequireRoom(view, transaction, http);
        return store.Read(view, transaction);
    }

    /// <summary>
    /// Reads a range with the rights of the caller. It counts the memory of the list, which is kept while the client
    /// reads, and of the pairs in it that the store drops meanwhile.
    /// </summary>
    private RangeResult Find(
        KeySpaceView view,
        Caller? caller,
        RangeOperation operation,
        HttpContext? http,
        bool isStreamed = false
    )
    {
        EtcdStore.Require(view.CheckAccess(caller, operation));
        StoredSecrets.RequireNoComparison(view, caller, operation);
        var found = StoredSecrets.Hide(view, caller, store.Range(view, operation));
        if (http is null || responses is null)
        {
            return found;
        }

        // A list may have room for twice as many pairs.
        var bytes = (long)IntPtr.Size * (found.Items is List<KeyVersion> list ? list.Capacity : found.Items.Count);
        if (bytes > LeanCall.SmallBytes && !responses.TryHoldList(http, bytes))
        {
            throw EtcdErrors.TooManyRequests();
        }

        // One message drops its pairs when it is written in one part. A stream keeps them until its last chunk is read,
        // and the chunks may be too short to count.
        var pairBytes = OldValues.BytesOf(found.Items);
        if (pairBytes > (isStreamed ? LeanCall.SmallBytes : LeanCall.PartBytes))
        {
            var old = new OldValues(found.Items, pairBytes, view.CompactedRevision);
            responses.FollowList(http, bytes, () => old.BytesAt(store.View));
        }

        return found;
    }

    /// <summary>
    /// Proposes a write that may read much. The rights are checked first, because a caller who may not read the keys
    /// must not learn how many there are.
    /// </summary>
    /// <param name="transaction">The operation of the write, as a transaction.</param>
    private async ValueTask<CommandResult> ProposeMeasuredAsync(
        WriteCommand write,
        TransactionOperation transaction,
        HttpContext? http,
        CancellationToken cancellation
    )
    {
        await store
            .RequireAsync(view => view.CheckAccess(write.Caller, transaction), cancellation)
            .ConfigureAwait(false);

        // A short page of many keys keeps no list, but all later writes wait while the replica sorts them.
        var keys = LongReads.KeysOf(store.View, transaction);
        var proposal =
            keys > LongReads.FewKeys
                ? ProposeAsLongAsync()
                : store.ListingWrites.WriteAsync(Passes(), http, ProposeListingAsync, cancellation);
        return await proposal.ConfigureAwait(false);

        int Passes() => Math.Max(UnseenWrites.Passes(transaction), keys > LongReads.KeysWithoutPermit ? 1 : 0);

        // A write keeps its place also if its caller leaves, because the replica applies it anyway.
        ValueTask<CommandResult> ProposeAsLongAsync() =>
            store.LongReads.WriteAsync(http, () => ProposeAsync(CancellationToken.None), cancellation);

        // The ranges may have become long during the wait.
        ValueTask<CommandResult> ProposeListingAsync() =>
            LongReads.IsLong(store.View, transaction) ? ProposeAsLongAsync() : ProposeAsync(CancellationToken.None);

        ValueTask<CommandResult> ProposeAsync(CancellationToken ending)
        {
            StoredSecrets.RequireNoComparison(store.View, write.Caller, transaction);
            RequireRoom(store.View, transaction, http);
            UnseenWrites.RequireFewOverlaps(transaction, store.View.Revision, store.Raw.PendingBytes, store.Limits);
            return store.ProposeAsync(write, isBrief: http is null, ending);
        }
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

        var bytes = EtcdStore.WithHistory(view, transaction, (view, transaction) =>
            TransactionCost.Measure(view, transaction, store.Limits)
        );
        if (bytes > LeanCall.SmallBytes && http is not null && responses?.TryHoldAnswer(http, bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    /// <summary>Nested transactions count as writes.</summary>
    public static bool OnlyReads(TxnRequest request) => request.Success.All(IsRange) && request.Failure.All(IsRange);

    private static bool IsRange(RequestOp op) => op.RequestCase == RequestOp.RequestOneofCase.RequestRange;

    /// <summary>
    /// True if every range is serializable. So a transaction that only compares is answered locally too. The clients of
    /// etcd know this behaviour.
    /// </summary>
    private static bool IsSerializable(TxnRequest request) =>
        request.Success.All(op => op.RequestRange.Serializable)
        && request.Failure.All(op => op.RequestRange.Serializable);
}

/// <summary>
/// Converts requests to operations of the store, and refuses what etcd refuses before it writes to the log. Keys and
/// values are not copied.
/// </summary>
file static class EtcdRequests
{
    public static RangeOperation Read(RangeRequest request, OperationLimits limits) => Check(Convert(request), limits);

    public static PutOperation Read(PutRequest request, OperationLimits limits) => Check(Convert(request), limits);

    public static DeleteOperation Read(DeleteRangeRequest request, OperationLimits limits) =>
        Check(Convert(request), limits);

    public static TransactionOperation Read(TxnRequest request, OperationLimits limits) =>
        Check(Convert(request), limits);

    private static T Check<T>(T operation, OperationLimits limits)
        where T : Operation
    {
        var error = OperationRules.Check(operation, limits);
        return error == OperationError.None ? operation : throw EtcdErrors.From(error);
    }

    private static RangeOperation Convert(RangeRequest request) =>
        new(new KeyRange(request.Key.Memory, request.RangeEnd.Memory))
        {
            Revision = request.Revision,
            Limit = request.Limit,
            SortOrder = (SortOrder)Narrow((int)request.SortOrder),
            SortTarget = (SortTarget)Narrow((int)request.SortTarget),
            KeysOnly = request.KeysOnly,
            CountOnly = request.CountOnly,
            MinModRevision = request.MinModRevision,
            MaxModRevision = request.MaxModRevision,
            MinCreateRevision = request.MinCreateRevision,
            MaxCreateRevision = request.MaxCreateRevision,
        };

    private static PutOperation Convert(PutRequest request) =>
        new(request.Key.Memory, request.Value.Memory)
        {
            Lease = new LeaseId(request.Lease),
            ReturnPrevious = request.PrevKv,
            IgnoreValue = request.IgnoreValue,
            IgnoreLease = request.IgnoreLease,
        };

    private static DeleteOperation Convert(DeleteRangeRequest request) =>
        new(new KeyRange(request.Key.Memory, request.RangeEnd.Memory)) { ReturnPrevious = request.PrevKv };

    private static TransactionOperation Convert(TxnRequest request)
    {
        var comparisons = new Comparison[request.Compare.Count];
        for (var i = 0; i < comparisons.Length; i++)
        {
            comparisons[i] = Convert(request.Compare[i]);
        }

        return new TransactionOperation(comparisons, ConvertBranch(request.Success), ConvertBranch(request.Failure));
    }

    private static Operation[] ConvertBranch(RepeatedField<RequestOp> branch)
    {
        var operations = new Operation[branch.Count];
        for (var i = 0; i < operations.Length; i++)
        {
            var op = branch[i];
            operations[i] = op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Convert(op.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Convert(op.RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Convert(op.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Convert(op.RequestTxn),
                // The check of the operation refuses missing values.
                _ => null!,
            };
        }

        return operations;
    }

    private static Comparison Convert(Compare compare)
    {
        var target = (ComparisonTarget)Narrow((int)compare.Target);
        return new Comparison(
            new KeyRange(compare.Key.Memory, compare.RangeEnd.Memory),
            target,
            (ComparisonResult)Narrow((int)compare.Result)
        )
        {
            // If the value belongs to another target than the named one, it counts as missing, so it is zero or empty.
            Number = target switch
            {
                ComparisonTarget.Version => compare.Version,
                ComparisonTarget.CreateRevision => compare.CreateRevision,
                ComparisonTarget.ModRevision => compare.ModRevision,
                ComparisonTarget.Lease => compare.Lease,
                _ => 0,
            },
            Value = compare.Value.Memory,
        };
    }

    /// <summary>An unknown number in the request stays unknown in the single byte of the store.</summary>
    private static byte Narrow(int value) => value is >= 0 and < byte.MaxValue ? (byte)value : byte.MaxValue;
}

/// <summary>
/// Converts results of the store to answers. Keys and values are not copied, because stored versions never change.
/// </summary>
public static class EtcdAnswers
{
    public static KeyValue ToPair(KeyVersion version, bool keysOnly = false) =>
        new()
        {
            // A stored key shares its array with its value, and an answer without values does not count them.
            Key = keysOnly ? ByteString.CopyFrom(version.KeySpan) : UnsafeByteOperations.UnsafeWrap(version.Key),
            CreateRevision = version.CreateRevision,
            ModRevision = version.ModRevision,
            Version = version.Version,
            Value = keysOnly ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(version.Value),
            Lease = version.Lease.Value,
        };

    public static RangeResponse ToAnswer(RangeResult result, bool keysOnly, ResponseHeader header)
    {
        var answer = new RangeResponse
        {
            Header = header,
            More = result.More,
            Count = result.Count,
        };
        var items = result.Items;
        answer.Kvs.Capacity = items.Count;
        for (var i = 0; i < items.Count; i++)
        {
            answer.Kvs.Add(ToPair(items[i], keysOnly));
        }

        return answer;
    }

    public static PutResponse ToAnswer(PutResult result, ResponseHeader header) =>
        new() { Header = header, PrevKv = result.Previous is { } previous ? ToPair(previous) : null };

    public static DeleteRangeResponse ToAnswer(DeleteResult result, ResponseHeader header)
    {
        var answer = new DeleteRangeResponse { Header = header, Deleted = result.Deleted };
        foreach (var previous in result.Previous)
        {
            answer.PrevKvs.Add(ToPair(previous));
        }

        return answer;
    }
}
