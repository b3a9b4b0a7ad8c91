using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Concord.Benchmarks.Http2;

/// <summary>Opens a TCP connection, with TLS if its address is a <see cref="TlsEndPoint"/>.</summary>
internal static class Dialer
{
    /// <exception cref="SocketException">Nothing listens at this address.</exception>
    public static async Task<Stream> ConnectAsync(
        DnsEndPoint endpoint,
        SslApplicationProtocol protocol,
        CancellationToken cancellation
    )
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, cancellation);
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (endpoint is not TlsEndPoint tls)
            {
                return stream;
            }

            var secure = new SslStream(stream);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = tls.Host,
                ApplicationProtocols = [protocol],
                CertificateChainPolicy = tls.Trust,
            };
            await secure.AuthenticateAsClientAsync(options, cancellation);
            return secure;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
