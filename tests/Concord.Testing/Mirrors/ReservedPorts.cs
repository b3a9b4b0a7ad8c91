using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Concord.Tests.Mirrors;

/// <summary>Ports on loopback for servers that must know their port before they start.</summary>
internal static class ReservedPorts
{
    private static readonly ConcurrentBag<Socket> Held = [];

    /// <summary>
    /// On Linux, a socket that is bound but does not listen reserves the port until the tests end. A server that names
    /// the port can use it. No other test gets it by chance while that server starts or is killed.
    /// </summary>
    public static int Next()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        if (OperatingSystem.IsLinux())
        {
            Held.Add(socket);
        }
        else
        {
            socket.Dispose();
        }

        return port;
    }
}
