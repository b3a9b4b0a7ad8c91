using System.Net.Sockets;

namespace Concord.Client.Connection;

/// <summary>
/// Lets the requests to one endpoint share an attempt to connect. The HTTP handler would fail one request with each
/// attempt, so the last would wait for minutes. Its queue also keeps cancelled requests with their messages.
/// </summary>
internal sealed class ConnectAttempts(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>The handler tells only the first request why its TLS has failed, and that one may be gone.</summary>
    private static readonly TimeSpan ReasonWait = TimeSpan.FromMilliseconds(100);

    private static readonly HttpRequestOptionsKey<Ticket> Key = new("Concord.ConnectAttempts");

    /// <summary>The newest attempt. Its result is null if it has succeeded, or if another connection works.</summary>
    private volatile TaskCompletionSource<HttpRequestException?>? _attempt;
    private volatile HttpRequestException? _lastFailure;

    /// <summary>Call this after the handler has got its callbacks.</summary>
    public static void Observe(SocketsHttpHandler handler)
    {
        var filter = handler.PlaintextStreamFilter;
        handler.PlaintextStreamFilter = (context, stop) =>
        {
            if (context.InitialRequestMessage.Options.TryGetValue(Key, out var ticket))
            {
                ticket.Attempt?.TrySetResult(null);
            }

            return filter?.Invoke(context, stop) ?? new(context.PlaintextStream);
        };
    }

    /// <summary>Makes an attempt, unless one has failed while the request waited in the handler.</summary>
    /// <param name="connect">Gets a function that makes the stream of its socket.</param>
    /// <param name="timeout">The handler cancels it when the attempt takes too long, including its TLS.</param>
    public static async ValueTask<Stream> RunAsync(
        HttpRequestMessage request,
        Func<Func<Socket, Stream>, Task<Stream>> connect,
        CancellationToken timeout
    )
    {
        if (!request.Options.TryGetValue(Key, out var ticket))
        {
            return await connect(static socket => new NetworkStream(socket, ownsSocket: true)).ConfigureAwait(false);
        }

        var owner = ticket.Owner;
        if (owner._lastFailure is { } failure && failure != ticket.EarlierFailure)
        {
            throw failure.InnerException ?? failure;
        }

        var attempt = ticket.Attempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
        owner._attempt = attempt;
        try
        {
            return await connect(socket => new AttemptStream(socket, () => _ = ClosedAsync())).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            Fail(error);
            throw;
        }

        async Task ClosedAsync()
        {
            await ((Task)attempt.Task.WaitAsync(ReasonWait, CancellationToken.None)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
            Fail(new IOException("The TLS handshake has failed."));
        }

        void Fail(Exception error)
        {
            var reason = timeout.IsCancellationRequested ? new SocketException((int)SocketError.TimedOut) : error;
            owner.Fail(attempt, new(HttpRequestError.ConnectionError, reason.Message, reason));
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (
            _attempt?.Task is { IsCompleted: false } pending
            && await pending.WaitAsync(cancellationToken).ConfigureAwait(false) is { } failure
        )
        {
            throw new HttpRequestException(failure.HttpRequestError, failure.Message, failure.InnerException);
        }

        var ticket = new Ticket(this, _lastFailure);
        request.Options.Set(Key, ticket);
        try
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);

            // The handler opens a further connection when a burst takes all streams. That one may hang or fail.
            _attempt?.TrySetResult(null);
            return response;
        }
        catch (HttpRequestException error)
            when (error.HttpRequestError == HttpRequestError.SecureConnectionError && ticket.Attempt is { } own)
        {
            Fail(own, error);
            throw;
        }
    }

    private void Fail(TaskCompletionSource<HttpRequestException?> attempt, HttpRequestException failure)
    {
        if (!attempt.Task.IsCompleted)
        {
            _lastFailure = failure;
            attempt.TrySetResult(failure);
        }
    }

    private sealed record Ticket(ConnectAttempts Owner, HttpRequestException? EarlierFailure)
    {
        /// <summary>The attempt that the handler has begun for this request.</summary>
        public TaskCompletionSource<HttpRequestException?>? Attempt { get; set; }
    }

    /// <summary>The handler has no other way to report that its own TLS has failed.</summary>
    private sealed class AttemptStream(Socket socket, Action closed) : NetworkStream(socket, ownsSocket: true)
    {
        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            closed();
        }
    }
}
