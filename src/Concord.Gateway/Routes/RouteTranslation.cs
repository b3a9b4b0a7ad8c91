using System.Net;
using Concord.Gateway.Backends;
using Concord.Gateway.Proxying;
using Concord.Shared.Routing.Gateway;
using Microsoft.AspNetCore.Routing.Patterns;
using Yarp.ReverseProxy.Configuration;

namespace Concord.Gateway.Routes;

/// <summary>Translates routes to the proxy's configuration.</summary>
internal static class RouteTranslation
{
    private const string AnyPath = "/{**all}";

    /// <summary>
    /// Each route gets its own order value: sorted by 'order', then by how specific the path is, then by <see
    /// cref="RouteRanking"/>. With equal values, the framework would answer 500 to a request that matches two routes.
    /// </summary>
    public static IReadOnlyList<RouteConfig> RoutesOf(IEnumerable<GatewayRoute> routes) =>
        [
            .. routes
                .OrderBy(route => route.Order ?? 0)
                .ThenBy(route => RoutePatternFactory.Parse(PathOf(route)).InboundPrecedence)
                .ThenBy(route => route, RouteRanking.Instance)
                .Select(RouteOf),
        ];

    /// <summary>The proxy ignores case in cluster names, and refuses all routes if one is repeated.</summary>
    public static IReadOnlyList<ClusterConfig> ClustersOf(IEnumerable<GatewayRoute> routes) =>
        [.. routes.DistinctBy(ClusterIdOf, StringComparer.OrdinalIgnoreCase).Select(ClusterOf)];

    public static string PathOf(GatewayRoute route) => route.Match.Path.Length > 0 ? route.Match.Path : AnyPath;

    private static RouteConfig RouteOf(GatewayRoute route, int place) =>
        new()
        {
            RouteId = route.Name,
            ClusterId = ClusterIdOf(route),
            Order = place,
            Timeout = route.Timeout,
            Match = new()
            {
                Path = PathOf(route),
                Hosts = route.Match.Hosts.Count > 0 ? route.Match.Hosts : null,
                Methods = route.Match.Methods.Count > 0 ? route.Match.Methods : null,
                Headers = route.Match.Headers.Count > 0 ? [.. route.Match.Headers.Select(HeaderOf)] : null,
            },
            Transforms = [.. TransformsOf(route)],
            Metadata = new Dictionary<string, string>
            {
                [ForwardedPath.StripPrefix] = route.StripPrefix,
                [ForwardedPath.AddPrefix] = route.AddPrefix,
            },
        };

    /// <summary>A cluster without destinations: the backend chooses one for each request.</summary>
    private static ClusterConfig ClusterOf(GatewayRoute route) =>
        new()
        {
            ClusterId = ClusterIdOf(route),
            HttpRequest = new()
            {
                Version = HttpVersion.Version20,
                VersionPolicy =
                    route.Protocol == GatewayProtocol.Grpc
                        ? HttpVersionPolicy.RequestVersionExact
                        : HttpVersionPolicy.RequestVersionOrLower,
                ActivityTimeout = route.IdleTimeout,
            },
        };

    /// <summary>
    /// The idle timeout is a setting of the proxy's cluster. Backends do not depend on it, so routes with different
    /// timeouts share one. The protocol is repeated, because an endpoint may be called 'grpc' too.
    /// </summary>
    private static string ClusterIdOf(GatewayRoute route) =>
        $"{BackendKey.Of(route).Id} {route.Protocol} {route.IdleTimeout}";

    private static RouteHeader HeaderOf(KeyValuePair<string, IReadOnlyList<string>> header) =>
        header.Value.Contains("*")
            ? new() { Name = header.Key, Mode = HeaderMatchMode.Exists }
            : new()
            {
                Name = header.Key,
                Mode = HeaderMatchMode.ExactHeader,
                Values = header.Value,
                IsCaseSensitive = true,
            };

    private static IEnumerable<Dictionary<string, string>> TransformsOf(GatewayRoute route)
    {
        // The framework keeps a trusted load balancer's headers under these names. The service gets them under the
        // usual names.
        foreach (var header in (string[])["X-Original-For", "X-Original-Proto", "X-Original-Host"])
        {
            yield return new() { ["RequestHeaderRemove"] = header };
        }
        // The headers of the route come later, so they win.
        yield return new() { ["X-Forwarded"] = "Set" };
        yield return new() { ["RequestHeaderOriginalHost"] = route.PreserveHost ? "true" : "false" };
        if (!route.PreserveHost)
        {
            // The proxy removes the header only if it equals the decoded host. So it would keep one with 'xn--'.
            yield return new() { ["RequestHeaderRemove"] = "Host" };
        }

        foreach (var (header, value) in route.SetHeaders)
        {
            yield return value.Length > 0
                ? new() { ["RequestHeader"] = header, ["Set"] = value }
                : new() { ["RequestHeaderRemove"] = header };
        }
    }
}
