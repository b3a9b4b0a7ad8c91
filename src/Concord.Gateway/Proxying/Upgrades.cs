using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Concord.Gateway.Proxying;

/// <summary>Requests for another protocol. The proxy passes on WebSockets, and all that begins with 'SPDY/'.</summary>
internal static class Upgrades
{
    private const string WebSocket = "websocket";
    private const string Spdy = "SPDY/";

    /// <summary>
    /// The middleware before the router. The proxy sends an upgrade as GET, whatever its method was. So the route must
    /// be chosen for GET too.
    /// </summary>
    public static Task RouteAsGetAsync(HttpContext context, RequestDelegate next)
    {
        if (IsPassedOn(context))
        {
            context.Request.Method = HttpMethods.Get;

            // The proxy sends no body. With a length, the request would fail and count against the instance.
            context.Request.ContentLength = null;
        }
        else
        {
            // With 'SPDY/3, h2c', an instance could switch to HTTP/2. No route would apply to the later requests.
            context.Request.Headers.Remove(HeaderNames.Upgrade);
        }

        return next(context);
    }

    private static bool IsPassedOn(HttpContext context)
    {
        if (context.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true } connect)
        {
            return WebSocket.Equals(connect.Protocol, StringComparison.OrdinalIgnoreCase);
        }

        var wanted = context.Request.Headers.Upgrade.ToString();
        return context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
            && (wanted.Equals(WebSocket, StringComparison.OrdinalIgnoreCase) || IsOnlySpdy(wanted));
    }

    private static bool IsOnlySpdy(string wanted) =>
        wanted.StartsWith(Spdy, StringComparison.OrdinalIgnoreCase)
        && wanted.Skip(Spdy.Length).All(static c => char.IsAsciiDigit(c) || c == '.');
}
