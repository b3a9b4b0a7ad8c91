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

    private static RequestMemory ShareOf(HttpContext http, MemoryBudget room) =>
        new(room, ForwardedClient.AddressOf(http), ForwardedClient.IsWithin(http));

    /// <summary>The size of the headers in memory: two bytes for each character.</summary>
    public static long HeaderBytes(IHeaderDictionary headers)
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
