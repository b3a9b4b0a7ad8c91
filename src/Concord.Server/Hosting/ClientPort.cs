using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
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
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Server.Hosting;

/// <summary>
/// The port for clients: gRPC (HTTP/2) and HTTP/1.1 on the same address, with or without TLS. With TLS the handshake
/// usually decides the protocol. Without it Kestrel would speak HTTP/1.1 only. But every HTTP/2 client begins with the
/// same 24 bytes (RFC 9113 section 3.4), which are not a valid HTTP/1.1 request. So this reads the first bytes without
/// consuming them, and tells Kestrel which protocol it is.
/// </summary>
internal static class ClientPort
{
    /// <summary>
    /// A client that sends nothing for this time is disconnected. Kestrel keeps idle connections for the same time.
    /// </summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromSeconds(130);

    /// <summary>
    /// How long a connection that Kestrel has finished waits for its last answers. A stopping server gives calls the
    /// same time.
    /// </summary>
    private static readonly TimeSpan LastAnswersTimeout = TimeSpan.FromSeconds(2);

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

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
        bool? isHttp2 = negotiated.Span.SequenceEqual(SslApplicationProtocol.Http2.Protocol.Span);
        if (negotiated.IsEmpty)
        {
            try
            {
                isHttp2 = await BeginsWithPrefaceAsync(connection.Transport.Input, connection.ConnectionClosed);
            }
            catch (Exception error)
                when (error is OperationCanceledException or IOException or ConnectionAbortedException)
            {
                // The client has disconnected before it sent anything.
                return;
            }
        }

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
        var http2 = new KnownHttp2();
        connection.Features.Set<ITlsApplicationProtocolFeature>(http2);
        if (connection.Features.Get<ITlsConnectionFeature>() is null)
        {
            connection.Features.Set<ITlsConnectionFeature>(http2);
        }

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

    /// <summary>
    /// Reads the first bytes without consuming them. Null if the connection ended before the protocol was clear.
    /// </summary>
    private static async ValueTask<bool?> BeginsWithPrefaceAsync(PipeReader input, CancellationToken closed)
    {
        if (input.TryRead(out var result) && Decide(input, result) is { } early)
        {
            return early;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(closed);
        timeout.CancelAfter(FirstBytesTimeout);
        while (true)
        {
            if (result.IsCompleted || result.IsCanceled)
            {
                return null;
            }

            result = await input.ReadAsync(timeout.Token);
            if (Decide(input, result) is { } decided)
            {
                return decided;
            }
        }
    }

    private static bool? Decide(PipeReader input, ReadResult result)
    {
        var buffer = result.Buffer;
        var length = (int)Math.Min(buffer.Length, Preface.Length);
        Span<byte> first = stackalloc byte[length];
        buffer.Slice(0, length).CopyTo(first);
        var isPrefix = Preface.StartsWith(first);

        // The beginning of the preface is not enough to decide, unless the connection ends.
        bool? decided =
            !isPrefix ? false
            : length == Preface.Length ? true
            : null;

        // The bytes are only marked as examined if this could not decide. Otherwise the next reader must get them at
        // once.
        input.AdvanceTo(buffer.Start, decided is null ? buffer.End : buffer.Start);
        return decided;
    }

    private sealed record Http2Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class KnownHttp2 : ITlsApplicationProtocolFeature, ITlsConnectionFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ClientCertificate);
    }
}
