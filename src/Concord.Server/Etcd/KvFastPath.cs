using System.Collections.Frozen;
using Concord.Limits;
using Concord.Protocol.Etcd;
using Concord.Server.Auth;
using Concord.Server.Calls;
using Concord.Server.Http.Grpc;
using Concord.Server.Http.Http2;
using Concord.Server.Settings;
using Concord.Store;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Options;

namespace Concord.Server.Etcd;

/// <summary>
/// Three short cuts for the four methods of <see cref="KvService"/> that are almost all of the load. Calls that are not
/// plain use the handlers of the gRPC framework.
/// <list type="number">
/// <item><see cref="KvBypass"/> answers calls that repeat an earlier one, before the web server sees them.</item>
/// <item>
/// <see cref="Answer"/> is the first middleware. It answers a call at once if the other middlewares would do nothing
/// for it.
/// </item>
/// <item><see cref="Replace"/> replaces the framework's handler for calls that went through the middleware.</item>
/// </list>
/// </summary>
/// <remarks>
/// These calls have no cancellation token. A write is applied whether its client still listens or not, and the store
/// answers every call in limited time.
/// </remarks>
internal sealed class KvFastPath
{
    /// <summary>The generated descriptor has this name too, but reading it would delay the start.</summary>
    internal const string Service = "etcdserverpb.KV";

    /// <summary>
    /// The maximum number of calls that <see cref="Answer"/> handles at the same time. Each can take 16 KiB for its
    /// message and 16 KiB for its answer, and does not count towards the limit of its address. With 1 GiB of memory the
    /// limit is 1,024. Further calls go through the middleware.
    /// </summary>
    internal static readonly int AtOnceMax = MemoryShare.HotCalls(ProcessLimits.MemoryBytes);

    private readonly IStore _store;
    private readonly IOptions<GrpcServiceOptions> _grpc;
    private readonly CallGate _gate;
    private readonly NewMember _newMember;
    private readonly ILogger<KvFastPath> _logger;
    private readonly Func<object, Task> _ended;
    private readonly KvBypass _bypass;
    private FrozenDictionary<string, HotMethod> _calls = FrozenDictionary<string, HotMethod>.Empty;
    private int _atOnce;

    public KvFastPath(
        KvService calls,
        IStore store,
        IOptions<GrpcServiceOptions> grpc,
        CallGate gate,
        NewMember newMember,
        ILogger<KvFastPath> logger
    )
    {
        (_store, _grpc, _gate, _newMember, _logger, _ended) = (store, grpc, gate, newMember, logger, Ended);
        _bypass = new(calls, store, AtOnceMax, grpc.Value.MaxReceiveMessageSize ?? int.MaxValue, logger);
        Methods = new Dictionary<string, ILeanCall>
        {
            [nameof(KvService.Range)] = Bind<RangeRequest, RangeAnswer, RangeAnswerWriter>(
                RangeRequest.Parser,
                (request, http) => calls.RangeAsync(request, http, CancellationToken.None),
                leavesDeadline: true
            ),
            [nameof(KvService.Put)] = Bind<PutRequest, PutResponse, MessageWriter<PutResponse>>(
                PutRequest.Parser,
                (request, http) => calls.PutAsync(request, http, CancellationToken.None)
            ),
            [nameof(KvService.DeleteRange)] = Bind<
                DeleteRangeRequest,
                DeleteRangeResponse,
                MessageWriter<DeleteRangeResponse>
            >(DeleteRangeRequest.Parser, (request, http) =>
                calls.DeleteRangeAsync(request, http, CancellationToken.None)
            ),
            [nameof(KvService.Txn)] = Bind<TxnRequest, TxnResponse, MessageWriter<TxnResponse>>(
                TxnRequest.Parser,
                (request, http) => calls.TxnAsync(request, http, CancellationToken.None),
                countRequest: CallGate.CountRequest
            ),
        }.ToFrozenDictionary();
    }

    /// <summary>The handlers by the names of their methods.</summary>
    public FrozenDictionary<string, ILeanCall> Methods { get; }

