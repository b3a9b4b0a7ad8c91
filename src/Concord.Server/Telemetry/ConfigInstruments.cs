using System.Diagnostics.Metrics;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Replica;

namespace Concord.Server.Telemetry;

/// <summary>The metrics of the configuration centre. Their names begin with concord.</summary>
internal static class ConfigInstruments
{
    public static void Add(Meter meter, ConfigHub hub, ConfigStore store)
    {
        meter.CreateObservableGauge(
            "concord_config_connections",
            () => (long)hub.ConnectionCount,
            description: "Streams that follow configurations at this member."
        );
        meter.CreateObservableGauge(
            "concord_config_subscriptions",
            () => (long)hub.SubscriptionCount,
            description: "Subscriptions to configurations at this member."
        );
        meter.CreateObservableGauge(
            "concord_config_views",
            () => (long)hub.ViewCount,
            description: "Distinct configuration views with subscribers. The cost of a change grows with this number."
        );
        meter.CreateObservableCounter(
            "concord_config_releases_total",
            () => store.State().LastRelease().Number,
            description: "Releases that were ever made in this cluster."
        );
        meter.CreateObservableCounter(
            "concord_config_pushes_total",
            () => hub.Pushes.Changes,
            description: "Changes that were written to the connections of subscribers."
        );
        meter.CreateObservableCounter(
            "concord_config_applied_total",
            () => hub.Pushes.Applied,
            description: "Reports from instances that they applied a release."
        );
        meter.CreateObservableCounter(
            "concord_config_rejected_total",
            () => hub.Pushes.Rejected,
            description: "Reports from instances that they rejected a release."
        );
        hub.Pushes.Latency = meter.CreateHistogram(
            "concord_config_push_duration_seconds",
            "s",
            "Time from applying a change on this member to writing it to the connection of a subscriber.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = ReplicaMetrics.Buckets(0.0005, 15) }
        );
    }
}
