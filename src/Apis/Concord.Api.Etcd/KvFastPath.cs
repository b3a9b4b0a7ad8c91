using System.Collections.Frozen;
using Concord.AccessControl;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Options;

namespace Concord.Api.Etcd;

/// <summary>
/// Three short cuts for the four methods of <see cref="KvService"/> that are almost all of the load. Calls that are not
/// plain use the handlers of the gRPC framework.
/// <list type="number">
/// <item><see cref="EtcdBypass"/> answers calls that repeat an earlier one, before the web server sees them. It also
/// grants and revokes leases, because each lock needs that.</item>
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
public sealed class KvFastPath
{
    /// <summary>The generated descriptor has this name too, but reading it would delay the start.</summary>
    internal const string Service = "etcdserverpb.KV";

    internal const string Leases = "etcdserverpb.Lease";

    /// <summary>
    /// The maximum number of calls that <see cref="Answer"/> handles at the same time. Each can take 16 KiB for its
    /// message and 16 KiB for its answer, and does not count towards the limit of its address. With 1 GiB of memory the
    /// limit is 1,024. Further calls go through the middleware.
    /// </summary>
    internal static readonly int AtOnceMax = ResourceLimits.HotCalls(ProcessLimits.MemoryBytes);

    private readonly IStore _store;
    private readonly IOptions<GrpcServiceOptions> _grpc;
    private readonly KvResponseMemory _responses;
    private readonly NewMember _newMember;
    private readonly CallerAuthenticator _callers;
    private readonly ILogger<KvFastPath> _logger;
    private readonly Func<object, Task> _ended;
    private readonly EtcdBypass _bypass;
    private FrozenDictionary<string, HotMethod> _calls = FrozenDictionary<string, HotMethod>.Empty;
    private int _atOnce;

    public KvFastPath(
        KvService calls,
        LeaseService leases,
        IStore store,
        IOptions<GrpcServiceOptions> grpc,
        KvResponseMemory responses,
        NewMember newMember,
        CallerAuthenticator callers,
        ILogger<KvFastPath> logger
    )
    {
        (_store, _grpc, _responses, _newMember, _logger, _ended) = (store, grpc, responses, newMember, logger, Ended);
        _callers = callers;
        _bypass = new(
            calls,
            leases,
            store,
            callers,
            AtOnceMax,
            grpc.Value.MaxReceiveMessageSize ?? int.MaxValue,
            logger
        );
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
                countRequest: GrpcCharges.ChargeMessage
            ),
        }.ToFrozenDictionary();
    }

    /// <summary>The handlers by the names of their methods.</summary>
    public FrozenDictionary<string, ILeanCall> Methods { get; }

    /// <summary>
    /// Enables <see cref="Answer"/>. It is not called if the middleware has to measure or trace each call.
    /// </summary>
    public void Open(GrpcCallCounts counts)
    {
        Dictionary<string, HotMethod> calls = [];
        foreach (var (name, call) in Methods)
        {
            Add(Service, name, call);
        }

        Add(Leases, nameof(LeaseService.LeaseGrant), call: null);
        Add(Leases, nameof(LeaseService.LeaseRevoke), call: null);
        _calls = calls.ToFrozenDictionary(StringComparer.Ordinal);

        void Add(string service, string name, ILeanCall? call)
        {
            var path = $"/{service}/{name}";
            var count = counts.Of(path);
            calls.Add(path, new(call, count, _bypass.For(name, count)));
        }
    }

    public RequestDelegate Answer(RequestDelegate next) =>
        http =>
        {
            var request = http.Request;
            if (
                !_calls.TryGetValue(request.Path.Value ?? "", out var hot)
                || !HttpMethods.IsPost(request.Method)
                || _newMember.IsBehind
                || request.Headers.Origin.Count > 0
            )
            {
                return next(http);
            }

            // Only the web server compares a length with the body.
            if (
                LeanCall.IsPlain(request, anyDeadline: true)
                && request.ContentLength is null
                && http.Features.Get<Bypass>() is { } bypass
                && http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId is var stream
                && bypass.Notice(stream, request.Headers.UserAgent)
            )
            {
                bypass.Learn(stream, hot.Bypass(_callers.CredentialsOf(http)));
            }

            // With access control, a later middleware identifies the caller.
            return !_store.View.Auth.IsEnabled && hot.Call?.Takes(request) == true && TryBegin(http)
                ? hot.Call.AnswerAsync(http, hot.Count, next)
                : next(http);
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
            _responses.CountAnswer,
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

    /// <param name="Call">Null if the method has only the bypass and the framework's handler.</param>
    private sealed record HotMethod(ILeanCall? Call, GrpcCallCount Count, Func<Credentials?, IBypassMethod> Bypass);
}
