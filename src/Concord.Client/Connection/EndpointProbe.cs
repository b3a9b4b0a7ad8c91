using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Connection;

/// <summary>
/// Checks whether a server answers at all, with a call that every server answers at once. A frozen process or a lost
/// machine looks like a slow server, so calls to it would wait for their whole deadline.
/// </summary>
/// <remarks>
/// The call is gRPC's health check. Any answer is good, also "unimplemented" or "not serving", because a server without
/// a leader is running too. Callers that check at the same time share one call.
/// </remarks>
internal sealed class EndpointProbe(
    EndpointRing ring,
    Func<int, CallInvoker> endpoints,
    ConcordClientOptions options,
    ILogger log
)
{
    /// <summary>
    /// A call waits this long for its answer before the server is checked. Nearly all answers come sooner.
    /// </summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time of silence after which a server with open streams is checked. Streams may have no messages for a long
    /// time. HTTP/2's own pings need three times as long to notice a failure. A registered instance sends heartbeats
    /// more often than this, so it causes no extra calls.
    /// </summary>
    public static readonly TimeSpan Attention = TimeSpan.FromSeconds(5);

    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(static bytes => bytes, static bytes => bytes);
    private static readonly Method<byte[], byte[]> Check = new(
        MethodType.Unary,
        "grpc.health.v1.Health",
        "Check",
        Bytes,
        Bytes
    );

    private readonly Lock _gate = new();
    private readonly Task<ConcordUnavailableException?>?[] _asking = new Task<ConcordUnavailableException?>?[
        ring.Count
    ];
    private readonly int[] _listeners = new int[ring.Count];
    private readonly ITimer?[] _looks = new ITimer?[ring.Count];

    /// <summary>
    /// Checks the endpoint. Null: the server answers. Otherwise this is the reason, and the endpoint is avoided for
    /// some time.
    /// </summary>
    public Task<ConcordUnavailableException?> TakeAsync(int at)
    {
        lock (_gate)
        {
            return _asking[at] is { IsCompleted: false } asking ? asking : _asking[at] = AskAsync(at);
        }
    }

    /// <summary>
    /// Checks the server from time to time while a stream is open there, until the result is disposed.
    /// </summary>
    public IDisposable Attend(int at)
    {
        lock (_gate)
        {
            if (_listeners[at]++ == 0)
            {
                _looks[at] = options.TimeProvider.CreateTimer(_ => Look(at), null, Attention, Timeout.InfiniteTimeSpan);
            }
        }

        return new Listener(this, at);
    }

    private void Look(int at)
    {
        var left = Attention - ring.SilentFor(at);
        if (left <= TimeSpan.Zero)
        {
            _ = TakeAsync(at);
        }

        lock (_gate)
        {
            _looks[at]?.Change(left > TimeSpan.Zero ? left : Attention, Timeout.InfiniteTimeSpan);
        }
    }

    private void Leave(int at)
    {
        lock (_gate)
        {
            if (--_listeners[at] > 0)
            {
                return;
            }

            _looks[at]?.Dispose();
            _looks[at] = null;
        }
    }

    private async Task<ConcordUnavailableException?> AskAsync(int at)
    {
        await Task.Yield();
        var endpoint = ring[at];
        using var timeLimit = new CancellationTokenSource(options.ConnectTimeout, options.TimeProvider);
        ConcordUnavailableException gone;
        try
        {
            var deadline = options.Deadlines.GetUtcNow().UtcDateTime + options.CallTimeout;
            using var call = endpoints(at)
                .AsyncUnaryCall(
                    Check,
                    null,
                    new CallOptions(deadline: deadline, cancellationToken: timeLimit.Token),
                    []
                );
            await call.ResponseAsync.ConfigureAwait(false);
            ring.Heard(at);
            return null;
        }
        catch (RpcException error) when (CallErrors.From(error, endpoint, timeLimit.Token) is var reason)
        {
            if (reason is ConcordServerException)
            {
                ring.Heard(at);
                return null;
            }

            gone = reason is ConcordUnavailableException { TimedOut: false } unreachable
                ? unreachable
                : Silent(endpoint, error);
        }
        catch (ObjectDisposedException error)
        {
            return new ConcordUnavailableException("The client is disposed.", error) { NothingSent = true };
        }

        ClientLog.EndpointFailed(log, CallErrors.Name(endpoint), gone.Message);
        ring.FellSilent(at);
        return gone;
    }

    private static ConcordUnavailableException Silent(Uri endpoint, Exception error) =>
        new($"{CallErrors.Name(endpoint)} does not answer", error);

    private sealed class Listener(EndpointProbe pulse, int at) : IDisposable
    {
        private int _hasLeft;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
            {
                pulse.Leave(at);
            }
        }
    }
}
