using Concord.Client.Routing;
using Concord.Shared.Routing;

namespace Concord.Gateway.Proxying;

/// <summary>The key that keeps a sender in the same share of a traffic split.</summary>
internal static class RequestSplitKey
{
    /// <summary>Null: chosen at random, also if the request lacks the header, cookie or parameter.</summary>
    /// <param name="service">Part of the key. Otherwise the same users would be the first to get the next version of
    /// every service.</param>
    public static ulong? Request(HttpContext context, SplitKey key, string service)
    {
        var text = key.Kind switch
        {
            SplitKeyKind.Header => context.Request.Headers[key.Name].ToString(),
            SplitKeyKind.Cookie => context.Request.Cookies[key.Name],
            SplitKeyKind.Query => context.Request.Query[key.Name].ToString(),
            SplitKeyKind.Address => context.Connection.RemoteIpAddress?.ToString(),
            _ => null,
        };
        return SplitHash.Of(service, text);
    }
}
