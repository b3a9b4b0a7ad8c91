using System.Net;
using Concord.Checks;
using Concord.Registry.Model;

namespace Concord.Registry.Checks;

/// <summary>Checks for instances whose clients ask for none, but expect one from their own system.</summary>
public sealed class ImplicitChecks(CheckTargets targets)
{
    /// <exception cref="RegistryException">The servers may not connect there, so a crash is not noticed.</exception>
    public HealthCheck TcpOf(InstanceEndpoint endpoint)
    {
        // The address of a host name is judged at each check.
        if (IPAddress.TryParse(endpoint.Host, out var address) && !targets.Allows(address))
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"A persistent instance needs a health check, and the servers may not connect to {address}.",
                "ip",
                "Register it as ephemeral, or start the servers with --check-private-targets and its network. "
                    + "The metadata concord.check=none registers it without a check."
            );
        }

        return new(
            HealthCheckKind.Tcp,
            endpoint.Authority,
            GrpcService: "",
            TtlSeconds: 0,
            IntervalMs: 3_000,
            RegistryLimits.CheckTimeoutMsDefault,
            SuccessesBeforePassing: 1,
            FailuresBeforeCritical: 3
        );
    }
}
