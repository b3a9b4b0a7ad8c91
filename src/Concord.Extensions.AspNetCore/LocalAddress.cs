using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Concord.Client;

namespace Concord.Extensions.AspNetCore;

/// <summary>
/// Finds the address where others reach this machine, for a server that listens on all of its addresses. It is the
/// address from which the machine reaches the registry. With an agent of this machine in between, that would be the
/// loopback address, which others cannot use. Then it is the address of the default route.
/// </summary>
/// <param name="towards">Returns the address from which this machine reaches a server. Null if the name is unknown or
/// if there is no route.</param>
/// <param name="outside">Returns the address of the default route. Null if there is none.</param>
internal sealed class LocalAddress(ConcordClient client, Func<Uri, Task<string?>> towards, Func<string?> outside)
{
    /// <summary>An agent returns this for calls that only servers answer.</summary>
    private const string AgentsRefusal = "not_served";

    public LocalAddress(ConcordClient client)
        : this(client, TowardsAsync, Outside) { }

    /// <exception cref="ConcordException">No registry can be reached, so the address is not known yet. This happens to
    /// machines that start together with their network or with the registry. They cannot register before the registry
    /// is reachable anyway.</exception>
    public async Task<string> FindAsync(CancellationToken cancellation)
    {
        var address = await towards(client.CurrentEndpoint).ConfigureAwait(false);
        if (address is not null && !AdvertisedEndpoints.IsLoopback(address))
        {
            return address;
        }

        try
        {
            await client.Cluster.GetStatusAsync(cancellation).ConfigureAwait(false);
        }
        catch (ConcordServerException refusal) when (refusal.Code == AgentsRefusal)
        {
            return outside() ?? Dns.GetHostName();
        }
        catch (ConcordServerException refusal) when (!refusal.IsTransient)
        {
            // A caller without the permission has reached a server as well.
        }

        return address ?? await towards(client.CurrentEndpoint).ConfigureAwait(false) ?? Dns.GetHostName();
    }

    /// <summary>
    /// The source address that the system would use. A datagram socket that is connected asks the routing table and
    /// sends nothing.
    /// </summary>
    internal static async Task<string?> TowardsAsync(Uri server)
    {
        try
        {
            foreach (var address in await Dns.GetHostAddressesAsync(server.DnsSafeHost).ConfigureAwait(false))
            {
                using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
                await socket.ConnectAsync(new IPEndPoint(address, server.Port)).ConfigureAwait(false);
                if (socket.LocalEndPoint is IPEndPoint local)
                {
                    return new IPAddress(local.Address.GetAddressBytes()).ToString();
                }
            }
        }
        catch (SocketException)
        {
            // The network or DNS is not available, perhaps not yet.
        }

        return null;
    }

    /// <summary>
    /// The address of the interface with the route to the outside, if there is one. IPv4 is preferred, because callers
    /// are more likely to have it.
    /// </summary>
    private static string? Outside()
    {
        try
        {
            return NetworkInterface
                .GetAllNetworkInterfaces()
                .Where(static one => one.OperationalStatus == OperationalStatus.Up)
                .Select(static one => one.GetIPProperties())
                .OrderByDescending(static one => one.GatewayAddresses.Count > 0)
                .SelectMany(static one =>
                    one.UnicastAddresses.Select(static unicast => unicast.Address)
                        .OrderBy(static address => address.AddressFamily != AddressFamily.InterNetwork)
                )
                .FirstOrDefault(static address => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal)
                ?.ToString();
        }
        catch (NetworkInformationException)
        {
            return null;
        }
    }
}
