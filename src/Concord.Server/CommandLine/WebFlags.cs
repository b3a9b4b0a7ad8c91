using System.Net;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>
/// Which web pages may use the server, and which host names are allowed. These flags have the name and the meaning of
/// etcd. A third one names the trusted proxies.
/// </summary>
internal static class WebFlags
{
    /// <summary>Every origin, or every host.</summary>
    public const string Any = "*";

    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "cors",
            "ORIGIN,…",
            "Origins whose web pages may use this server, such as https://ops.example; * for all. Default: none",
            o => string.Join(',', o.Cors),
            static (ref o, text) => Origins(text, ref o)
        ),
        new(
            "host-whitelist",
            "HOST,…",
            "Host names allowed in HTTP requests without TLS; * for all. "
                + "Default: all for programs; for browsers IP addresses, private names and the advertised URLs",
            o => string.Join(',', o.HostWhitelist),
            static (ref o, text) => Hosts(text, ref o)
        ),
        new(
            "trusted-proxies",
            "ADDRESS,…",
            "Addresses or networks (10.0.0.0/8) of proxies. Only their X-Forwarded-For and X-Forwarded-Proto "
                + "headers are accepted. Default: none",
            o => string.Join(',', o.TrustedProxies),
            static (ref o, text) => Proxies(text, ref o)
        ),
    ];

    private static string? Proxies(string text, ref ServerOptions options)
    {
        var networks = new List<IPNetwork>();
        foreach (var item in Items(text))
        {
            // The parser would also take "10.1" for 10.0.0.1.
            var isV6 = item.Contains(':', StringComparison.Ordinal);
            var withLength = item.Contains('/', StringComparison.Ordinal) ? item : $"{item}/{(isV6 ? 128 : 32)}";
            if (!(isV6 || item.AsSpan().Count('.') == 3) || !IPNetwork.TryParse(withLength, out var network))
            {
                return $"'{item}' is not an address or a network; write it as 10.0.0.5, 10.0.0.0/8 or fd00::/8";
            }

            networks.Add(network);
        }

        options = options with { TrustedProxies = networks };
        return null;
    }

    private static string? Origins(string text, ref ServerOptions options)
    {
        var origins = new List<string>();
        foreach (var item in Items(text))
        {
            if (
                item != Any
                && (
                    !Uri.TryCreate(item, UriKind.Absolute, out var url)
                    || url.Scheme is not ("http" or "https")
                    || url.PathAndQuery != "/"
                    || url.UserInfo.Length > 0
                )
            )
            {
                return $"'{item}' is not an origin; write https://HOST[:PORT], or * for every web page";
            }

            origins.Add(item);
        }

        options = options with { Cors = origins };
        return null;
    }

    private static string? Hosts(string text, ref ServerOptions options)
    {
        var hosts = new List<string>();
        foreach (var item in Items(text))
        {
            if (item != Any && Uri.CheckHostName(item.Trim('[', ']')) == UriHostNameType.Unknown)
            {
                return $"'{item}' is not a host name; write names or addresses without a port, or * for every name";
            }

            hosts.Add(item);
        }

        options = options with { HostWhitelist = hosts };
        return null;
    }

    private static string[] Items(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
