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
    /// <exception cref="MirrorException">The server must not connect there.</exception>
    public static void Require(ServerOptions options, string url, bool isAccessChecked)
    {
        var allowed = options.MirrorTargets;
        var hosts = MirrorStores.HostsOf(url);
        if (allowed.Count > 0)
        {
            if (hosts.FirstOrDefault(host => !allowed.Contains(host, StringComparer.OrdinalIgnoreCase)) is { } other)
            {
                throw new MirrorException(
                    $"The servers may not keep mirrors at '{other}'.",
                    $"Start them with --mirror-targets {string.Join(',', [.. allowed, other])} to allow it."
                );
            }
        }
        else if (!isAccessChecked && Exposure.OpenForAll(options) is { } open)
        {
            throw new MirrorException(
                $"Anybody who reaches {UrlText.Of(open)} can ask for mirrors, so the server connects to none.",
                $"Switch access control on ('concord auth enable'), "
                    + $"or start the servers with --mirror-targets {string.Join(',', hosts)}."
            );
        }
    }
}
