using System.Net.Sockets;

namespace Concord.Gateway.Hosting;

/// <summary>Switches TCP keep-alive on, so that a connection to a vanished host ends after two minutes.</summary>
internal static class KeepAlive
{
    private const int SecondsBeforeFirstProbe = 60;
    private const int SecondsBetweenProbes = 10;
    private const int Probes = 6;

    /// <summary>Long enough for a pause of an instance, and for six repetitions of a lost packet.</summary>
    private const int UnacknowledgedMs = 20_000;

    /// <summary>
    /// Keep-alive pauses while sent bytes are not acknowledged, and all gRPC calls would use the dead connection for 15
    /// minutes. This is not for HTTP/1, because it also ends a connection whose other side stops reading.
    /// </summary>
    public static void LimitUnacknowledged(Socket socket)
    {
        if (OperatingSystem.IsLinux())
        {
            const int TcpUserTimeout = 18;
            socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(UnacknowledgedMs));
        }
    }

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
