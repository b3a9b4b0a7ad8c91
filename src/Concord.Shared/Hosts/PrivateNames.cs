using System.Net;

namespace Concord.Shared.Hosts;

/// <summary>
/// Host names that no web page in the internet can have. The owner of a page can point its name to any address, even to
/// one that only the visitor's machine reaches (DNS rebinding). Then only the name shows that a request comes from this
/// page.
/// </summary>
internal static class PrivateNames
{
    /// <summary>
    /// Nobody can register a name below these for a page in the internet: RFC 6761, RFC 8375, ICANN's reservation of
    /// .internal, and the names of services within Kubernetes.
    /// </summary>
    private static readonly string[] Domains = [".localhost", ".internal", ".home.arpa", ".cluster.local", ".svc"];

    /// <param name="host">A result of <see cref="Plain"/>. It can be an address.</param>
    public static bool Include(string host) =>
        !host.Contains('.')
        || IPAddress.TryParse(host, out _)
        || Array.Exists(Domains, domain => host.EndsWith(domain, StringComparison.OrdinalIgnoreCase));

    /// <summary>Removes surrounding characters that do not change the meaning of a name.</summary>
    public static string Plain(string host) => host.StartsWith('[') ? host.Trim('[', ']') : host.TrimEnd('.');
}
