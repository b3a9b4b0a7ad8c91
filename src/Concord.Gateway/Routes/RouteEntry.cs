using Concord.Gateway.Backends;
using Concord.Gateway.Proxying;
using Concord.Shared.Routing.Gateway;

namespace Concord.Gateway.Routes;

/// <summary>A route in use, with everything that its requests need.</summary>
/// <param name="Rate">Null: the route has no rate limit.</param>
internal sealed record RouteEntry(GatewayRoute Route, Backend Backend, RateWindow? Rate)
{
    /// <summary>Limits the log lines when many requests fail.</summary>
    public WarningThrottle Warnings { get; } = new();
}
