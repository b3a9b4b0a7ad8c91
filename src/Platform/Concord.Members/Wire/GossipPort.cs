using System.Net;
using System.Net.Sockets;
using Concord.Gossip;

namespace Concord.Members.Wire;

/// <summary>
/// The port of a member, for datagrams and streams. It is bound before anything else is started. So a wrong address is
/// noticed early. And if the system chooses the port (0), the number is known before it is announced to other members.
/// </summary>
public sealed class GossipPort : IDisposable
{
    /// <summary>Enough for the packets of a large group while the loop is delayed. The system may give less.</summary>
    private const int ReceiveBufferBytes = 2 << 20;

    private const int ReceiveBufferBytesMin = 64 << 10;

    /// <summary>
    /// If the system chooses the port, the number for one protocol may be in use for the other one. Then another number
    /// is tried.
    /// </summary>
    private const int BindAttempts = 16;

    /// <summary>
    /// Uses two sockets that are already bound. Tests can give them different numbers, to lose packets.
    /// </summary>
    internal GossipPort(Socket packets, Socket streams)
    {
        packets.Blocking = false;
        Packets = packets;
        Streams = streams;
        Bound = (IPEndPoint)streams.LocalEndPoint!;
    }

    public IPEndPoint Bound { get; }

    internal Socket Packets { get; }

    internal Socket Streams { get; }

    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static GossipPort Bind(IPEndPoint address)
    {
        ArgumentNullException.ThrowIfNull(address);
        for (int attempt = 1; ; attempt++)
        {
            Socket? packets = null,
                streams = null;
            try
            {
                streams = Open(address, SocketType.Stream, ProtocolType.Tcp);
                packets = Open(
                    new(address.Address, ((IPEndPoint)streams.LocalEndPoint!).Port),
                    SocketType.Dgram,
                    ProtocolType.Udp
                );
                EnlargeBuffer(packets);
                streams.Listen();
                return new(packets, streams);
            }
            catch (SocketException)
            {
                packets?.Dispose();
                streams?.Dispose();
                if (address.Port != 0 || attempt == BindAttempts)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>
    /// The address at which other members reach this port: the advertised one, or else the bound one. Null if that is
    /// not the address of one host. Then an address must be advertised.
    /// </summary>
    public GossipAddress? Reached(IPAddress? advertised, int port) =>
        Addresses.From(advertised ?? Bound.Address, port == 0 ? Bound.Port : port);

    public void Dispose()
    {
        Packets.Dispose();
        Streams.Dispose();
    }

    private static Socket Open(IPEndPoint address, SocketType type, ProtocolType protocol)
    {
        var socket = new Socket(address.AddressFamily, type, protocol);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void EnlargeBuffer(Socket socket)
    {
        for (int bytes = ReceiveBufferBytes; bytes >= ReceiveBufferBytesMin; bytes /= 2)
        {
            try
            {
                socket.ReceiveBufferSize = bytes;
                return;
            }
            catch (SocketException)
            {
                // The system refuses this size, so half of it is tried.
            }
        }
    }
}
