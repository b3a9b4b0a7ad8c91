using Grpc.Net.Client;

namespace Concord.Connectors;

/// <summary>The connection to one member of an etcd.</summary>
internal sealed class EtcdChannel : IDisposable
{
    /// <summary>
    /// A member is pinged after it was silent for this many timeouts, and has one to answer. Otherwise a dead
    /// connection would stay in use, and keep each call that it could not send. etcd wants 5 seconds between pings.
    /// </summary>
    private const int SilentTimeLimits = 2;

    private volatile StoreTlsStream? _newest;

    public EtcdChannel(
        EtcdAddress address,
        (string Host, int Port) server,
        TimeSpan timeLimit,
        ReadLimit? mirrorLimit
    ) =>
        Grpc = GrpcChannel.ForAddress(
            $"{(address.IsSecure ? "https" : "http")}://{StoreUrl.Show([server])}",
            new()
            {
                MaxReceiveMessageSize = mirrorLimit?.Bytes ?? ReadLimit.EngineBytes,
                // Like the client, it ignores the host's web proxy, which cannot pass HTTP/2 without TLS.
                HttpHandler = new SocketsHttpHandler
                {
                    UseProxy = false,
                    // A redirect would take the password and the settings to a host that nobody has allowed.
                    AllowAutoRedirect = false,
                    EnableMultipleHttp2Connections = true,
                    // Many small mirrors read at once, and what arrives is kept before its length is checked.
                    InitialHttp2StreamWindowSize = mirrorLimit is null
                        ? StoreSocket.WindowBytes
                        : Math.Clamp(mirrorLimit.Bytes / 4, ushort.MaxValue, StoreSocket.WindowBytes),
                    ConnectTimeout = 2 * timeLimit,
                    // With this callback, gRPC does not pause between attempts. The callers do that.
                    ConnectCallback = (_, stop) => ConnectAsync(address, server, timeLimit, stop),
                    KeepAlivePingDelay = timeLimit * SilentTimeLimits,
                    KeepAlivePingTimeout = timeLimit,
                    KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                },
                DisposeHttpClient = true,
            }
        );

    public GrpcChannel Grpc { get; }

    /// <summary>The HTTP handler drops the reason if a connection ends before its first request.</summary>
    public MirrorException? TlsFailure => _newest?.Failure;

    public void Dispose() => Grpc.Dispose();

    /// <summary>The handler makes no handshake of its own if it gets a TLS stream.</summary>
    private async ValueTask<Stream> ConnectAsync(
        EtcdAddress address,
        (string Host, int Port) server,
        TimeSpan timeLimit,
        CancellationToken stop
    )
    {
        _newest = null;
        var stream = await StoreSocket
            .ConnectAsync(new(server.Host, server.Port), timeLimit, stop)
            .ConfigureAwait(false);
        if (!address.IsSecure)
        {
            return stream;
        }

        return _newest = await StoreTlsStream
            .OpenAsync(stream, server, address.Servers, address.Tls, stop, isHttp2: true)
            .ConfigureAwait(false);
    }
}
