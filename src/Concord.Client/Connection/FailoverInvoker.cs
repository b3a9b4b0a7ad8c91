using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Connection;

/// <summary>
/// Makes calls, and throws only <see cref="ConcordException"/>s and cancellations. A unary call that fails is repeated
/// at the other endpoints, as far as <see cref="RetryRules"/> allow. Otherwise its outcome is unknown, and the caller
/// decides whether to repeat it. Streams are opened at the current endpoint. If they end, their reader has to open them
/// again.
/// </summary>
/// <param name="endpoints">The channels, without a user.</param>
/// <param name="tokens">The token of the user who makes the calls; null: no user.</param>
/// <param name="pulse">Null if there is only one endpoint, because then a call can only wait.</param>
internal sealed class FailoverInvoker(
    EndpointRing ring,
    Func<int, CallInvoker> endpoints,
    TokenSource? tokens,
    EndpointProbe? pulse,
    ConcordClientOptions options,
    ILogger log
) : CallInvoker
{
    /// <summary>
    /// A header of etcd. It asks a member to end the stream if the member loses its leader. Without it, the stream
    /// would be silent although its connection works.
    /// </summary>
    public static readonly Metadata RequireLeader = new() { { Protocol.Etcd.EtcdHeaders.RequireLeader, "true" } };

    /// <summary>
    /// If a registration moves to another server, its instance is critical for a moment. So this stream leaves a server
    /// only if the server does not answer on the stream itself.
    /// </summary>
    private const string Registering = "/concord.v1.Registry/Register";

    private readonly CallInvoker[] _endpoints =
    [
        .. Enumerable.Range(0, ring.Count).Select(at => tokens?.Authorize(endpoints(at)) ?? endpoints(at)),
    ];

    private volatile bool _isDisposed;

    /// <summary>The client is disposed. Streams that have outlived it must not try again.</summary>
    public bool IsDisposed
    {
        get => _isDisposed;
        set => _isDisposed = value;
    }

    public EndpointRing Ring => ring;

    public TokenSource? Tokens => tokens;

    /// <summary>The servers may take the name in the certificate as the user.</summary>
    public bool HasCertificate => options.Tls.CertificateFile is not null;

    public EndpointProbe? Pulse => pulse;

    public ConcordClientOptions Options => options;

    /// <summary>
    /// Calls one endpoint as the user. The exceptions are those of the gRPC library; see <see cref="Translate"/>.
    /// </summary>
    public CallInvoker At(int index) => _endpoints[index];

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions call,
        TRequest request
    )
    {
        if (call.Deadline is null)
        {
            call = call.WithDeadline(options.Deadlines.GetUtcNow().UtcDateTime + options.CallTimeout);
        }

        return new FailoverCall<TRequest, TResponse>(this, method, host, call, request).Start();
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions call,
        TRequest request
    ) => throw new NotSupportedException("Blocking calls are not supported: use the asynchronous call.");

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions call,
        TRequest request
    )
    {
        var visit = new StreamAttempt(this, ring.CurrentIndex, caller: call.CancellationToken);
        var inner = _endpoints[visit.At]
            .AsyncServerStreamingCall(method, host, call.WithCancellationToken(visit.Over), request);
        return new AsyncServerStreamingCall<TResponse>(
            new Reader<TResponse>(this, inner.ResponseStream, visit, call.CancellationToken),
            inner.ResponseHeadersAsync,
            inner.GetStatus,
            inner.GetTrailers,
            End
        );

        void End()
        {
            inner.Dispose();
            visit.Dispose();
        }
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions call
    )
    {
        var visit = new StreamAttempt(
            this,
            ring.CurrentIndex,
            leavesWithOthers: method.FullName != Registering,
            call.CancellationToken
        );
        var inner = _endpoints[visit.At].AsyncDuplexStreamingCall(method, host, call.WithCancellationToken(visit.Over));
        return new AsyncDuplexStreamingCall<TRequest, TResponse>(
            inner.RequestStream,
            new Reader<TResponse>(this, inner.ResponseStream, visit, call.CancellationToken),
            inner.ResponseHeadersAsync,
            inner.GetStatus,
            inner.GetTrailers,
            End
        );

        void End()
        {
            inner.Dispose();
            visit.Dispose();
        }
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions call
    ) => throw new NotSupportedException("No service of Concord takes a client stream.");

    /// <summary>
    /// The exception to throw for an error from the endpoint at this index. If the endpoint caused the error, it is
    /// avoided for some time.
    /// </summary>
    public Exception Translate(RpcException error, int at, CancellationToken caller, DateTime? deadline = null)
    {
        // The sign-in failed, at whichever endpoint, so this endpoint has not got the request.
        if (error.Status.DebugException is ConcordException signingIn)
        {
            return signingIn;
        }

        var translated = CallErrors.From(error, ring[at], caller, deadline, ring.IsKnown(at));
        if (RetryRules.BlamesEndpoint(translated))
        {
            ClientLog.EndpointFailed(log, CallErrors.Name(ring[at]), translated.Message);
            ring.MoveOnFrom(at);
        }
        else if (translated is ConcordServerException)
        {
            ring.Answered(at);
        }

        return translated;
    }

    private sealed class Reader<T>(
        FailoverInvoker owner,
        IAsyncStreamReader<T> inner,
        StreamAttempt visit,
        CancellationToken caller
    ) : IAsyncStreamReader<T>
    {
        private bool _wasHeard;

        public T Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                var next = inner.MoveNext(cancellationToken);
                if (!_wasHeard && owner.Pulse is { } pulse && !owner.Ring.IsFresh(visit.At))
                {
                    // A stream may have no messages for a long time, so a frozen server would be noticed late.
                    var asking = pulse.TakeAsync(visit.At);
                    if (
                        await Task.WhenAny(next, asking).ConfigureAwait(false) != next
                        && await asking.ConfigureAwait(false) is { } gone
                    )
                    {
                        // The result is no longer needed; its error must not stay unobserved.
                        _ = next.ContinueWith(
                            static ended => ended.Exception,
                            CancellationToken.None,
                            TaskContinuationOptions.ExecuteSynchronously,
                            TaskScheduler.Default
                        );
                        throw new ConcordUnavailableException(gone.Message, gone);
                    }
                }

                _wasHeard = true;
                var isMessage = await next.ConfigureAwait(false);
                visit.Heard();
                return isMessage;
            }
            catch (RpcException error)
            {
                throw visit.Translate(error, cancellationToken.IsCancellationRequested ? cancellationToken : caller);
            }
        }
    }
}
