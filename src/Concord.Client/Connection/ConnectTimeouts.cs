using System.Net.Sockets;

namespace Concord.Client.Connection;

/// <summary>
/// Fails all requests to one endpoint that have waited for a connection that timed out. The HTTP handler would fail
/// only one, and begin a new attempt for the next. The last would wait for minutes, and the handler would keep all
/// cancelled requests behind it with their messages.
/// </summary>
internal sealed class ConnectTimeouts(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private static readonly HttpRequestOptionsKey<Round> Key = new("Concord.ConnectRound");

    private Round _round = new();

    /// <summary>Call this before each attempt to connect.</summary>
    /// <param name="timeout">The handler cancels it when the attempt takes too long, including its TLS.</param>
    /// <exception cref="SocketException">An attempt has timed out while the request waited.</exception>
    public static void Begin(HttpRequestMessage request, CancellationToken timeout)
    {
        if (!request.Options.TryGetValue(Key, out var round))
        {
            return;
        }

        if (round.HasTimedOut)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }

        round.Attempt = timeout;
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (Volatile.Read(ref _round) is { HasTimedOut: true } over)
        {
            Interlocked.CompareExchange(ref _round, new(), over);
        }

        request.Options.Set(Key, Volatile.Read(ref _round));
        return base.SendAsync(request, cancellationToken);
    }

    /// <summary>The requests between two timeouts. The handler makes one attempt at a time for HTTP/2.</summary>
    private sealed class Round
    {
        public CancellationToken Attempt { get; set; }

        public bool HasTimedOut => Attempt.IsCancellationRequested;
    }
}
