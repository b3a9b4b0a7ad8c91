using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Transforms;

namespace Concord.Gateway.Proxying;

/// <summary>
/// With 'Expect: 100-continue' and HTTP/2, the HTTP client can begin to send the body after the final answer. The proxy
/// does not wait for that. The client would then take the body of the next attempt, or that of a later request.
/// </summary>
internal static class ExpectHeader
{
    /// <summary>With TLS, the version is not known yet. The web server sends status 100 at the first read.</summary>
    public static ValueTask RemoveForHttp2(RequestTransformContext context)
    {
        if (
            context.ProxyRequest.VersionPolicy == HttpVersionPolicy.RequestVersionExact
            || context.DestinationPrefix.StartsWith("https:", StringComparison.Ordinal)
        )
        {
            context.ProxyRequest.Headers.Remove(HeaderNames.Expect);
        }

        return default;
    }
}
