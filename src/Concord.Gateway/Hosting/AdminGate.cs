using System.Net;
using Concord.Gateway.Admission;
using Concord.Shared.Hosts;
using Concord.Transport;

namespace Concord.Gateway.Hosting;

/// <summary>
/// Refuses requests from web pages for health and metrics, because these show the names of the services behind the
/// gateway. A browser sends what a page asks it to send, also to addresses that only its own network reaches. Probes
/// and scrapers send no origin and are not affected.
/// </summary>
/// <param name="url">The address as it was given. Its host name is accepted in requests.</param>
internal sealed class AdminGate(Uri url, InstanceSockets instances)
{
    private const string UnknownName =
        "This gateway does not accept this host name. "
        + "Use an IP address, or start the gateway with the name in --listen-admin-url.\n";

    private readonly string[] _names = [PrivateNames.Plain(url.Host), Dns.GetHostName()];

    public RequestDelegate Guard(RequestDelegate next) =>
        context =>
        {
            if (instances.HasMade(context.Connection))
            {
                // Whoever registers an instance can name this address. Kept connections would keep probes out.
                context.Response.Headers.Connection = "close";
                context.Response.StatusCode = StatusCodes.Status403Forbidden;
                return context.Response.WriteAsync("Routes may not lead to this address.\n", context.RequestAborted);
            }

            var request = context.Request;
            var host = PrivateNames.Plain(request.Host.Host);
            var isKnown =
                request.IsHttps
                || !request.IsFromBrowser()
                || host.Length == 0
                || PrivateNames.Include(host)
                || _names.Contains(host, StringComparer.OrdinalIgnoreCase);
            if (isKnown && !IsOfPage(request))
            {
                return next(context);
            }

            var (status, reason) = isKnown
                ? (StatusCodes.Status403Forbidden, "Web pages may not use this address.\n")
                : (StatusCodes.Status421MisdirectedRequest, UnknownName);
            context.Response.StatusCode = status;
            return context.Response.WriteAsync(reason, context.RequestAborted);
        };

    /// <summary>Whether a web page sends the request. Following a link or typing the address is allowed.</summary>
    private static bool IsOfPage(HttpRequest request) =>
        request.Headers.Origin.Count > 0
        || (
            request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
            && request.Headers["Sec-Fetch-Dest"] != "document"
        );
}
