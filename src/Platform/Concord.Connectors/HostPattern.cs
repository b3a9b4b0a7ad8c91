using System.Net;

namespace Concord.Connectors;

/// <summary>A host, <c>*.DOMAIN</c> or a network. Names are compared as text, and never resolved.</summary>
public static class HostPattern
{
    public static bool IsValid(string pattern) =>
        IPNetwork.TryParse(pattern, out _)
        || Uri.CheckHostName(pattern is ['*', '.', .. var domain] ? domain : pattern) != UriHostNameType.Unknown;

    public static bool Matches(string pattern, string host) =>
        host.Equals(pattern, StringComparison.OrdinalIgnoreCase)
        || (
            IPAddress.TryParse(host, out var address)
                ? IPNetwork.TryParse(pattern, out var network) && network.Contains(address)
                : pattern is ['*', '.', ..] && host.EndsWith(pattern[1..], StringComparison.OrdinalIgnoreCase)
        );
}
