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

    public LocalAddress(ConcordClient client, bool isIPv4Only)
        : this(client, isIPv4Only ? IPv4TowardsAsync : TowardsAsync, () => Outside(isIPv4Only)) { }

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
            await client.Maintenance.StatusAsync(new(), cancellationToken: cancellation).ConfigureAwait(false);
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

    /// <summary>The source address that the system would use.</summary>
    internal static async Task<string?> TowardsAsync(Uri server) =>
        (await SourcesAsync(server).ConfigureAwait(false)).FirstOrDefault()?.ToString();

    /// <summary>
    /// Chooses the address of a server that listens only on IPv4. The registry may still be reached over IPv6.
    /// For example, many systems resolve <c>localhost</c> to <c>::1</c> first.
    /// </summary>
    internal static string? ChooseIPv4(List<IPAddress> sources, Func<string?> outside) =>
        sources.Find(static one => one.AddressFamily == AddressFamily.InterNetwork) is { } own ? own.ToString()
        : sources.Count == 0 ? null
        : IPAddress.IsLoopback(sources[0]) ? IPAddress.Loopback.ToString()
        : outside();

    private static async Task<string?> IPv4TowardsAsync(Uri server) =>
        ChooseIPv4(await SourcesAsync(server).ConfigureAwait(false), static () => Outside(isIPv4Only: true));

    /// <summary>The source address for each address of a server that has a route.</summary>
    private static async Task<List<IPAddress>> SourcesAsync(Uri server)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(server.DnsSafeHost).ConfigureAwait(false);
            return [.. addresses.Select(address => SourceFor(new(address, server.Port))).OfType<IPAddress>()];
        }
        catch (SocketException)
        {
            // DNS is not available, perhaps not yet.
            return [];
        }
    }

    /// <summary>A datagram socket that is connected asks the routing table and sends nothing.</summary>
    private static IPAddress? SourceFor(IPEndPoint target)
    {
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target);
            return socket.LocalEndPoint is IPEndPoint local ? new(local.Address.GetAddressBytes()) : null;
        }
        catch (SocketException)
        {
            // There is no route to this address, but there may be one to the next.
            return null;
        }
    }

    /// <summary>
    /// The address of the interface with the route to the outside, if there is one. IPv4 is preferred, because callers
    /// are more likely to have it.
    /// </summary>
    private static string? Outside(bool isIPv4Only)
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
                .Where(address => !isIPv4Only || address.AddressFamily == AddressFamily.InterNetwork)
                .FirstOrDefault(static address => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal)
                ?.ToString();
        }
        catch (NetworkInformationException)
        {
            return null;
        }
    }
}
