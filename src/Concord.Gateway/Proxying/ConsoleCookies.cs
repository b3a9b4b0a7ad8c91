using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Transforms;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Browsers send a cookie to every port of its host name. So a gateway on the host of a server gets the sessions of the
/// console. An instance could use them to act as the visitor, who may be root.
/// </summary>
internal static class ConsoleCookies
{
    public static ValueTask RemoveSessions(RequestTransformContext context)
    {
        var headers = context.ProxyRequest.Headers;
        if (headers.NonValidated.TryGetValues(HeaderNames.Cookie, out var lines) && lines.Any(HasSession))
        {
            var kept = lines.SelectMany(static line => line.Split(';')).Where(static cookie => !IsSession(cookie));
            var text = string.Join(';', kept).Trim();
            headers.Remove(HeaderNames.Cookie);
            if (text.Length > 0)
            {
                headers.TryAddWithoutValidation(HeaderNames.Cookie, text);
            }
        }

        return default;
    }

    private static bool HasSession(string line) =>
        line.Contains("concord-", StringComparison.Ordinal) && line.Split(';').Any(IsSession);

    private static bool IsSession(string cookie) =>
        cookie.AsSpan().TrimStart().StartsWith("concord-session-")
        || cookie.AsSpan().TrimStart().StartsWith("concord-secure-session-");
}
