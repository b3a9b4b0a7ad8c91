using System.Net;
using System.Net.Sockets;
using Concord.Protocol;

namespace Concord.Connectors;

/// <summary>Connects to another store.</summary>
public static class StoreSocket
{
    /// <summary>
    /// The HTTP/2 window for the answers of another store. The server does not let .NET enlarge windows, so a distant
    /// store could otherwise send only 64 KiB in each round trip.
    /// </summary>
    public const int WindowBytes = 4 << 20;

    private const int KeepAliveSeconds = 30;

    /// <summary>
    /// Connects for gRPC, which keeps using a connection after a call has timed out. So the system must end it when the
    /// other host is silent.
    /// </summary>
    /// <exception cref="SocketException">No server answers within the time limit.</exception>
    public static async ValueTask<Stream> ConnectAsync(
        DnsEndPoint target,
        TimeSpan timeLimit,
        CancellationToken cancellation
    )
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        attempt.CancelAfter(timeLimit);
        Socket? socket = null;
        try
        {
            socket = await Dialer.ConnectAsync(target, attempt.Token).ConfigureAwait(false);
            var seconds = (int)Math.Ceiling(timeLimit.TotalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, (seconds + 2) / 3);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            if (OperatingSystem.IsLinux())
            {
                const int TcpUserTimeout = 18;
                socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(1000 * seconds));
            }

            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
        catch
        {
            socket?.Dispose();
            throw;
        }
    }

    /// <exception cref="IOException">No server answers there.</exception>
    /// <exception cref="SocketException">No server answers there.</exception>
    internal static async Task<Stream> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var socket = await Dialer.ConnectAsync(new(host, port), cancellation).ConfigureAwait(false);
        try
        {
            // Firewalls forget connections that are silent for some minutes, and a request would then get no answer.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
