namespace Concord.Shared.Routing.Gateway;

/// <summary>
/// Decides which route wins if two routes with the same 'order' and the same path match a request. The criteria are, in
/// this order: the route names methods, it names hosts, it names more headers, its hosts are exact. If none of these
/// decides, the name that sorts first wins. So every gateway decides alike and no request fails.
/// </summary>
internal sealed class RouteRanking : IComparer<GatewayRoute>
{
    public static RouteRanking Instance { get; } = new();

    /// <summary>Negative: the first one wins. Paths and 'order' are not looked at.</summary>
    public int Compare(GatewayRoute? x, GatewayRoute? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        return Compare(x.Match, y.Match) is not 0 and var specific ? specific : string.CompareOrdinal(x.Name, y.Name);
    }

    /// <summary>
    /// Whether there can be a request that both match and for which neither is more specific. The paths and 'order' are
    /// the same.
    /// </summary>
    internal static bool CanTie(GatewayMatch x, GatewayMatch y) =>
        Compare(x, y) == 0
        && (x.Methods.Count == 0 || x.Methods.Intersect(y.Methods, StringComparer.OrdinalIgnoreCase).Any())
        && (x.Hosts.Count == 0 || x.Hosts.Any(one => y.Hosts.Any(other => HostPattern.Overlap(one, other))))
        && x.Headers.All(header =>
            !y.Headers.TryGetValue(header.Key, out var values)
            || header.Value.Contains("*")
            || values.Contains("*")
            || header.Value.Intersect(values).Any()
        );

    private static int Compare(GatewayMatch x, GatewayMatch y)
    {
        var methods = (x.Methods.Count == 0).CompareTo(y.Methods.Count == 0);
        var hosts = (x.Hosts.Count == 0).CompareTo(y.Hosts.Count == 0);
        var headers = y.Headers.Count.CompareTo(x.Headers.Count);
        return methods != 0 ? methods
            : hosts != 0 ? hosts
            : headers != 0 ? headers
            : x.Hosts.Any(HostPattern.IsWildcard).CompareTo(y.Hosts.Any(HostPattern.IsWildcard));
    }
}
