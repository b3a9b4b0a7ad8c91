using Concord.Api.Errors;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// Answers the calls for keys and leases that bypass the web server (<see cref="Bypass"/>). It takes only calls with
/// short answers, because it writes an answer in one piece, and other calls of the connection wait meanwhile.
/// </summary>
/// <remarks>
/// It takes no call that has to wait for a place. Its calls have no address, so all users would wait in one queue, and
/// one user could fill that queue. An audited write needs its address too.
/// </remarks>
/// <param name="atOnceMax">
/// The maximum number of calls in progress. They do not count towards the memory of their address.
/// </param>
internal sealed class EtcdBypass(
    KvService calls,
    LeaseService leases,
    IStore store,
    CallerAuthenticator callers,
    int atOnceMax,
    int receiveBytesMax,
    ILogger logger
)
{
    /// <summary>The settings of a large service are within both limits.</summary>
    private const int KeysMax = 256;

    private const int BytesMax = 64 << 10;

    /// <summary>A compare-and-swap reads its key if it fails, and a lock reads its key and its queue.</summary>
    private const int ReadsPerBranchMax = 2;

    /// <summary>
    /// The comparisons and both branches together. The objects of thousands of them fit into one frame, and they would
    /// take far more memory than a call is given.
    /// </summary>
    private const int OperationsMax = 64;

    private static readonly Status NoRoom = EtcdErrors.TooManyRequests().Status;

    /// <summary>Among the writes, only a transaction can have such a long answer.</summary>
    private static readonly Status AppliedWithoutRoom = EtcdErrors.AppliedWithoutAnswer(LeanCall.SmallBytes).Status;

    private readonly ILogger _logger = logger;
    private int _atOnce;

    /// <summary>Returns a function that gives the method for the calls with certain credentials.</summary>
    /// <param name="name">The name of a method of <see cref="KvService"/> or <see cref="LeaseService"/>.</param>
    public Func<Credentials?, IBypassMethod> For(string name, GrpcCallCount count) =>
        name switch
        {
            nameof(KvService.Range) => new Method<RangeRequest, RangeAnswer, RangeAnswerWriter>(
                this,
                count,
                RangeRequest.Parser,
                IsShort,
                (request, caller) => calls.RangeAsync(request, null, CancellationToken.None, caller),
                onlyReads: static _ => true
            ).With,
            nameof(KvService.Put) => new PutMethod(this, count, calls, store).With,
            nameof(KvService.DeleteRange) => new Method<
                DeleteRangeRequest,
                DeleteRangeResponse,
                MessageWriter<DeleteRangeResponse>
            >(
                this,
                count,
                DeleteRangeRequest.Parser,
                static (request, _) => IsShort(request),
                (request, caller) => calls.DeleteRangeAsync(request, null, CancellationToken.None, caller)
            ).With,
            nameof(KvService.Txn) => new Method<TxnRequest, TxnResponse, MessageWriter<TxnResponse>>(
                this,
                count,
                TxnRequest.Parser,
                IsShort,
                (request, caller) => calls.TxnAsync(request, null, CancellationToken.None, caller),
                KvService.OnlyReads
            ).With,
            nameof(LeaseService.LeaseGrant) => new Method<
                LeaseGrantRequest,
                LeaseGrantResponse,
                MessageWriter<LeaseGrantResponse>
            >(
                this,
                count,
                LeaseGrantRequest.Parser,
                static (_, _) => true,
                (request, caller) => leases.GrantAsync(request, caller, isBrief: true, CancellationToken.None)
            ).With,
            nameof(LeaseService.LeaseRevoke) => new Method<
                LeaseRevokeRequest,
                LeaseRevokeResponse,
                MessageWriter<LeaseRevokeResponse>
            >(
                this,
                count,
                LeaseRevokeRequest.Parser,
                static (_, _) => true,
                (request, caller) => leases.RevokeAsync(request, caller, isBrief: true, CancellationToken.None)
            ).With,
            _ => throw new ArgumentException($"{name} is not a frequent method.", nameof(name)),
        };

    /// <summary>True if a read of the range is short, whatever its limit and its order are.</summary>
    public static bool IsShort(KeySpaceView view, KeyRange range) => view.HasAtMost(range, KeysMax, BytesMax);

    private static bool IsShort(DeleteRangeRequest request) =>
        request is { PrevKv: false, RangeEnd.IsEmpty: true } && !RawWrites.IsAudited(request.Key.Span);

    private static bool IsShort(PutRequest request) => !request.PrevKv && !RawWrites.IsAudited(request.Key.Span);

    private bool IsShort(RangeRequest request, Caller? caller)
    {
        var (view, range) = (store.View, new KeyRange(request.Key.Memory, request.RangeEnd.Memory));
        return request.Revision <= 0 && (caller is null || MayMeasure(view, caller, range)) && IsShort(view, range);
    }

    /// <summary>
    /// A client can see which way its call has taken. That must not tell it the size of keys that it may not read, or
    /// of the secrets that the server hides in its own keys.
    /// </summary>
    private static bool MayMeasure(KeySpaceView view, Caller caller, KeyRange range) =>
        !StoredSecrets.MayBeIn(range) && view.CheckAccess(caller, new RangeOperation(range)) == StoreError.None;

    private bool IsShort(TxnRequest request, Caller? caller) =>
        request.Compare.Count + request.Success.Count + request.Failure.Count <= OperationsMax
        && request.Compare.All(static compare => compare.RangeEnd.IsEmpty)
        && IsShort(request.Success, caller)
        && IsShort(request.Failure, caller)
        && (!(request.Success.Any(ReadsManyKeys) || request.Failure.Any(ReadsManyKeys)) || calls.NeedsNoWait(request));

    private static bool ReadsManyKeys(RequestOp operation) => operation.RequestRange is { RangeEnd.IsEmpty: false };

    private bool IsShort(RepeatedField<RequestOp> branch, Caller? caller)
    {
        var reads = 0;
        for (var i = 0; i < branch.Count; i++)
        {
            var isShort = branch[i] switch
            {
                { RequestPut: { } put } => IsShort(put),
                { RequestDeleteRange: { } delete } => IsShort(delete),
                { RequestRange: { } range } => ++reads <= ReadsPerBranchMax && IsShort(range, caller),
                _ => false,
            };
            if (!isShort)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// The credentials are checked for each call. A call with wrong ones goes to the gate, which sends the error.
    /// If access control begins after this check, the call is refused as one without a user.
    /// </summary>
    private bool MayTake(int messageBytes, Credentials? credentials, out Caller? caller)
    {
        var auth = store.View.Auth;
        caller = auth.IsEnabled && credentials is not null ? callers.Recall(auth, credentials) : null;

        // Without a leader, the answer depends on a header.
        return messageBytes <= receiveBytesMax && (!auth.IsEnabled || caller is not null) && store.LeaderId != 0;
    }

    private bool TryOpen(BypassOutput output, int stream)
    {
        if (Interlocked.Increment(ref _atOnce) <= atOnceMax && output.TryOpen(stream))
        {
            return true;
        }

        Ended();
        return false;
    }

    private void Ended() => Interlocked.Decrement(ref _atOnce);

    private abstract class Method<TRequest>(
        EtcdBypass owner,
        GrpcCallCount count,
        MessageParser<TRequest> parser,
        Func<TRequest, Caller?, bool> isShort
    )
        where TRequest : class, IMessage<TRequest>
    {
        private readonly MessageParser<TRequest> _parser = parser.WithDiscardUnknownFields(true);

        public IBypassMethod With(Credentials? credentials) => new OfCaller(this, credentials);

        /// <summary>An override calls <see cref="Refuse"/>, or it calls <see cref="Handled"/> and answers.</summary>
        protected abstract Task AnswerAsync(TRequest request, Caller? caller, BypassOutput output, int stream);

        protected void Handled(StatusCode code)
        {
            owner.Ended();
            count.Handled(code);
        }

        protected void Refuse(TRequest request, Exception error, BypassOutput output, int stream)
        {
            var status = LeanCall.Bug;
            if ((error is StoreException failure ? EtcdErrors.From(failure) : error) is RpcException refusal)
            {
                status = refusal.Status;
            }
            else
            {
                LeanCall.Failed(owner._logger, error, $"/{request.Descriptor.FullName}");
            }

            Handled(status.StatusCode);
            output.Refuse(stream, status);
        }

        private bool TryBegin(ReadOnlySpan<byte> message, Credentials? credentials, BypassOutput output, int stream)
        {
            if (
                !owner.MayTake(message.Length, credentials, out var caller)
                || Parse(message) is not { } request
                || !isShort(request, caller)
                || !owner.TryOpen(output, stream)
            )
            {
                return false;
            }

            count.Started();
            _ = AnswerAsync(request, caller, output, stream);
            return true;
        }

        private TRequest? Parse(ReadOnlySpan<byte> message)
        {
            try
            {
                return _parser.ParseFrom(message);
            }
            catch (InvalidProtocolBufferException)
            {
                // The handler of the framework reports the error to the client.
                return null;
            }
        }

        private sealed class OfCaller(Method<TRequest> method, Credentials? credentials) : IBypassMethod
        {
            public bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream) =>
                method.TryBegin(message, credentials, output, stream);
        }
    }

    private sealed class Method<TRequest, TAnswer, TWriter>(
        EtcdBypass owner,
        GrpcCallCount count,
        MessageParser<TRequest> parser,
        Func<TRequest, Caller?, bool> isShort,
        Func<TRequest, Caller?, ValueTask<TAnswer>> call,
        Func<TRequest, bool>? onlyReads = null
    ) : Method<TRequest>(owner, count, parser, isShort)
        where TRequest : class, IMessage<TRequest>
        where TWriter : IAnswerWriter<TWriter, TAnswer>
    {
        protected override async Task AnswerAsync(TRequest request, Caller? caller, BypassOutput output, int stream)
        {
            TAnswer answer;
            int size;
            try
            {
                answer = await call(request, caller).ConfigureAwait(false);
                size = checked((int)TWriter.Size(answer));
            }
#pragma warning disable CA1031 // As in the framework, only the call fails, not the server.
            catch (Exception error)
#pragma warning restore CA1031
            {
                Refuse(request, error, output, stream);
                return;
            }

            Handled(StatusCode.OK);
            Status? noRoom =
                onlyReads?.Invoke(request) == true ? NoRoom
                : size > LeanCall.SmallBytes ? AppliedWithoutRoom
                : null;
            output.Answer<TAnswer, TWriter>(stream, answer, size, noRoom);
        }
    }

    /// <summary>A put waits directly for the store, because each further asynchronous method needs an object.</summary>
    private sealed class PutMethod(EtcdBypass owner, GrpcCallCount count, KvService calls, IStore store)
        : Method<PutRequest>(owner, count, PutRequest.Parser, static (request, _) => IsShort(request))
    {
        protected override async Task AnswerAsync(PutRequest request, Caller? caller, BypassOutput output, int stream)
        {
            AnswerHeader answer;
            try
            {
                var result = EtcdStore.Succeeded(await calls.BeginPut(request, caller).ConfigureAwait(false));
                var status = store.Status;
                answer = new(status.ClusterId, status.MemberId, result.Revision, status.Term);
            }
#pragma warning disable CA1031 // As in the framework, only the call fails, not the server.
            catch (Exception error)
#pragma warning restore CA1031
            {
                Refuse(request, error, output, stream);
                return;
            }

            Handled(StatusCode.OK);
            output.Answer<AnswerHeader, AnswerHeader>(stream, answer, (int)AnswerHeader.Size(answer));
        }
    }
}
