using System.Net;
using Concord.Checks;
using Concord.Registry.Model;

namespace Concord.Registry.Checks;

/// <summary>Checks for instances whose clients ask for none, but expect one from their own system.</summary>
public sealed class ImplicitChecks(CheckTargets targets)
{
    /// <summary>
    /// Null unless the servers may connect there, because a forbidden check would make a working instance critical. A
    /// host name may lead to any address.
    /// </summary>
    public HealthCheck? TcpOf(InstanceEndpoint endpoint) =>
        IPAddress.TryParse(endpoint.Host, out var address) && targets.Allows(address)
            ? new(
                HealthCheckKind.Tcp,
                endpoint.Authority,
                GrpcService: "",
                TtlSeconds: 0,
                IntervalMs: 3_000,
                RegistryLimits.CheckTimeoutMsDefault,
                SuccessesBeforePassing: 1,
                FailuresBeforeCritical: 3
            )
            : null;
}
