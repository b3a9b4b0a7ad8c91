using System.Net.Sockets;

namespace Concord.Gateway.Hosting;

/// <summary>Switches TCP keep-alive on, so that a connection to a vanished host ends after two minutes.</summary>
internal static class KeepAlive
{
    private const int SecondsBeforeFirstProbe = 60;
    private const int SecondsBetweenProbes = 10;
    private const int Probes = 6;

    public static void Set(Socket socket)
    {
        if (socket.AddressFamily is not (AddressFamily.InterNetwork or AddressFamily.InterNetworkV6))
        {
            return;
        }

        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, SecondsBeforeFirstProbe);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, SecondsBetweenProbes);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
    }
}
