using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Transforms;

namespace Concord.Gateway.Proxying;

/// <summary>
/// The Host header of a user. The web server, the router and the HTTP client each accept different ones.
/// </summary>
internal static class HostHeader
{
    /// <summary>The longest name of DNS with a port. The HTTP client keeps each name that TLS has used.</summary>
    private const int CharactersMax = 260;

    /// <summary>The middleware before all that read the host. They fail if they cannot decode an 'xn--'.</summary>
    public static RequestDelegate RefuseUndecodable(RequestDelegate next) =>
        RefuseUndecodable(next, static context => _ = context.Request.Host);

    /// <param name="decode">A step that reads a host, such as the one from a trusted proxy.</param>
    public static RequestDelegate RefuseUndecodable(RequestDelegate next, Action<HttpContext> decode) =>
        context =>
        {
            try
            {
                decode(context);
            }
            catch (ArgumentException)
            {
                // The answer has no body, because the request does not count towards the limits yet.
                context.Response.StatusCode = StatusCodes.Status400BadRequest;
                return Task.CompletedTask;
            }

            return next(context);
        };

    /// <summary>
    /// The web server accepts more hosts than the HTTP client, such as one with port 99999. The client would then use
    /// the address of the instance as the name of TLS, and would send it as another Host header.
    /// </summary>
    /// <returns>Null if the host can be passed on.</returns>
    public static string? FaultOf(string host)
    {
        if (host.Length > CharactersMax)
        {
            return "The host name is too long.";
        }

        using var request = new HttpRequestMessage();
        request.Headers.TryAddWithoutValidation(HeaderNames.Host, host);
        return host.Length > 0 && request.Headers.Host is null ? "The host is invalid." : null;
    }

    /// <summary>The HTTP client sends the address of the instance then, and would send both headers.</summary>
    public static ValueTask RemoveIfEmpty(RequestTransformContext context)
    {
        if (context.ProxyRequest.Headers.Host is null)
        {
            context.ProxyRequest.Headers.Remove(HeaderNames.Host);
        }

        return default;
    }
}
