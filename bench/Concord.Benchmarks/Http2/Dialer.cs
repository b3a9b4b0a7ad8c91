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
            UseAllPorts(socket);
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

    /// <summary>
    /// Linux prefers even ports, and has about 14,000. Each further connection to the same server would search them
    /// all, and the generator would have no time for anything else. Since version 6.8, a socket with a range of its
    /// own takes any port.
    /// </summary>
    private static void UseAllPorts(Socket socket)
    {
        const int LocalPortRange = 51;
        const uint UpToLastPort = 0xFFFF_0000;
        if (OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(6, 8))
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.IP, LocalPortRange, BitConverter.GetBytes(UpToLastPort));
        }
    }
}
