using Concord.Shared.Routing.Gateway;

namespace Concord.Gateway.Backends;

/// <summary>Routes with equal keys share a backend: instances, their measured health, and the retry budget.</summary>
/// <param name="Endpoint">The name of the endpoint that the instances have. Empty: the first one that fits the
/// protocol.</param>
/// <param name="RetryPercent">The retry budget in percent.</param>
internal sealed record BackendKey(
    string Service,
    string Endpoint,
    GatewayProtocol Protocol,
    string Balancing,
    int RetryPercent
)
{
    public static BackendKey Of(GatewayRoute route) =>
        new(route.Service, route.Endpoint, route.Protocol, route.Balancing, route.Retries.BudgetPercent);

    /// <summary>The name of the proxy's cluster, also shown in metrics and logs.</summary>
    public string Id =>
        string.Join(
            '/',
            [
                Service,
                .. Endpoint.Length > 0 ? [Endpoint] : (string[])[],
                .. Protocol == GatewayProtocol.Grpc ? ["grpc"] : (string[])[],
                Balancing,
                $"{RetryPercent}",
            ]
        );
}
