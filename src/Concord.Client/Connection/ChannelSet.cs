using System.Net.Sockets;
using Concord.Protocol;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Client.Connection;

/// <summary>
/// One channel per endpoint, all over one HTTP handler. A channel connects on its first call, so a healthy client has
/// one connection.
/// </summary>
/// <remarks>
/// The library's own resolver and pick-first balancer are not used, for three reasons. They leave an endpoint only when
/// a socket fails, but not when its server has lost its leader or does not answer. While they wait for their next
/// attempt, they answer calls with the old error. And one channel has only one authority, which does not work if each
/// member has a different certificate.
/// </remarks>
internal sealed class ChannelSet : IDisposable
{
    private readonly SocketsHttpHandler _handler;
    private readonly GrpcChannel[] _channels;
    private readonly CallInvoker[] _invokers;

    /// <summary>Null: the handler secures https connections by itself.</summary>
    private readonly ClientTls? _tls;

    public ChannelSet(ConcordClientOptions options)
    {
        _tls = options.Tls.IsSet ? new ClientTls(options.Tls) : null;
        _handler = new SocketsHttpHandler
        {
            ConnectTimeout = options.ConnectTimeout,
            // With a connect callback the gRPC library leaves connecting to the handler and adds no state of its own.
            ConnectCallback = (context, stop) =>
                ConnectAttempts.RunAsync(
                    context.InitialRequestMessage,
                    streamOf => ConnectAsync(context, streamOf, stop),
                    stop
                ),
            KeepAlivePingDelay = options.KeepAliveInterval,
            KeepAlivePingTimeout = options.KeepAliveTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            EnableMultipleHttp2Connections = true,
            UseCookies = false,
            UseProxy = false,
        };
        options.ConfigureHandler?.Invoke(_handler);
        if (!options.Tls.DownloadIssuers)
        {
            var tls = _handler.SslOptions;
            tls.CertificateChainPolicy ??= ClientTls.PolicyOf(options.Tls, tls.CertificateRevocationCheckMode);
        }

        ConnectAttempts.Observe(_handler);
        _channels =
        [
            .. options.Endpoints.Select(endpoint => GrpcChannel.ForAddress(endpoint, ChannelOptions(options))),
        ];
        _invokers = [.. _channels.Select(channel => channel.CreateCallInvoker())];
    }

    public CallInvoker this[int index] => _invokers[index];

    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }

        _handler.Dispose();
    }

    private GrpcChannelOptions ChannelOptions(ConcordClientOptions options) =>
        new()
        {
            HttpHandler = new ConnectAttempts(options.WrapHandler?.Invoke(_handler) ?? _handler),
            DisposeHttpClient = false,
            MaxReceiveMessageSize = options.MaxReceiveBytes,
            MaxSendMessageSize = null,
            // The scheme of the endpoints decides whether TLS is used, with or without tokens.
            UnsafeUseInsecureChannelCallCredentials = true,
            // There is no logger factory, because the library logs each failed attempt with a stack trace at the level
            // "information". The client logs the important part itself, in one line.
        };

    private async Task<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        Func<Socket, Stream> streamOf,
        CancellationToken stop
    )
    {
        var socket = await Dialer.ConnectAsync(context.DnsEndPoint, stop).ConfigureAwait(false);
        try
        {
            var stream = streamOf(socket);

            // The handler does not secure a stream again that is already secured.
            return _tls is not null && context.InitialRequestMessage.RequestUri?.Scheme == Uri.UriSchemeHttps
                ? await _tls.SecureAsync(stream, context.DnsEndPoint.Host, stop).ConfigureAwait(false)
                : stream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
