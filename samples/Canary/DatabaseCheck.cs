using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Canary;

/// <summary>Stands for a database with a limit that the validation of the options does not know.</summary>
internal sealed class DatabaseCheck(IOptionsMonitor<PoolOptions> pool) : IHealthCheck
{
    private const int ConnectionsMax = 100;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            pool.CurrentValue.Size <= ConnectionsMax
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Unhealthy("too many connections")
        );
}
