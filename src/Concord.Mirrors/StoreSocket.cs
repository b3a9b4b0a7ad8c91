using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Concord.Mirrors;

/// <summary>Connects to another store, with TLS or without.</summary>
internal static class StoreSocket
{
    private const int KeepAliveSeconds = 30;

    /// <exception cref="IOException">No server answers there.</exception>
    /// <exception cref="SocketException">No server answers there.</exception>
    /// <exception cref="AuthenticationException">Its certificate is not trusted, or it speaks no TLS.</exception>
    public static async Task<Stream> ConnectAsync(string host, int port, bool isSecure, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            // Firewalls forget connections that are silent for some minutes, and a request would then get no answer.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
            await socket.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (!isSecure)
            {
                return stream;
            }

            var secure = new SslStream(stream);
            await secure
                .AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host }, cancellation)
                .ConfigureAwait(false);
            return secure;
        }
        catch (CryptographicException error)
        {
            // The TLS library passes on the error of its parser.
            socket.Dispose();
            throw new AuthenticationException("The certificate is malformed.", error);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
