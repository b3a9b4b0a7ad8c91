using Microsoft.AspNetCore.Http;

namespace Concord.Transport;

/// <summary>Tells browsers from other programs. Only browsers are subject to DNS rebinding.</summary>
public static class BrowserRequests
{
    /// <summary>
    /// A browser adds <c>Origin</c> to web sockets and to all methods but GET and HEAD, and a page cannot prevent that.
    /// A GET without TLS has no such header, so every sign of a browser counts.
    /// </summary>
    public static bool IsFromBrowser(this HttpRequest request)
    {
        var headers = request.Headers;

        // Node's fetch sends a language too. It also sends a mode without a site, which no page can do.
        return headers.Origin.Count > 0
            || headers.Referer.Count > 0
            || headers.ContainsKey("Sec-Fetch-Site")
            || (headers.AcceptLanguage.Count > 0 && !headers.ContainsKey("Sec-Fetch-Mode"))
            || headers.UserAgent.ToString().Contains("Gecko", StringComparison.Ordinal);
    }
}
