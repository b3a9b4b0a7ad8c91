using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Concord.Gateway.Admission;

/// <summary>
/// Fails all HTTP/2 requests that have waited for a connection that failed, so that they can go to another instance.
/// The HTTP client would fail one with each attempt, and would keep all cancelled requests behind those that wait.
/// </summary>
/// <remarks>
/// Unlike the client's <c>ConnectAttempts</c>, it lets no request wait for the attempt of another one. An instance may
/// choose HTTP/1 in its handshake, and then each request needs its own connection.
/// </remarks>
internal sealed class ConnectFailures
{
    /// <summary>By then, all requests from before a failure have ended.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CleaningInterval = TimeSpan.FromSeconds(1);

    private static readonly HttpRequestOptionsKey<Ticket> Key = new("Concord.ConnectFailures");

    /// <summary>
    /// The scheme counts, because another service may name the same address with the wrong one. The name of TLS counts,
    /// because a user may choose a wrong one. Its hash takes far less memory than the HTTP client keeps for it.
    /// </summary>
    private readonly ConcurrentDictionary<Target, long> _failedAt = new();
    private long _cleanedAt = Stopwatch.GetTimestamp();

    /// <summary>Each request of HTTP/1 has its own attempt, so it needs no time.</summary>
    public static void Stamp(HttpRequestMessage request)
    {
        if (request.Version >= HttpVersion.Version20)
        {
            request.Options.Set(Key, new(Stopwatch.GetTimestamp()));
        }
    }

    /// <summary>The HTTP client calls this filter when an attempt has succeeded, including its TLS.</summary>
    public static ValueTask<Stream> NoteSuccess(SocketsHttpPlaintextStreamFilterContext context, CancellationToken _)
    {
        if (context.InitialRequestMessage.Options.TryGetValue(Key, out var ticket))
        {
            ticket.HasConnected = true;
        }

        return new(context.PlaintextStream);
    }

    /// <summary>
    /// The first handshake for a WebSocket offers only HTTP/2, and an instance with only HTTP/1 may refuse it. That
    /// concerns no other kind of request. The WebSockets that have waited for it should go on with HTTP/1.
    /// </summary>
    public bool ShouldFallBack(DnsEndPoint address, HttpRequestMessage request) =>
        IsTlsWebSocket(request)
        && request.Options.TryGetValue(Key, out var ticket)
        && ticket.SentAt < _failedAt.GetValueOrDefault(TargetOf(address, request) with { IsOnlyForWebSockets = true });

    /// <returns>The action for the end of the socket. The HTTP client has no other sign of failed TLS.</returns>
    /// <exception cref="IOException">An attempt has failed while the request waited.</exception>
    public Action? BeginAttempt(DnsEndPoint address, HttpRequestMessage request, CancellationToken timeout)
    {
        if (!request.Options.TryGetValue(Key, out var ticket))
        {
            return null;
        }

        var instance = TargetOf(address, request);
        if (ticket.SentAt < _failedAt.GetValueOrDefault(instance))
        {
            throw new IOException("The connection that the request waited for has failed.");
        }

        return () =>
        {
            if (!ticket.HasConnected)
            {
                Failed(
                    instance with
                    {
                        IsOnlyForWebSockets = IsTlsWebSocket(request) && !timeout.IsCancellationRequested,
                    }
                );
            }
        };
    }

    private static bool IsTlsWebSocket(HttpRequestMessage request) =>
        request.Method == HttpMethod.Connect && request.RequestUri!.Scheme == Uri.UriSchemeHttps;

    private static Target TargetOf(DnsEndPoint address, HttpRequestMessage request) =>
        new(request.RequestUri!.Scheme, address, TlsNames.Of(request)?.GetHashCode(StringComparison.Ordinal));

    private void Failed(Target instance)
    {
        _failedAt[instance] = Stopwatch.GetTimestamp();

        // There can be too many names to check them all at each failure.
        if (Stopwatch.GetElapsedTime(Volatile.Read(ref _cleanedAt)) < CleaningInterval)
        {
            return;
        }

        Volatile.Write(ref _cleanedAt, Stopwatch.GetTimestamp());
        foreach (var old in _failedAt.Where(static one => Stopwatch.GetElapsedTime(one.Value) > Kept))
        {
            _failedAt.TryRemove(old);
        }
    }

    private readonly record struct Target(
        string Scheme,
        DnsEndPoint Address,
        int? Name,
        bool IsOnlyForWebSockets = false
    );

    private sealed record Ticket(long SentAt)
    {
        public bool HasConnected { get; set; }
    }
}
