using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Wire;
using Concord.Settings;

namespace Concord.Server.Members;

/// <summary>The gossip port cannot be used. The message has the flag and the remedy.</summary>
internal sealed class GossipPortException(string message) : Exception(message);

/// <summary>
/// The open gossip port, and its address for others. It is opened before everything else, because other members learn
/// the address when they connect.
/// </summary>
internal sealed record GossipBinding(GossipPort Port, GossipAddress Address)
{
    /// <summary>Opens the port. The result is null if this server does not gossip.</summary>
    /// <exception cref="GossipPortException">The port cannot be opened.</exception>
    public static GossipBinding? Of(ServerOptions options)
    {
        if (options.GossipListen is not { } listen)
        {
            return null;
        }

        GossipPort port;
        try
        {
            port = GossipPort.Bind(listen);
        }
        catch (SocketException error)
        {
            throw new GossipPortException(
                $"--gossip-listen: {listen}: {error.Message}. "
                    + $"Stop the other program or choose another port, which must be free for UDP and TCP."
            );
        }

        if (port.Reached(options.GossipAdvertise?.Address, options.GossipAdvertise?.Port ?? 0) is { } address)
        {
            return new(port, address);
        }

        port.Dispose();
        throw new GossipPortException($"--gossip-advertise is missing: {listen} is not an address that others reach.");
    }
}
