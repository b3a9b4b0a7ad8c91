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
public sealed class CallGate(CallMemory memory, ILogger<CallGate> logger)
{
    public const string Message = "The open calls use too much memory, so this server accepts no more calls.";

    /// <summary>Room for more than a hundred health checks at once, or for about 25 answers with metrics.</summary>
    private const long OperatorBytes = 8 << 20;

    /// <summary>Room for some hundred refusals that wait for their clients.</summary>
    private const long RefusalBytes = 16 << 20;

    /// <summary>
    /// HTTP/1 reads no further request while a call is open. Its connection may then have 64 KiB of requests and
    /// a part of an answer. The limit of connections provides for only 64 KiB, so the call counts for as much again.
    /// </summary>
    private const long Http1Bytes = (64 << 10) - CallMemory.BytesPerCall;

    /// <summary>The memory of a parameter of the query or of a cookie, once it is parsed.</summary>
    private const long ParameterBytes = 128;

    /// <summary>The routes with <see cref="OperatorPort.Served"/>, for use before routing.</summary>
    private static readonly PathString[] OperatorPaths = ["/health", "/livez", "/readyz", "/metrics"];

    private readonly ConnectionsLog _log = new(logger);

    /// <summary>
    /// Refusals are short, but a client may have any number of calls refused and read none of the answers.
    /// </summary>
    private readonly CallMemory _ofRefusals = new(RefusalBytes);

    /// <summary>
    /// Health and metrics have limits of their own, because they are needed when other calls take too much. They still
    /// need a limit, because anybody may ask for them and not read the answer.
    /// </summary>
    private readonly OperatorRooms _onClientPort = new();

    /// <summary>Clients must not use up the room of the addresses for monitoring.</summary>
    private readonly OperatorRooms _onOperatorPort = new();

    /// <summary>
    /// The streams of HTTP/2 have a limit of their own, which is enough for twice as many as there may be calls. So a
    /// client has its calls refused long before it loses its connection.
    /// </summary>
    public CallMemory OfStreams { get; } = new(memory.Most);

    /// <summary>Long batches only save time. They have their own limit, so no call is refused for them.</summary>
    public CallMemory OfBatches { get; } = new(memory.Most / 4);

    /// <summary>Thousands of long or compressed requests in the thread pool would delay all other calls.</summary>
    public FairPlaces OfParsing { get; } = new(Environment.ProcessorCount);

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
            var room = OperatorPaths.Any(one => path.StartsWithSegments(one)) ? OperatorRoomOf(http) : memory;
            var share = ShareOf(http, room);
            if (!share.TryBegin(Http1Bytes))
            {
                _log.CallRefused(share.Address, room.Taken, room.Most);
                return RefuseAsync(http, () => RefuseAsync(http, isGrpc: false));
            }

            if (room != memory && room.Taken > room.Most / 4)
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
                http.GetEndpoint()?.Metadata.GetMetadata<OperatorPort>() is null ? memory : OperatorRoomOf(http)
            );

    private CallMemory OperatorRoomOf(HttpContext http)
    {
        var rooms = http.Features.Get<OperatorPort>() is null ? _onClientPort : _onOperatorPort;
        return http.Request.Path.StartsWithSegments("/metrics") ? rooms.OfMetrics : rooms.OfHealth;
    }

    private async Task CountAsync(HttpContext http, RequestDelegate next, CallMemory room)
    {
        var isGrpc = GrpcRefusal.IsGrpc(http.Request);
        var share = ShareOf(http, room);
        var address = share.Address;
        if (!share.TryBegin(HeaderBytes(http.Request.Headers) + ParsedBytes(http.Request)))
        {
            _log.CallRefused(address, room.Taken, room.Most);
            await RefuseAsync(http, () => RefuseAsync(http, isGrpc)).ConfigureAwait(false);
            return;
        }

        // The share is disposed when the service has ended and the client has read a long answer. Over HTTP/2, a short
        // answer can still wait for its client after that. It then counts with its stream.
        http.Response.RegisterForDispose(share);
        await using var body = share.Count(http, isGrpc, OfParsing);
        http.Features.Set(share);
        var answer = CountedAnswer.Begin(http, share, () => _log.AnswerRefused(address, room.Taken, room.Most));
        await next(http).ConfigureAwait(false);
        await answer.EndAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Counts the memory of an answer until the result is disposed. If the call is counted already, its answer is too,
    /// and both stay counted until the client has read it.
    /// </summary>
    public IAsyncDisposable CountAnswer(HttpContext http)
    {
        var known = http.Features.Get<CallReservation>();
        var share = known ?? ShareOf(http, memory);
        return new AnswerAlone(
            CountedAnswer.Begin(http, share, () => _log.AnswerRefused(share.Address, memory.Taken, memory.Most)),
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
                    _log.AnswerRefused(share.Address, memory.Taken, memory.Most);
                    http.Abort();
                }
            })
        );
    }

    /// <summary>
    /// Returns a function that counts what waits for the client of one connection. It returns false if there is no
    /// room.
    /// </summary>
    public Func<long, bool> CountWaiting(string address) => Counter(memory, address, _log.AnswerRefused);

    /// <summary>The same for the streams of one connection.</summary>
    public Func<long, bool> CountStreams(string address) => Counter(OfStreams, address, _log.StreamsRefused);

    /// <summary>The same for the long batches of one connection. A refusal is no fault, so it is not logged.</summary>
    public Func<long, bool> CountBatches(string address) => new SharedReservation(OfBatches, address).TryResize;

    private static Func<long, bool> Counter(CallMemory room, string address, Action<string, long, long> refused)
    {
        var kept = new SharedReservation(room, address);
        return bytes =>
        {
            if (kept.TryResize(bytes))
            {
                return true;
            }

            refused(address, room.Taken, room.Most);
            return false;
        };
    }

    private CallReservation EnsureShare(HttpContext http)
    {
        if (http.Features.Get<CallReservation>() is not { } share)
        {
            share = ShareOf(http, memory);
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
        var share = new CallReservation(_ofRefusals, ForwardedClient.AddressOf(http));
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
        if (http.Features.Get<CallReservation>()?.TryHoldParsed(bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    /// <summary>Counts what a call keeps besides its messages, until it ends.</summary>
    /// <exception cref="global::Grpc.Core.RpcException">There is no room for it.</exception>
    public static void CountKept(HttpContext http, long bytes)
    {
        if (bytes > LeanCall.SmallBytes && http.Features.Get<CallReservation>()?.TryHoldList(bytes) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    private static bool IsHttp1(HttpContext http) => !HttpProtocol.IsHttp2(http.Request.Protocol);

    private static CallReservation ShareOf(HttpContext http, CallMemory room) =>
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

    /// <summary>Unread metrics can fill a room, and a supervisor ends the process if its probes fail.</summary>
    private sealed class OperatorRooms
    {
        public CallMemory OfMetrics { get; } = new(OperatorBytes);

        public CallMemory OfHealth { get; } = new(OperatorBytes);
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
    private sealed class AnswerAlone(CountedAnswer answer, CallReservation? share) : IAsyncDisposable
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
