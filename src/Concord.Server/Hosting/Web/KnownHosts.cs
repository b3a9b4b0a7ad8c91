using System.Net;
using Concord.Server.CommandLine;
using Concord.Settings;
using Concord.Shared.Hosts;

namespace Concord.Server.Hosting.Web;

/// <summary>
/// The host names under which the server answers without TLS. The owner of a web page can let the page's host name
/// point to any address, also to this server (DNS rebinding). For the browser the page and the server then have the
/// same origin, and only the host name distinguishes them.
/// </summary>
internal sealed class KnownHosts
{
    private readonly HashSet<string> _names;
    private readonly bool _isAnyKnown;
    private readonly bool _isListComplete;

    public KnownHosts(ServerOptions options)
    {
        _isAnyKnown = options.HostWhitelist.Contains(WebFlags.Any);
        _isListComplete = options.HostWhitelist.Count > 0;
        var names = _isListComplete
            ? options.HostWhitelist
            : options
                .AdvertiseClientUrls.Concat(options.InitialAdvertisePeerUrls)
                .Select(static url => url.Host)
                .Append(Dns.GetHostName());
        _names = names.Select(PrivateNames.Plain).ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    /// <param name="host">The host name in the request without the port. Empty if there is none, which browsers never
    /// do.</param>
    /// <param name="isBrowser">Other programs may use any name, unless the operator has listed the names.</param>
    public bool Accepts(string host, bool isBrowser)
    {
        if (_isAnyKnown || host.Length == 0)
        {
            return true;
        }

        var name = PrivateNames.Plain(host);
        return _names.Contains(name) || (!_isListComplete && (!isBrowser || PrivateNames.Include(name)));
    }
}
