using Concord.Admission;
using Concord.Http.Errors;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Http.InProcess;
using Concord.Protocol.V1;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Calls;

/// <summary>Refuses new calls when the open ones take too much memory.</summary>
public sealed class CallGate(AdmissionControl admission, ILogger<CallGate> logger)
{
    public const string Message = MemoryBudget.ExhaustedMessage;

    /// <summary>
    /// HTTP/1 reads no further request while a call is open. Its connection may then have 64 KiB of requests and
    /// a part of an answer. The limit of connections provides for only 64 KiB, so the call counts for as much again.
    /// </summary>
    private const long Http1Bytes = (64 << 10) - MemoryBudget.BytesPerCall;

    /// <summary>The memory of a parameter of the query or of a cookie, once it is parsed.</summary>
    private const long ParameterBytes = 128;

    /// <summary>The routes with <see cref="OperatorPort.Served"/>, for use before routing.</summary>
    private static readonly PathString[] OperatorPaths = ["/health", "/livez", "/readyz", "/metrics"];

    private readonly ConnectionsLog _log = new(logger);
    private readonly MemoryBudget _requests = admission.Budget(MemoryPool.Requests);

    public MemoryBudget OfStreams { get; } = admission.Budget(MemoryPool.Streams);

    public MemoryBudget OfBatches { get; } = admission.Budget(MemoryPool.Batches);

    public FairScheduler OfParsing { get; } = admission.Scheduler(WorkClass.Parsing);

    /// <summary>The first middleware. It tells <see cref="HeldStreams"/> what the stream of a call keeps.</summary>
    public static RequestDelegate WeighStream(RequestDelegate next) =>
        http => http.Features.Get<Bypass>() is { } bypass ? WeighAsync(http, next, bypass.Streams) : next(http);

    private static async Task WeighAsync(HttpContext http, RequestDelegate next, HeldStreams streams)
    {
        // The target is also kept as path and query.
        var stream = http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId;
        var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        streams.Weigh(stream, HeaderBytes(http.Request.Headers) + (2L * sizeof(char) * target.Length));
        try
        {
            await next(http).ConfigureAwait(false);
        }
        finally
        {
            // The stream keeps its features while the end of the answer waits, but these counted only with the call.
            Drop<IFormFeature>(http);
            Drop<IQueryFeature>(http);
            Drop<IRequestCookiesFeature>(http);
        }

        var headerBytes = HeaderBytes(http.Response.Headers);
        streams.WeighAnswerHeaders(stream, headerBytes);
        switch (http.Response.BodyWriter)
        {
            // An error of gRPC has only headers. They wait like a body if the client does not read.
            case CountedAnswer { WrittenBytes: 0 }:
                streams.WeighAnswer(stream, headerBytes, headerBytes);
                break;
            case CountedAnswer answer:
                streams.WeighAnswer(stream, answer.WrittenBytes, answer.LastPartBytes);
                break;
            case { CanGetUnflushedBytes: true, UnflushedBytes: var bytes }:
                streams.WeighAnswer(stream, bytes, bytes);
                break;
        }
    }

    private static void Drop<TFeature>(HttpContext http)
        where TFeature : class
    {
        if (http.Features.Get<TFeature>() is not null)
        {
            http.Features.Set<TFeature>(null);
        }
    }

    /// <summary>
    /// Counts the buffers of an HTTP/1 connection while it has a call. It comes before all middlewares that answer.
    /// </summary>
    public RequestDelegate WeighHttp1(RequestDelegate next) =>
        http =>
        {
            if (!IsHttp1(http))
            {
                return next(http);
            }

            var path = http.Request.Path;
            var room = OperatorPaths.Any(one => path.StartsWithSegments(one)) ? OperatorRoomOf(http) : _requests;
            var share = ShareOf(http, room);
            if (!share.TryBegin(Http1Bytes))
            {
                _log.CallRefused(share.Address, room.Used, room.Limit);
                return RefuseAsync(http, () => RefuseAsync(http, isGrpc: false));
            }

            if (room != _requests && room.Used > room.Limit / 4)
            {
                // A short answer waits only behind many unread ones. So clients that send no further probes on their
                // connections leave the rest of the room free.
                http.Response.Headers.Connection = "close";
            }

            http.Response.RegisterForDispose(share);
            return next(http);
        };

