using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Concord.Admission;
using Concord.Transport;

namespace Concord.Server.Telemetry;

/// <summary>
/// The metrics that every Prometheus client has for its process, with the names that dashboards use, and some of the
/// runtime. Values that only Linux has are left out on other systems.
/// </summary>
internal static class ProcessInstruments
{
    /// <summary>The directory "fd" has links, and .NET would make two system calls for each connection.</summary>
    private const string DescriptorDirectory = "/proc/self/fdinfo";
    private const string TaskDirectory = "/proc/self/task";

    public static void Add(Meter meter, ConnectionLimit connections, MemoryBudget calls)
    {
        // Reading the start time loads a library that the server needs only for metrics.
        var started = new Lazy<double>(StartSeconds, LazyThreadSafetyMode.PublicationOnly);
        meter.CreateObservableCounter(
            "process_cpu_seconds_total",
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            "s",
            "Processor time used, in user and kernel mode."
        );
        meter.CreateObservableGauge(
            "process_resident_memory_bytes",
            () => Environment.WorkingSet,
            "By",
            "Resident memory of the process."
        );
        meter.CreateObservableGauge(
            "process_virtual_memory_bytes",
            VirtualBytes,
            "By",
            "Size of the process's virtual address space."
        );
        meter.CreateObservableGauge(
            "process_start_time_seconds",
            () => started.Value,
            "s",
            "When the process started, in seconds since 1970."
        );
        OnLinux(meter, "process_threads", "The number of threads, including those of the runtime.", Threads);
        OnLinux(meter, "process_open_fds", "Open file descriptors.", OpenDescriptors);
        OnLinux(meter, "process_max_fds", "The maximum number of file descriptors that the process may open.", () =>
            ProcessLimits.Descriptors
        );
        OnLinux(meter, "os_fd_used", "Open file descriptors.", OpenDescriptors);
        OnLinux(meter, "os_fd_limit", "The maximum number of file descriptors that the process may open.", () =>
            ProcessLimits.Descriptors
        );

        meter.CreateObservableGauge(
            "concord_connections",
            () => (long)connections.Open,
            description: "Connections of clients."
        );
        meter.CreateObservableGauge(
            "concord_connections_max",
            () => (long)connections.Most,
            description: "Connections of clients that may be open at once."
        );
        meter.CreateObservableCounter(
            "concord_connections_refused_total",
            () => connections.Refused,
            description: "Connections that were refused or closed, because too many were open or memory was short."
        );
        meter.CreateObservableGauge(
            "concord_call_memory_bytes",
            () => calls.Used,
            "By",
            "Memory that open calls are counted as using, against concord_call_memory_max_bytes."
        );
        meter.CreateObservableGauge(
            "concord_call_memory_max_bytes",
            () => calls.Limit,
            "By",
            "The memory limit for open calls. Above it, new calls are refused."
        );

        meter.CreateObservableGauge(
            "dotnet_gc_heap_size_bytes",
            () => GC.GetGCMemoryInfo().HeapSizeBytes,
            "By",
            "Managed heap after the last collection."
        );
        meter.CreateObservableCounter(
            "dotnet_gc_pause_seconds_total",
            () => GC.GetTotalPauseDuration().TotalSeconds,
            "s",
            "Time for which garbage collections paused all threads."
        );
        meter.CreateObservableCounter(
            "dotnet_gc_collections_total",
            () =>
                Enumerable
                    .Range(0, GC.MaxGeneration + 1)
                    .Select(generation => new Measurement<long>(
                        GC.CollectionCount(generation),
                        new KeyValuePair<string, object?>(
                            "generation",
                            generation.ToString(CultureInfo.InvariantCulture)
                        )
                    )),
            description: "Garbage collections, by the oldest generation that they collected."
        );
        meter.CreateObservableGauge(
            "dotnet_threadpool_threads",
            () => (long)ThreadPool.ThreadCount,
            description: "Threads of the pool."
        );
        meter.CreateObservableGauge(
            "dotnet_threadpool_queue_length",
            () => ThreadPool.PendingWorkItemCount,
            description: "Work that waits for a thread of the pool."
        );
    }

    private static long? Threads() =>
        OperatingSystem.IsLinux() ? Directory.EnumerateDirectories(TaskDirectory).LongCount() : null;

    private static void OnLinux(Meter meter, string name, string description, Func<long?> read) =>
        meter.CreateObservableGauge<long>(
            name,
            () => read() is { } value ? [new Measurement<long>(value)] : [],
            description: description
        );

    private static double StartSeconds()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1000.0;
    }

    private static long VirtualBytes()
    {
        using var process = Process.GetCurrentProcess();
        return process.VirtualMemorySize64;
    }

    /// <summary>The count excludes the descriptor that reads the list.</summary>
    private static long? OpenDescriptors() =>
        OperatingSystem.IsLinux() ? Directory.EnumerateFileSystemEntries(DescriptorDirectory).LongCount() - 1 : null;
}
