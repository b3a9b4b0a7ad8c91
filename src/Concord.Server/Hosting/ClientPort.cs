using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using Concord.Admission;
using Concord.Api;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.Http2;
using Concord.Http.Tls;
using Concord.Server.Telemetry;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Server.Hosting;

/// <summary>
/// The port for clients: gRPC (HTTP/2) and HTTP/1.1 on the same address, with or without TLS. With TLS the handshake
/// usually decides the protocol. Without it, <see cref="Http2Preface"/> does.
/// </summary>
internal static class ClientPort
{
    /// <summary>
    /// How long a connection that Kestrel has finished waits for its last answers. A stopping server gives calls the
    /// same time.
    /// </summary>
    private static readonly TimeSpan LastAnswersTimeout = TimeSpan.FromSeconds(2);

    /// <param name="tls">The TLS settings for an https address. Otherwise it is not used.</param>
    /// <param name="listener">Null for the routes of the client port itself.</param>
    public static void Listen(
        KestrelServerOptions kestrel,
        Uri url,
        TlsPort? tls,
        ClientTraffic traffic,
        ProtocolListener? listener = null
    )
    {
        if (url.Host == "localhost")
        {
            kestrel.ListenLocalhost(url.Port, Configure);
        }
        else
        {
            kestrel.Listen(IPAddress.Parse(url.DnsSafeHost), url.Port, Configure);
        }

        void Configure(ListenOptions listen)
        {
            if (listener?.ServeConnection is { } serve)
            {
                listen.Use(_ => serve);
                return;
            }

            if (listener is not null)
            {
                listen.Use(listener.Mark);
            }

            if (listener is { IsPlainHttp1: true })
            {
                listen.Protocols = HttpProtocols.Http1;
                listen.Use(static next => connection => ServeHttp1Async(next, connection));
                return;
            }

            listen.Use(new ConnectionQueue(kestrel.ApplicationServices.GetRequiredService<AdmissionControl>()).Admit);
            var hasTls = url.Scheme == "https";
            if (hasTls)
            {
                listen.UseTls(tls ?? throw new InvalidOperationException($"{url} has no certificate."));
            }

            var memory = kestrel.ApplicationServices.GetRequiredService<ConnectionMemory>();
            listen.Use(next =>
                connection => ChooseProtocolAsync(next, connection, memory, hasTls ? null : SocketOf(connection))
            );
        }

        DirectSocket? SocketOf(ConnectionContext connection) =>
            connection.Features.Get<IConnectionSocketFeature>() is { } feature
                ? new(feature.Socket, connection, traffic.CountSent)
                : null;
    }

    private static async Task ChooseProtocolAsync(
        ConnectionDelegate next,
        ConnectionContext connection,
        ConnectionMemory memory,
        DirectSocket? socket
    )
    {
        var negotiated = connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol ?? default;
        var isHttp2 = negotiated.IsEmpty
            ? await Http2Preface.BeginsAsync(connection)
            : negotiated.Span.SequenceEqual(SslApplicationProtocol.Http2.Protocol.Span);
        if (isHttp2 is null)
        {
            return;
        }

        connection.Features.Get<ConnectionSlot>()?.Spoke();
        await (isHttp2.Value ? ServeHttp2Async(next, connection, memory, socket) : ServeHttp1Async(next, connection));
    }

    private static Task ServeHttp1Async(ConnectionDelegate next, ConnectionContext connection)
    {
        connection.Transport = new ShortReads(new LengthRepair(connection.Transport));
        return next(connection);
    }

    private static async Task ServeHttp2Async(
        ConnectionDelegate next,
        ConnectionContext connection,
        ConnectionMemory memory,
        DirectSocket? socket
    )
    {
        Http2Preface.TellKestrel(connection);
        var address = ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
        var streams = new HeldStreams(memory.OfStreams(address), TimeProvider.System);
        var output = new BypassOutput(
            connection,
            memory.OfResponses(address),
            memory.OfBatches(address),
            streams,
            socket
        );
        var input = new Bypass(new AuthorityRepair(connection.Transport.Input), output, TimeProvider.System);
        using var closed = connection.ConnectionClosed.Register(output.Bodies.CloseAll);
        var ticks = new QuietTicks(() => streams.TakeQuiet(output.Bodies.Count));
        connection
            .Features.Get<IConnectionHeartbeatFeature>()
            ?.OnHeartbeat(static own => ((QuietTicks)own).Tick(), ticks);
        connection.Features.Set<IConnectionHeartbeatFeature>(ticks);
        ticks.OnHeartbeat(static held => ((HeldStreams)held).Expire(), streams);
        connection.Features.Set(input);
        InlineSockets.ReadOnEventThreadWhenAlone(connection);
        connection.Transport = new Http2Transport(input, output);
        try
        {
            await next(connection);
        }
        finally
        {
            await output.EndAsync(LastAnswersTimeout);
        }
    }

    private sealed record Http2Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
