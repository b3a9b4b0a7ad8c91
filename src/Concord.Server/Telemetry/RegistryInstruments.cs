using System.Diagnostics.Metrics;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;

namespace Concord.Server.Telemetry;

/// <summary>The metrics of the service registry. Their names begin with concord.</summary>
internal static class RegistryInstruments
{
    /// <summary>The possible results of a check.</summary>
    private static readonly InstanceState[] Found =
    [
        InstanceState.Passing,
        InstanceState.Warning,
        InstanceState.Critical,
    ];

    private static readonly HealthCheckKind[] Kinds = Enum.GetValues<HealthCheckKind>();

    public static void Add(Meter meter, RegistryHub hub, RegistryMetrics metrics)
    {
        meter.CreateObservableGauge(
            "concord_registry_followers",
            () => (long)hub.FollowerCount,
            description: "Calls that follow instances of services at this member."
        );
        meter.CreateObservableGauge(
            "concord_registry_views",
            () => (long)hub.ViewCount,
            description: "Distinct filters of the watches on instances. The cost of a change grows with this number."
        );
        meter.CreateObservableGauge(
            "concord_registry_instances",
            () =>
                Enum.GetValues<InstanceState>()
                    .Select(state => new Measurement<long>(
                        metrics.Count().ByState[(int)state],
                        new KeyValuePair<string, object?>("state", state.Word())
                    )),
            description: "Instances of all services, by state; the same on every member that is not behind."
        );
        meter.CreateObservableGauge(
            "concord_registry_instances_held",
            () => metrics.Count().Held,
            description: "Instances that do not respond but keep their state, "
                + "because too many instances of their service stopped responding."
        );
        meter.CreateObservableCounter(
            "concord_registry_expired_total",
            () =>
                new Measurement<long>[]
                {
                    new(metrics.ExpiredCritical, new KeyValuePair<string, object?>("outcome", "critical")),
                    new(metrics.ExpiredRemoved, new KeyValuePair<string, object?>("outcome", "removed")),
                },
            description: "Instances that became critical or were removed because their "
                + "time to live ended or their host died. Only the leader counts them."
        );
        ByCheck(
            "concord_registry_checks_total",
            "result",
            "Health checks that this member ran, by kind and result.",
            metrics.Looks
        );
        ByCheck(
            "concord_registry_check_transitions_total",
            "state",
            "Instances whose state the health checks of this member changed, by kind and new state.",
            metrics.Transitions
        );

        void ByCheck(string name, string label, string text, Func<HealthCheckKind, InstanceState, long> value) =>
            meter.CreateObservableCounter(
                name,
                () =>
                    Kinds
                        .Where(static kind => kind != HealthCheckKind.Ttl)
                        .SelectMany(kind =>
                            Found.Select(found => new Measurement<long>(
                                value(kind, found),
                                new KeyValuePair<string, object?>("type", Word(kind)),
                                new KeyValuePair<string, object?>(label, found.Word())
                            ))
                        ),
                description: text
            );
    }

    private static string Word(HealthCheckKind kind) => kind.ToString().ToLowerInvariant();
}
