using Concord.Api;
using Concord.Api.Errors;
using Concord.Server.CommandLine;
using Concord.Settings;
using Concord.Transport;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Server.Hosting.Web;

/// <summary>
/// Refuses requests of foreign web pages. A browser sends the requests of any page, also to servers that only the
/// user's machine or network can reach. So listening on a local address does not protect a server. Programs other than
/// browsers send no origin and are not affected.
/// </summary>
/// <remarks>
/// Three things distinguish a page from a program: the origin that browsers send, the host name in the request
/// (<see cref="KnownHosts"/>), and the content types that a page may send without a preflight request. Browsers do not
/// use HTTP/2 without TLS, and they send a preflight request before gRPC's content type. So only the origin of a gRPC
/// call is checked, if it has one.
/// </remarks>
internal sealed class WebGate(ServerOptions options, AdmissionMiddleware admission, WebRefusals refusals)
{
    private const string Methods = "POST, GET, OPTIONS, PUT, DELETE, PATCH";
    private const string Headers = "accept, content-type, authorization, concord-author, if-none-match";

    /// <summary>
    /// Whether the request comes from a page of this server. The browser sets this header, and no page can change it.
    /// </summary>
    private const string Site = "Sec-Fetch-Site";

    private static readonly string[] FormTypes =
    [
        "text/plain",
        "multipart/form-data",
        "application/x-www-form-urlencoded",
    ];

    private readonly KnownHosts _hosts = new(options);
    private readonly bool _isAnyWelcome = options.Cors.Contains(WebFlags.Any);
    private readonly HashSet<string> _welcome = options
        .Cors.Where(static one => one != WebFlags.Any)
        .Select(static one => Origin(new(one)))
        .ToHashSet(StringComparer.Ordinal);
    private readonly HashSet<string> _own = options
        .AdvertiseClientUrls.Select(Origin)
        .ToHashSet(StringComparer.Ordinal);

    public RequestDelegate Guard(RequestDelegate next) =>
        http =>
        {
            var request = http.Request;
            var isGrpc =
                HttpProtocol.IsHttp2(request.Protocol)
                && request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;
            if (isGrpc && request.Headers.Origin.Count == 0)
            {
                return next(http);
            }

            var host = HostOf(request);
            if (
                host is null
                || (
                    !isGrpc
                    && http.Features.Get<ITlsHandshakeFeature>() is null
                    && !_hosts.Accepts(host, request.IsFromBrowser())
                )
            )
            {
                return RefuseAsync(
                    http,
                    StatusCodes.Status421MisdirectedRequest,
                    WebRefusals.UnknownHost,
                    $"This server does not accept the host name '{host ?? request.Headers.Host.ToString()}'.",
                    "Use an IP address, start the server with this name in "
                        + "--advertise-client-urls or --host-whitelist, or use https."
                );
            }

            var origin = request.Headers.Origin.ToString();
            var isWelcome =
                _isAnyWelcome
                || (
                    origin.Length > 0
                    && Uri.TryCreate(origin, UriKind.Absolute, out var page)
                    && _welcome.Contains(Origin(page))
                );
            if (!isWelcome && IsForeign(request, origin))
            {
                return RefuseAsync(
                    http,
                    StatusCodes.Status403Forbidden,
                    WebRefusals.ForeignOrigin,
                    $"Web pages of {(origin.Length > 0 ? $"'{origin}'" : "other origins")} may not use this server.",
                    "To allow it, start the server with their origin in --cors."
                );
            }

            var answer = http.Response.Headers;
            if (isWelcome)
            {
                answer.AccessControlAllowMethods = Methods;
                answer.AccessControlAllowHeaders = Headers;
                answer.AccessControlAllowOrigin = _isAnyWelcome ? WebFlags.Any : origin;
                if (!_isAnyWelcome)
                {
                    answer.Vary = "Origin";
                }

                if (HttpMethods.IsOptions(request.Method))
                {
                    return Task.CompletedTask;
                }
            }

            if (!isGrpc)
            {
                // Programs send such content types too (curl -d, StringContent). Of the pages of this server, only the
                // console sends them, and its forms prove where they come from.
                if (
                    !isWelcome
                    && !http.Policy().AcceptsForms
                    && (origin.Length > 0 || request.Headers.ContainsKey(Site))
                    && HttpMethods.IsPost(request.Method)
                    && IsOfForms(request.ContentType)
                )
                {
                    return RefuseAsync(
                        http,
                        StatusCodes.Status415UnsupportedMediaType,
                        WebRefusals.UnknownContentType,
                        $"'{request.ContentType}' is not accepted here.",
                        "Send JSON as application/json."
                    );
                }

                // No page of another server may show an answer in a frame, or load it as a script or a picture.
                answer.XContentTypeOptions = "nosniff";
                answer.XFrameOptions = "SAMEORIGIN";
                answer["Cross-Origin-Resource-Policy"] = isWelcome ? "cross-origin" : "same-origin";
            }

            return next(http);
        };

    /// <summary>Whether a browser sends this request for a page of another server.</summary>
    private bool IsForeign(HttpRequest request, string origin)
    {
        // Browsers send these headers only to local and to encrypted addresses.
        var site = request.Headers[Site].ToString();
        if (origin.Length == 0)
        {
            // Pictures, scripts and frames of a page have no origin and must be refused. Links have none either, but
            // the user wants to follow them.
            return site is "cross-site" or "same-site"
                && !(
                    HttpMethods.IsGet(request.Method)
                    && request.Headers["Sec-Fetch-Mode"] == "navigate"
                    && request.Headers["Sec-Fetch-Dest"] == "document"
                );
        }

        if (site == "same-origin")
        {
            return false;
        }

        // A page cannot set the headers of proxies. The browser would first ask this server, and the answer is no.
        return !Uri.TryCreate(origin, UriKind.Absolute, out var page)
            || !(
                _own.Contains(Origin(page))
                || IsAt(page, request.Host.Value)
                || IsAt(page, request.Headers["X-Forwarded-Host"].ToString().Split(',')[0].Trim())
            );
    }

    /// <summary>The content types that a page can send to any server without a preflight request.</summary>
    private static bool IsOfForms(string? contentType) =>
        contentType is not null
        && Array.Exists(FormTypes, type => contentType.StartsWith(type, StringComparison.OrdinalIgnoreCase));

    /// <summary>Null if the name begins like an international one and cannot be decoded.</summary>
    private static string? HostOf(HttpRequest request)
    {
        try
        {
            return request.Host.Host;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static bool IsAt(Uri page, string? host)
    {
        try
        {
            return host is { Length: > 0 }
                && Uri.TryCreate($"{page.Scheme}://{host}", UriKind.Absolute, out var own)
                && own.IdnHost == page.IdnHost
                && own.Port == page.Port;
        }
        catch (UriFormatException)
        {
            // A name that has no ASCII form belongs to no server.
            return false;
        }
    }

    /// <summary>The origin as browsers write it: without the default port of the scheme.</summary>
    private static string Origin(Uri url) => url.GetLeftPart(UriPartial.Authority);

    private Task RefuseAsync(HttpContext http, int status, string code, string message, string remedy)
    {
        refusals.Count(code);
        return admission.RefuseAsync(http, () => Problems.Of(status, code, message, "", remedy).ExecuteAsync(http));
    }
}