    /// <summary>
    /// Enables <see cref="Answer"/>. It is not called if the middleware has to measure or trace each call.
    /// </summary>
    public void Open(GrpcCallCounts counts) =>
        _calls = Methods.ToFrozenDictionary(
            static pair => $"/{Service}/{pair.Key}",
            pair =>
            {
                var count = counts.Of(Service, pair.Key);
                return new HotMethod(pair.Value, count, _bypass.For(pair.Key, count));
            },
            StringComparer.Ordinal
        );

    public RequestDelegate Answer(RequestDelegate next) =>
        http =>
        {
            // With access control, a later middleware identifies the caller.
            var request = http.Request;
            if (
                !_calls.TryGetValue(request.Path.Value ?? "", out var hot)
                || _newMember.IsBehind
                || _store.View.Auth.IsEnabled
                || request.Headers.Origin.Count > 0
            )
            {
                return next(http);
            }

            // Only the web server compares a length with the body.
            if (LeanCall.IsPlain(request, anyDeadline: true) && request.ContentLength is null)
            {
                http.Features.Get<Bypass>()
                    ?.Learn(http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId, hot.Bypass);
            }

            return hot.Call.Takes(request) && TryBegin(http) ? hot.Call.AnswerAsync(http, hot.Count, next) : next(http);
        };

    /// <summary>A convention for the endpoints of the service.</summary>
    public void Replace(EndpointBuilder endpoint)
    {
        if (
            endpoint.RequestDelegate is { } framework
            && endpoint.Metadata.OfType<GrpcMethodMetadata>().FirstOrDefault() is { } metadata
            && Methods.TryGetValue(metadata.Method.Name, out var lean)
        )
        {
            endpoint.RequestDelegate = http =>
                lean.Takes(http.Request) ? lean.AnswerAsync(http, count: null, framework) : framework(http);
        }
    }

    private LeanUnary<TRequest, TAnswer, TWriter> Bind<TRequest, TAnswer, TWriter>(
        MessageParser<TRequest> parser,
        Func<TRequest, HttpContext, ValueTask<TAnswer>> call,
        bool leavesDeadline = false,
        RequestCounter? countRequest = null
    )
        where TRequest : class, IMessage<TRequest>
        where TWriter : IAnswerWriter<TWriter, TAnswer> =>
        new(
            parser.WithDiscardUnknownFields(true),
            call,
            _grpc.Value.MaxReceiveMessageSize ?? int.MaxValue,
            _gate.CountAnswer,
            _logger,
            leavesDeadline,
            countRequest
        );

    private bool TryBegin(HttpContext http)
    {
        if (Interlocked.Increment(ref _atOnce) > AtOnceMax)
        {
            Interlocked.Decrement(ref _atOnce);
            return false;
        }

        // The callback runs when the client has received the answer or has disconnected.
        http.Response.OnCompleted(_ended, this);
        return true;
    }

    private Task Ended(object state)
    {
        Interlocked.Decrement(ref _atOnce);
        return Task.CompletedTask;
    }

    private sealed record HotMethod(ILeanCall Call, GrpcCallCount Count, IBypassMethod Bypass);
}

/// <summary>
/// Answers the calls of <see cref="KvService"/> that bypass the web server (<see cref="Bypass"/>). It takes only calls
/// with short answers, because it writes an answer in one piece, and other calls of the connection wait meanwhile.
/// </summary>
/// <param name="atOnceMax">
/// The maximum number of calls in progress. They do not count towards the memory of their address.
/// </param>
internal sealed class KvBypass(KvService calls, IStore store, int atOnceMax, int receiveBytesMax, ILogger logger)
{
    /// <summary>The settings of a large service are within both limits.</summary>
    private const int KeysMax = 256;

    private const int BytesMax = 64 << 10;

    /// <summary>A compare-and-swap reads its key if it fails, and a lock reads one or two.</summary>
    private const int ReadsPerBranchMax = 2;

    private readonly ILogger _logger = logger;
    private int _atOnce;

