using Concord.Connectors;
using Concord.Settings;

namespace Concord.Mirrors;

/// <summary>
/// Decides which hosts the server connects to for mirrors. Users who may write reserved keys name these hosts. While
/// access control is on, only the root role may do that. While it is off, anybody who reaches the server may. Such a
/// caller must not be able to use the server to reach closed networks.
/// </summary>
internal static class MirrorTargets
{
    /// <summary>Opens the store with the certificates for mirrors. It follows Redis only to allowed hosts.</summary>
    public static IMirrorStore Open(ServerOptions options, MirrorRecord record) =>
        MirrorStores.Open(record.Url, record.Key, TlsOf(options), host => RequireHost(options, host));

    /// <exception cref="MirrorException">The server must not connect there.</exception>
    public static void Require(ServerOptions options, string url, bool isAccessChecked)
    {
        var hosts = MirrorStores.HostsOf(url);
        foreach (var host in hosts)
        {
            RequireHost(options, host);
        }

        if (isAccessChecked || Exposure.OpenForAll(options) is not { } open)
        {
            return;
        }

        if (TlsOf(options).HasIdentityFor(url))
        {
            throw new MirrorException(
                $"Anybody who reaches {UrlText.Of(open)} can ask for mirrors, so they get no client certificate.",
                "Switch access control on ('concord auth enable')."
            );
        }

        if (options.MirrorTargets.Count == 0)
        {
            throw new MirrorException(
                $"Anybody who reaches {UrlText.Of(open)} can ask for mirrors, so the server connects to none.",
                $"Switch access control on ('concord auth enable'), "
                    + $"or start the servers with --mirror-targets {string.Join(',', hosts)}."
            );
        }
    }

    private static StoreTls TlsOf(ServerOptions options) => new("--mirror-tls", options.MirrorTls);

    private static void RequireHost(ServerOptions options, string host)
    {
        var allowed = options.MirrorTargets;
        if (allowed.Count > 0 && !allowed.Any(pattern => HostPattern.Matches(pattern, host)))
        {
            throw new MirrorException(
                $"The servers may not keep mirrors at '{host}'.",
                $"Start them with --mirror-targets {string.Join(',', [.. allowed, host])} to allow it."
            );
        }
    }
}
