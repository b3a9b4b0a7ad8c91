using System.Net;

namespace Concord.Server.Hosting.Web;

/// <summary>
/// Gives a request from a trusted proxy the address and the scheme of the proxy's client. It runs before everything
/// that reads them.
/// </summary>
internal sealed class TrustedProxies(IReadOnlyList<IPNetwork> networks)
{
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Connection.RemoteIpAddress is { } peer && IsTrusted(peer))
        {
            var headers = http.Request.Headers;
            var hops = headers.GetCommaSeparatedValues("X-Forwarded-For");

            // Each proxy appends its peer. What comes before the last untrusted address is that client's own claim.
            var followed = 0;
            while (followed < hops.Length && IsTrusted(peer) && IPEndPoint.TryParse(hops[^(followed + 1)], out var hop))
            {
                peer = hop.Address;
                followed++;
            }

            http.Connection.RemoteIpAddress = peer;

            // Some proxies append to this header too, and others pass the first value on.
            if (headers.GetCommaSeparatedValues("X-Forwarded-Proto") is { Length: > 0 } schemes)
            {
                var scheme = schemes[^Math.Clamp(followed, 1, schemes.Length)];
                http.Request.IsHttps = scheme.Equals(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase);
            }
        }

        return next(http);
    }

    private bool IsTrusted(IPAddress address) =>
        networks.Any(network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));
}