    /// <summary>The middleware. It runs after routing.</summary>
    public RequestDelegate Guard(RequestDelegate next) =>
        http =>
            CountAsync(
                http,
                next,
                http.GetEndpoint()?.Metadata.GetMetadata<OperatorPort>() is null ? _requests : OperatorRoomOf(http)
            );

    private MemoryBudget OperatorRoomOf(HttpContext http)
    {
        var (metrics, health) = http.Features.Get<OperatorPort>() is null
            ? (MemoryPool.Metrics, MemoryPool.Health)
            : (MemoryPool.OperatorMetrics, MemoryPool.OperatorHealth);
        return admission.Budget(http.Request.Path.StartsWithSegments("/metrics") ? metrics : health);
    }

    private async Task CountAsync(HttpContext http, RequestDelegate next, MemoryBudget room)
    {
        var isGrpc = GrpcRefusal.IsGrpc(http.Request);
        var share = ShareOf(http, room);
        var address = share.Address;
        if (!share.TryBegin(HeaderBytes(http.Request.Headers) + ParsedBytes(http.Request)))
        {
            _log.CallRefused(address, room.Used, room.Limit);
            await RefuseAsync(http, () => RefuseAsync(http, isGrpc)).ConfigureAwait(false);
            return;
        }

        // The share is disposed when the service has ended and the client has read a long answer. Over HTTP/2, a short
        // answer can still wait for its client after that. It then counts with its stream.
        http.Response.RegisterForDispose(share);
        await using var body = share.Count(http, isGrpc, OfParsing);
        http.Features.Set(share);
        var answer = CountedAnswer.Begin(http, share, () => _log.AnswerRefused(address, room.Used, room.Limit));
        await next(http).ConfigureAwait(false);
        await answer.EndAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Counts the memory of an answer until the result is disposed. If the call is counted already, its answer is too,
    /// and both stay counted until the client has read it.
    /// </summary>
    public IAsyncDisposable CountAnswer(HttpContext http)
    {
        var known = http.Features.Get<RequestMemory>();
        var share = known ?? ShareOf(http, _requests);
        return new AnswerAlone(
            CountedAnswer.Begin(http, share, () => _log.AnswerRefused(share.Address, _requests.Used, _requests.Limit)),
            known is null ? share : null
        );
    }

    /// <summary>
    /// Counts an answer before it is made, also for a call that did not pass this gate. False if there is no room for
    /// it.
    /// </summary>
    public bool TryHoldAnswer(HttpContext http, long bytes) => EnsureShare(http).TryHoldAnswer(bytes);

    /// <summary>
    /// Counts the list from which an answer is written, in the same way. It counts until the call ends.
    /// </summary>
    public bool TryHoldList(HttpContext http, long bytes) => EnsureShare(http).TryHoldList(bytes);

    /// <summary>
    /// Counts a list that takes more memory the longer its client needs. The call is ended when there is no room.
    /// </summary>
    /// <param name="growth">Returns the bytes that it has grown by. It is called now and then, on any thread.</param>
    public void FollowList(HttpContext http, long bytes, Func<long> growth)
    {
        var share = EnsureShare(http);
        var counted = 0L;
        http.Response.RegisterForDispose(
            new GrowingList(() =>
            {
                var grown = growth();
                if (grown == counted)
                {
                    return;
                }

                // There must be room for three times as much. Otherwise a client that has stopped reading would have
                // all other calls of its address refused.
                counted = grown;
                if (!share.TryHoldList(bytes + (3 * grown)) || !share.TryHoldList(bytes + grown))
                {
                    _log.AnswerRefused(share.Address, _requests.Used, _requests.Limit);
                    http.Abort();
                }
            })
        );
    }

    /// <summary>
    /// Returns a function that counts what waits for the client of one connection. It returns false if there is no
    /// room.
    /// </summary>
    public Func<long, bool> CountWaiting(string address) => Counter(_requests, address, _log.AnswerRefused);

    /// <summary>The same for the streams of one connection.</summary>
    public Func<long, bool> CountStreams(string address) => Counter(OfStreams, address, _log.StreamsRefused);

    /// <summary>The same for the long batches of one connection. A refusal is no fault, so it is not logged.</summary>
    public Func<long, bool> CountBatches(string address) => Counter(OfBatches, address, null);

    private static Func<long, bool> Counter(MemoryBudget room, string address, Action<string, long, long>? refused)
    {
        var kept = room.Open(address);
        return bytes =>
        {
            if (kept.TryResize(bytes))
            {
                return true;
            }

            refused?.Invoke(address, room.Used, room.Limit);
            return false;
        };
    }

    private RequestMemory EnsureShare(HttpContext http)
    {
        if (http.Features.Get<RequestMemory>() is not { } share)
        {
            share = ShareOf(http, _requests);
            http.Features.Set(share);
            http.Response.RegisterForDispose(share);
        }

        return share;
    }

    /// <summary>
    /// Refuses a call that does not pass this gate. If too many refusals already wait for this client, the call ends
    /// without an answer.
    /// </summary>
    public Task RefuseAsync(HttpContext http, Func<Task> answer)
    {
        var share = new RequestMemory(admission.Budget(MemoryPool.Refusals), ForwardedClient.AddressOf(http));
        if (!share.TryBegin(IsHttp1(http) ? Http1Bytes : 0))
        {
            http.Abort();
            return Task.CompletedTask;
        }

        http.Response.RegisterForDispose(share);
        return answer();
    }

    /// <inheritdoc cref="RequestCounter"/>
    public static void CountRequest(HttpContext http, int bytes)
    {
        if (http.Features.Get<RequestMemory>()?.TryHoldParsed(bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    /// <summary>Counts what a call keeps besides its messages, until it ends.</summary>
    /// <exception cref="global::Grpc.Core.RpcException">There is no room for it.</exception>
    public static void CountKept(HttpContext http, long bytes)
    {
        if (bytes > LeanCall.SmallBytes && http.Features.Get<RequestMemory>()?.TryHoldList(bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    private static bool IsHttp1(HttpContext http) => !HttpProtocol.IsHttp2(http.Request.Protocol);

    private static RequestMemory ShareOf(HttpContext http, MemoryBudget room) =>
        new(room, ForwardedClient.AddressOf(http), ForwardedClient.IsWithin(http));

    /// <summary>The memory of the query and the cookies after the call has read them.</summary>
    private static long ParsedBytes(HttpRequest request)
    {
        var query = request.QueryString.Value.AsSpan();
        var bytes = ((long)sizeof(char) * query.Length) + (ParameterBytes * query.Count('&'));
        foreach (var cookies in request.Headers.Cookie)
        {
            bytes += ParameterBytes * (1 + cookies.AsSpan().CountAny(';', ','));
        }

        return bytes;
    }

    /// <summary>The size of the headers in memory: two bytes for each character.</summary>
    private static long HeaderBytes(IHeaderDictionary headers)
    {
        var characters = 0L;
        foreach (var (name, values) in headers)
        {
            characters += name.Length;
            foreach (var value in values)
            {
                characters += value?.Length ?? 0;
            }
        }

        return sizeof(char) * characters;
    }

    public static Task RefuseAsync(HttpContext http, bool isGrpc)
    {
        const string Code = "too_many_requests",
            Remedy = "Try again after a pause, or ask another member.";
        return isGrpc
            ? GrpcRefusal.WriteAsync(
                http,
                EtcdErrors.TooManyRequests(),
                new ErrorDetail
                {
                    Code = Code,
                    Message = Message,
                    Remedy = Remedy,
                }
            )
            : Problems.Of(StatusCodes.Status429TooManyRequests, Code, Message, "", Remedy).ExecuteAsync(http);
    }

    /// <summary>No check runs after the disposal, because Kestrel then uses the context for another call.</summary>
    private sealed class GrowingList : IDisposable
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

        private readonly Lock _lock = new();
        private readonly Timer _timer;
        private Action? _check;

        public GrowingList(Action check)
        {
            _check = check;
            _timer = new(_ => Check(), null, Interval, Interval);
        }

        public void Dispose()
        {
            _timer.Dispose();
            lock (_lock)
            {
                _check = null;
            }
        }

        private void Check()
        {
            // A check that takes long must not make the threads of later ones wait.
            if (!_lock.TryEnter())
            {
                return;
            }

            try
            {
                _check?.Invoke();
            }
            finally
            {
                _lock.Exit();
            }
        }
    }

    /// <param name="share">Null if somebody else disposes of it.</param>
    private sealed class AnswerAlone(CountedAnswer answer, RequestMemory? share) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            try
            {
                await answer.EndAsync().ConfigureAwait(false);
            }
            finally
            {
                share?.Dispose();
            }
        }
    }
}
