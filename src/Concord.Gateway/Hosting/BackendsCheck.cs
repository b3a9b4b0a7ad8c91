using Concord.Extensions;
using Concord.Gateway.Backends;
using Concord.Gateway.Routes;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Concord.Gateway.Hosting;

/// <summary>
/// Unhealthy until the gateway knows its routes and their instances for the first time, so that nobody sends requests
/// too early. A route that is added later delays only its own requests. Degraded if a service has no healthy instance.
/// That is a problem of this service only, and without the gateway all other services would be gone as well.
/// </summary>
internal sealed class BackendsCheck(BackendSet backends, ActiveRoutes routes, ConcordStatus status) : IHealthCheck
{
    private volatile bool _wasReady;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var all = backends.All;
        var data = new Dictionary<string, object> { ["routes"] = routes.Count };
        if (!_wasReady && (routes.AreRefused || status.Views.Any(static view => !view.IsKnown)))
        {
            var reason = routes.AreRefused
                ? "The published routes cannot be used"
                : "No server has sent the routes yet";
            return Task.FromResult(
                HealthCheckResult.Unhealthy($"{reason}, and no earlier ones are known.", data: data)
            );
        }

        var waiting = all.Where(backend => !backend.Ready.IsCompleted)
            .Select(backend => backend.Key.Service)
            .Distinct()
            .ToList();
        _wasReady |= waiting.Count == 0;
        var empty = all.Where(backend => backend.Pool.Healthy == 0)
            .Select(backend => backend.Key.Service)
            .Distinct()
            .ToList();
        return Task.FromResult(
            waiting.Count > 0
                ? new HealthCheckResult(
                    _wasReady ? HealthStatus.Degraded : HealthStatus.Unhealthy,
                    $"The instances of these services are not known yet: {string.Join(", ", waiting)}.",
                    data: data
                )
            : empty.Count > 0
                ? HealthCheckResult.Degraded(
                    $"These services have no healthy instance: {string.Join(", ", empty)}.",
                    data: data
                )
            : HealthCheckResult.Healthy(routes.Count == 0 ? "There are no routes yet." : null, data)
        );
    }
}
