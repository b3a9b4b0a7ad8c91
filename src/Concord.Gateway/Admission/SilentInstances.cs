using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Concord.Gateway.Admission;

/// <summary>
/// Fails all HTTP/2 requests that have waited for a connection that timed out, so that they can go to another instance.
/// The HTTP client would fail one with each attempt, and would keep all cancelled requests behind those that wait.
/// </summary>
internal sealed class SilentInstances
{
    /// <summary>By then, all requests from before a timeout have failed.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private static readonly HttpRequestOptionsKey<long> SentAt = new("Concord.SentAt");

    private readonly ConcurrentDictionary<DnsEndPoint, long> _timedOutAt = new();

    /// <summary>Each request of HTTP/1 has its own attempt, so it needs no time.</summary>
    public static void Stamp(HttpRequestMessage request)
    {
        if (request.Version >= HttpVersion.Version20)
        {
            request.Options.Set(SentAt, Stopwatch.GetTimestamp());
        }
    }

    /// <param name="timeout">The HTTP client cancels it when the attempt takes too long, including its TLS.</param>
    /// <exception cref="SocketException">An attempt has timed out while the request waited.</exception>
    public void BeginAttempt(DnsEndPoint instance, HttpRequestMessage request, CancellationToken timeout)
    {
        if (!request.Options.TryGetValue(SentAt, out var sent))
        {
            return;
        }

        if (sent < _timedOutAt.GetValueOrDefault(instance))
        {
            throw new SocketException((int)SocketError.TimedOut);
        }

        // The token lives only as long as the attempt.
        timeout.UnsafeRegister(_ => TimedOut(instance), null);
    }

    private void TimedOut(DnsEndPoint instance)
    {
        _timedOutAt[instance] = Stopwatch.GetTimestamp();
        foreach (var old in _timedOutAt.Where(static one => Stopwatch.GetElapsedTime(one.Value) > Kept))
        {
            _timedOutAt.TryRemove(old);
        }
    }
}
