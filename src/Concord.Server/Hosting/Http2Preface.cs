using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Server.Hosting;

/// <summary>
/// Lets one port without TLS serve gRPC and HTTP/1.1, where Kestrel would speak only HTTP/1.1. Every HTTP/2 client
/// begins with the same 24 bytes (RFC 9113 section 3.4), which are not a valid HTTP/1.1 request.
/// </summary>
internal static class Http2Preface
{
    /// <summary>
    /// A client that sends nothing for this time is disconnected. Kestrel keeps idle connections for the same time.
    /// </summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromSeconds(130);

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Reads the first bytes without consuming them. Null if the connection ends before that.</summary>
    public static async ValueTask<bool?> BeginsAsync(ConnectionContext connection)
    {
        try
        {
            return await BeginsAsync(connection.Transport.Input, connection.ConnectionClosed);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException or ConnectionAbortedException)
        {
            return null;
        }
    }

    /// <summary>Makes Kestrel speak HTTP/2, as if a TLS handshake had chosen it.</summary>
    public static void TellKestrel(ConnectionContext connection)
    {
        var http2 = new KnownHttp2();
        connection.Features.Set<ITlsApplicationProtocolFeature>(http2);
        if (connection.Features.Get<ITlsConnectionFeature>() is null)
        {
            connection.Features.Set<ITlsConnectionFeature>(http2);
        }
    }

    private static async ValueTask<bool?> BeginsAsync(PipeReader input, CancellationToken closed)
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

    private sealed class KnownHttp2 : ITlsApplicationProtocolFeature, ITlsConnectionFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ClientCertificate);
    }
}