    /// <param name="name">The name of a method of <see cref="KvService"/>.</param>
    public IBypassMethod For(string name, GrpcCallCount count) =>
        name switch
        {
            nameof(KvService.Range) => new Method<RangeRequest, RangeAnswer, RangeAnswerWriter>(
                this,
                count,
                RangeRequest.Parser,
                IsShort,
                request => calls.RangeAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.Put) => new Method<PutRequest, PutResponse, MessageWriter<PutResponse>>(
                this,
                count,
                PutRequest.Parser,
                static request => !request.PrevKv,
                request => calls.PutAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.DeleteRange) => new Method<
                DeleteRangeRequest,
                DeleteRangeResponse,
                MessageWriter<DeleteRangeResponse>
            >(
                this,
                count,
                DeleteRangeRequest.Parser,
                static request => !request.PrevKv,
                request => calls.DeleteRangeAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.Txn) => new Method<TxnRequest, TxnResponse, MessageWriter<TxnResponse>>(
                this,
                count,
                TxnRequest.Parser,
                IsShort,
                request => calls.TxnAsync(request, null, CancellationToken.None)
            ),
            _ => throw new ArgumentException($"{name} is not a frequent method.", nameof(name)),
        };

    private bool IsShort(RangeRequest request) =>
        request.Revision <= 0
        && store.View.HasAtMost(new(request.Key.Memory, request.RangeEnd.Memory), KeysMax, BytesMax);

    private bool IsShort(TxnRequest request) =>
        request.Compare.All(static compare => compare.RangeEnd.IsEmpty)
        && IsShort(request.Success)
        && IsShort(request.Failure);

    private bool IsShort(RepeatedField<RequestOp> branch)
    {
        var reads = 0;
        for (var i = 0; i < branch.Count; i++)
        {
            var isShort = branch[i] switch
            {
                { RequestPut.PrevKv: false } or { RequestDeleteRange: { PrevKv: false, RangeEnd.IsEmpty: true } } =>
                    true,
                { RequestRange: { RangeEnd.IsEmpty: true } range } => ++reads <= ReadsPerBranchMax && IsShort(range),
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
    /// The headers of a call matter only with access control or without a leader. If access control begins after this
    /// check, the call is refused as one without a user.
    /// </summary>
    private bool MayTake(int messageBytes) =>
        messageBytes <= receiveBytesMax && !store.View.Auth.IsEnabled && store.LeaderId != 0;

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

    private sealed class Method<TRequest, TAnswer, TWriter>(
        KvBypass owner,
        GrpcCallCount count,
        MessageParser<TRequest> parser,
        Func<TRequest, bool> isShort,
        Func<TRequest, ValueTask<TAnswer>> call
    ) : IBypassMethod
        where TRequest : class, IMessage<TRequest>
        where TWriter : IAnswerWriter<TWriter, TAnswer>
    {
        private readonly MessageParser<TRequest> _parser = parser.WithDiscardUnknownFields(true);

        public bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream)
        {
            if (
                !owner.MayTake(message.Length)
                || Parse(message) is not { } request
                || !isShort(request)
                || !owner.TryOpen(output, stream)
            )
            {
                return false;
            }

            _ = AnswerAsync(request, output, stream);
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

        private async Task AnswerAsync(TRequest request, BypassOutput output, int stream)
        {
            count.Started();
            var (answer, size, status) = (default(TAnswer), 0, Status.DefaultSuccess);
            try
            {
                answer = await call(request).ConfigureAwait(false);
                size = checked((int)TWriter.Size(answer));
            }
            catch (RpcException error)
            {
                status = error.Status;
            }
#pragma warning disable CA1031 // As in the framework, only the call fails, not the server.
            catch (Exception error)
#pragma warning restore CA1031
            {
                LeanCall.Failed(owner._logger, error, $"/{KvFastPath.Service}");
                status = LeanCall.Bug;
            }

            owner.Ended();
            count.Handled(status.StatusCode);
            if (status.StatusCode == StatusCode.OK)
            {
                output.Answer<TAnswer, TWriter>(stream, answer!, size);
            }
            else
            {
                output.Refuse(stream, status);
            }
        }
    }
}
