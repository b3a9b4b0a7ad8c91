using System.Diagnostics.Metrics;

namespace Concord.Admission;

/// <summary>Usage and refusals of each work class and memory pool, from its first use on.</summary>
public static class AdmissionMetrics
{
    public static void Add(Meter meter, AdmissionControl admission)
    {
        Gauge(
            "concord_work_permits",
            "Permits that running requests hold, by work class.",
            ByClass(static one => one.InUse)
        );
        Gauge(
            "concord_work_permits_max",
            "Permits of each work class, which limit how many requests of that kind run at once.",
            ByClass(static one => one.Class.Concurrency)
        );
        Gauge(
            "concord_work_queue_length",
            "Requests that are queued for a permit, by work class.",
            ByClass(static one => one.QueueLength)
        );
        meter.CreateObservableCounter(
            "concord_work_refused_total",
            ByClass(static one => one.Refusals),
            description: "Requests that were refused in the queue, or ended at their work limit."
        );

        Gauge(
            "concord_memory_budget_bytes",
            "Memory in use, for each of the memory pools that protect against overload.",
            ByPool(static one => one.Used)
        );
        Gauge(
            "concord_memory_budget_max_bytes",
            "The size limit of each memory pool.",
            ByPool(static one => one.Limit)
        );
        meter.CreateObservableCounter(
            "concord_memory_budget_refused_total",
            ByPool(static one => one.Refusals),
            description: "Requests for memory that did not fit into the pool, or into the client's share of it."
        );

        void Gauge(string name, string description, Func<IEnumerable<Measurement<long>>> read) =>
            meter.CreateObservableGauge(name, read, description: description);

        Func<IEnumerable<Measurement<long>>> ByClass(Func<FairScheduler, long> read) =>
            () => admission.Schedulers.Select(one => Labelled(read(one), "class", one.Class.Name));

        Func<IEnumerable<Measurement<long>>> ByPool(Func<MemoryBudget, long> read) =>
            () => admission.Budgets.Select(one => Labelled(read(one), "pool", one.Name));
    }

    private static Measurement<long> Labelled(long value, string label, string name) =>
        new(value, new KeyValuePair<string, object?>(label, name));
}
