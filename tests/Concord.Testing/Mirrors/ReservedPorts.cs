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
    public static int Next() => Reserve(0);

    /// <summary>Reserves the port after it too.</summary>
    public static int NextPair()
    {
        while (true)
        {
            try
            {
                return Reserve(Next() + 1) - 1;
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // The next attempt gets another port.
            }
        }
    }

    private static int Reserve(int wanted)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, wanted));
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
