using System.Net.Sockets;
using Concord.Protocol;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Client.Connection;

/// <summary>
/// One channel per endpoint. A channel connects on its first call.
/// </summary>
/// <remarks>
/// The library's own resolver and pick-first balancer are not used, for three reasons. They leave an endpoint only when
/// a socket fails, but not when its server has lost its leader or does not answer. While they wait for their next
/// attempt, they answer calls with the old error. And one channel has only one authority, which does not work if each
/// member has a different certificate.
/// </remarks>
internal sealed class ChannelSet : IDisposable
{
    private readonly SocketsHttpHandler _template;
    private readonly EndpointConnections[] _connections;
    private readonly GrpcChannel[] _channels;
    private readonly CallInvoker[] _invokers;

    /// <summary>Null: the handler secures https connections by itself.</summary>
    private readonly ClientTls? _tls;

    public ChannelSet(ConcordClientOptions options)
    {
        _tls = options.Tls.IsSet ? new ClientTls(options.Tls) : null;
        _template = new SocketsHttpHandler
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
        options.ConfigureHandler?.Invoke(_template);
        if (!options.Tls.DownloadIssuers)
        {
            var tls = _template.SslOptions;
            tls.CertificateChainPolicy ??= ClientTls.PolicyOf(options.Tls, tls.CertificateRevocationCheckMode);
        }

        ConnectAttempts.Observe(_template);
        var wrap = options.WrapHandler ?? (static handler => handler);
        _connections =
        [
            .. options.Endpoints.Select(_ => new EndpointConnections(() => wrap(CopyTemplate()), options.TimeProvider)),
        ];
        _channels = OpenChannels(options);
        _invokers = [.. _channels.Select(channel => channel.CreateCallInvoker())];
    }

    public CallInvoker this[int index] => _invokers[index];

    /// <summary>Further channels on the same connections. Disposing them ends only their own calls.</summary>
    public GrpcChannel[] OpenChannels(ConcordClientOptions options) =>
        [
            .. options.Endpoints.Zip(_connections, (endpoint, handler) =>
                GrpcChannel.ForAddress(endpoint, ChannelOptions(options, handler))
            ),
        ];

    /// <inheritdoc cref="EndpointConnections.Drain"/>
    public void Drain(int index) => _connections[index].Drain();

    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }

        foreach (var connections in _connections)
        {
            connections.Dispose();
        }

        _template.Dispose();
    }

    private static GrpcChannelOptions ChannelOptions(ConcordClientOptions options, HttpMessageHandler handler) =>
        new()
        {
            HttpHandler = new ConnectAttempts(handler),
            DisposeHttpClient = false,
            MaxReceiveMessageSize = options.MaxReceiveBytes,
            MaxSendMessageSize = null,
            // The scheme of the endpoints decides whether TLS is used, with or without tokens.
            UnsafeUseInsecureChannelCallCredentials = true,
            // There is no logger factory, because the library logs each failed attempt with a stack trace at the level
            // "information". The client logs the important part itself, in one line.
        };

    /// <summary><see cref="ConcordClientOptions.ConfigureHandler"/> runs once, so its result is copied.</summary>
    private SocketsHttpHandler CopyTemplate() =>
        new()
        {
            ActivityHeadersPropagator = _template.ActivityHeadersPropagator,
            AllowAutoRedirect = _template.AllowAutoRedirect,
            AutomaticDecompression = _template.AutomaticDecompression,
            ConnectCallback = _template.ConnectCallback,
            ConnectTimeout = _template.ConnectTimeout,
            CookieContainer = _template.CookieContainer,
            Credentials = _template.Credentials,
            DefaultProxyCredentials = _template.DefaultProxyCredentials,
            EnableMultipleHttp2Connections = _template.EnableMultipleHttp2Connections,
#if NET9_0_OR_GREATER
            EnableMultipleHttp3Connections = _template.EnableMultipleHttp3Connections,
#endif
            Expect100ContinueTimeout = _template.Expect100ContinueTimeout,
            InitialHttp2StreamWindowSize = _template.InitialHttp2StreamWindowSize,
            KeepAlivePingDelay = _template.KeepAlivePingDelay,
            KeepAlivePingPolicy = _template.KeepAlivePingPolicy,
            KeepAlivePingTimeout = _template.KeepAlivePingTimeout,
            MaxAutomaticRedirections = _template.MaxAutomaticRedirections,
            MaxConnectionsPerServer = _template.MaxConnectionsPerServer,
            MaxResponseDrainSize = _template.MaxResponseDrainSize,
            MaxResponseHeadersLength = _template.MaxResponseHeadersLength,
            MeterFactory = _template.MeterFactory,
            PlaintextStreamFilter = _template.PlaintextStreamFilter,
            PooledConnectionIdleTimeout = _template.PooledConnectionIdleTimeout,
            PooledConnectionLifetime = _template.PooledConnectionLifetime,
            PreAuthenticate = _template.PreAuthenticate,
            Proxy = _template.Proxy,
            RequestHeaderEncodingSelector = _template.RequestHeaderEncodingSelector,
            ResponseDrainTimeout = _template.ResponseDrainTimeout,
            ResponseHeaderEncodingSelector = _template.ResponseHeaderEncodingSelector,
            SslOptions = _template.SslOptions,
            UseCookies = _template.UseCookies,
            UseProxy = _template.UseProxy,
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
