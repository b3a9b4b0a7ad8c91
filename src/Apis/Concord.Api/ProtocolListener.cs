using Microsoft.AspNetCore.Connections;

namespace Concord.Api;

/// <summary>
/// Addresses with routes of their own, behind the same gates as the client port. The server opens each one that is
/// registered as a service. No route of one listener can be reached through another, so their paths may overlap.
/// </summary>
/// <param name="urls">Without any, the listener costs nothing.</param>
/// <param name="unmatched">The policy for paths that belong to no group of routes.</param>
public sealed class ProtocolListener(
    string name,
    IReadOnlyList<Uri> urls,
    EndpointPolicy unmatched,
    Action<LazyRoutes> map
)
{
    public string Name => name;

    public IReadOnlyList<Uri> Urls => urls;

    /// <summary>It speaks only HTTP/1 without TLS. Otherwise it speaks what the client port does.</summary>
    public bool IsPlainHttp1 { get; init; }

    /// <summary>Serves the connections of a protocol without HTTP, within the limits on all connections.</summary>
    public ConnectionDelegate? ServeConnection { get; init; }

    public LazyRoutes CreateRoutes(IServiceProvider services)
    {
        var routes = new LazyRoutes(services, unmatched);
        map(routes);
        return routes;
    }

    /// <summary>A connection middleware for the addresses of this listener.</summary>
    public ConnectionDelegate Mark(ConnectionDelegate next) =>
        connection =>
        {
            connection.Features.Set(this);
            return next(connection);
        };

    public bool HasAccepted(HttpContext http) => http.Features.Get<ProtocolListener>() == this;
}
