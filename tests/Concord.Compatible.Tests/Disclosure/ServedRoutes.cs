using Concord.Api;
using Concord.Protocol.V1;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible.Disclosure;

/// <param name="Method">Null if the endpoint takes every HTTP method.</param>
internal sealed record ServedRoute(string Api, string? Method, RouteEndpoint Endpoint)
{
    public string Pattern => Endpoint.RoutePattern.RawText!;

    public override string ToString() => $"{Api}: {Method} {Pattern}";
}

/// <summary>The endpoints of a running server: the method table, the REST API, and those of each adapter.</summary>
internal sealed class ServedRoutes
{
    /// <summary>WaysInTests checks that the other paths of the client port are etcd's API, probes and pages.</summary>
    private static readonly string[] Own = ["/" + MethodTable.Package, "/v1/", "/ofrep/"];

    public ServedRoutes(IServiceProvider server)
    {
        var own = Of("concord", server.GetRequiredService<LazyRoutes>())
            .Where(static route => Own.Any(start => route.Pattern.StartsWith(start, StringComparison.Ordinal)));
        var adapters = server
            .GetServices<ProtocolListener>()
            .Where(static listener => listener.Urls.Count > 0)
            .SelectMany(listener => Of(listener.Name, listener.CreateRoutes(server)));
        All = [.. own.Concat(adapters).OrderBy(static route => route.Endpoint.RoutePattern.InboundPrecedence)];
    }

    /// <summary>The most specific one comes first, as in the router.</summary>
    public List<ServedRoute> All { get; }

    public ServedRoute Find(Sample sample)
    {
        var (method, path) = sample.Route;
        var found = All.Find(route =>
            route.Api == sample.Api
            && (route.Method ?? method) == method
            && new TemplateMatcher(new(route.Endpoint.RoutePattern), []).TryMatch(path, [])
        );
        Assert.True(found is not null, $"No route takes the sample {sample}");
        return found;
    }

    private static IEnumerable<ServedRoute> Of(string api, LazyRoutes routes) =>
        from endpoint in routes.Endpoints.Cast<RouteEndpoint>()
        where !endpoint.RoutePattern.RawText!.Contains("{unimplemented", StringComparison.Ordinal)
        from method in (endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []).DefaultIfEmpty()
        select new ServedRoute(api, method, endpoint);
}
