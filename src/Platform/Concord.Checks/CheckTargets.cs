using System.Net;
using System.Net.Sockets;
using Concord.Admission;

namespace Concord.Checks;

/// <summary>A check may not connect to its target.</summary>
public sealed class ForbiddenTargetException(string message) : Exception(message);

/// <summary>
/// Decides which addresses health checks may connect to. The caller that registers an instance chooses its target.
/// Without this rule, checks would give access to all networks that the servers and agents can reach. The rule checks
/// the address of the connection, after the name was resolved. So it does not help to change the address of the name
/// later.
/// </summary>
/// <param name="privateNetworks">Networks that are allowed although they are not public.</param>
/// <param name="redirectHosts">Hosts that an HTTP check may be redirected to.</param>
/// <param name="remedy">The remedy at the end of the error about an address that is not public.</param>
/// <param name="isOwn">Whether an address is always allowed; null: none is.</param>
public sealed class CheckTargets(
    IReadOnlyList<IPNetwork> privateNetworks,
    IReadOnlyList<string> redirectHosts,
    string remedy = CheckTargets.ServersRemedy,
    Func<IPAddress, bool>? isOwn = null
)
{
    private const string ServersRemedy = "the servers check there only if --check-private-targets names its network";

    /// <summary>
    /// Addresses that are not public: this host, private, shared, link-local (with the metadata services of clouds),
    /// documentation, benchmarks, multicast and reserved (RFC 6890, RFC 1918, RFC 6598, RFC 4193, RFC 4291). 6to4,
    /// Teredo and NAT64 can lead to all of them.
    /// </summary>
    private static readonly IPNetwork[] NotPublic =
    [
        .. (
            (string[])
                [
                    "0.0.0.0/8",
                    "10.0.0.0/8",
                    "100.64.0.0/10",
                    "127.0.0.0/8",
                    "169.254.0.0/16",
                    "172.16.0.0/12",
                    "192.0.0.0/24",
                    "192.0.2.0/24",
                    "192.88.99.0/24",
                    "192.168.0.0/16",
                    "198.18.0.0/15",
                    "198.51.100.0/24",
                    "203.0.113.0/24",
                    "224.0.0.0/4",
                    "240.0.0.0/4",
                    "::/96",
                    "64:ff9b::/96",
                    "64:ff9b:1::/48",
                    "100::/64",
                    "2001::/32",
                    "2001:db8::/32",
                    "2002::/16",
                    "fc00::/7",
                    "fe80::/10",
                    "fec0::/10",
                    "ff00::/8",
                ]
        ).Select(static text => IPNetwork.Parse(text)),
    ];

    /// <summary>Finds the addresses of a name. It blocks its thread. Tests replace it.</summary>
    public Func<string, IPAddress[]> Resolve { get; init; } = Dns.GetHostAddresses;

    public bool Allows(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);

        // An IPv4 address can be written as an IPv6 address.
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return !Array.Exists(NotPublic, network => network.Contains(plain))
            || privateNetworks.Any(network => network.Contains(plain))
            || isOwn?.Invoke(plain) == true;
    }

    public bool AllowsRedirectTo(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return redirectHosts.Contains(url.IdnHost, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Connects to the first allowed address of a host that answers.</summary>
    /// <exception cref="ForbiddenTargetException">No address is allowed.</exception>
    /// <exception cref="SocketException">No address answers.</exception>
    public async ValueTask<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(host);
        var addresses = IPAddress.TryParse(host.Trim('[', ']'), out var literal) ? [literal] : await ResolveAsync(host);
        var allowed = Array.FindAll(addresses, Allows);
        if (allowed.Length == 0)
        {
            throw new ForbiddenTargetException(
                addresses.Length == 0
                    ? $"{host} has no address"
                    : $"{host} is at {addresses[0]}, which is not public; {remedy}"
            );
        }

        return await AddressTurns.ConnectAsync(allowed, OpenAsync, cancellation);

        async ValueTask<Socket> OpenAsync(IPAddress address, CancellationToken turn)
        {
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(address, port, turn);
                return socket;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }

    /// <summary>
    /// Each lookup has a thread of its own, and cannot be cancelled. .NET would block a thread of the pool. If the name
    /// server did not answer, a few checks would then keep the process from doing anything else.
    /// </summary>
    private Task<IPAddress[]> ResolveAsync(string host) =>
        Task.Factory.StartNew(
            () => Resolve(host),
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );
}

/// <summary>
/// Parses the settings of <see cref="CheckTargets"/>. The result is null, or an error that says how to write the value.
/// </summary>
public static class TargetWords
{
    /// <param name="text">Such as <c>10.0.0.0/8,fd00::/8</c>.</param>
    public static string? Networks(string text, out IReadOnlyList<IPNetwork> networks)
    {
        ArgumentNullException.ThrowIfNull(text);
        var found = new List<IPNetwork>();
        networks = found;
        foreach (var part in Parts(text))
        {
            if (!IPNetwork.TryParse(part, out var network))
            {
                return $"'{part}' is not a network; write it as 10.0.0.0/8 or fd00::/8, with all host bits zero";
            }

            found.Add(network);
        }

        return null;
    }

    /// <param name="text">Names or addresses, separated by commas.</param>
    public static string? Hosts(string text, out IReadOnlyList<string> hosts)
    {
        ArgumentNullException.ThrowIfNull(text);
        hosts = Parts(text);
        return hosts.FirstOrDefault(static host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } wrong
            ? $"'{wrong}' is not a host; write names or addresses without scheme and port"
            : null;
    }

    private static string[] Parts(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
