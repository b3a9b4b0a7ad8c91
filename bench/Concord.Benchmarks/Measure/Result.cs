namespace Concord.Benchmarks.Measure;

/// <summary>
/// One measurement, one line of a results file. Numbers that do not apply are null. Latencies are in milliseconds,
/// memory in mebibytes, processor times in microseconds per operation.
/// </summary>
internal sealed record Result
{
    /// <summary>The name of the measured server, so that the results of several servers can be compared.</summary>
    public string Label { get; init; } = "";

    /// <summary>What was measured. The report compares the same workload of different labels.</summary>
    public required string Workload { get; init; }

    public int? Clients { get; init; }

    public int? Connections { get; init; }

    public long? Operations { get; init; }

    /// <summary>Calls that failed or returned a wrong answer.</summary>
    public long Errors { get; init; }

    public double? PerSecond { get; init; }

    public double? P50 { get; init; }

    public double? P99 { get; init; }

    public double? P999 { get; init; }

    public double? Max { get; init; }

    public double? ServerProcessorMicroseconds { get; init; }

    public double? ClientProcessorMicroseconds { get; init; }

    public double? ServerResidentMebibytes { get; init; }

    /// <summary>The most resident memory that the server has had since its start.</summary>
    public double? ServerPeakMebibytes { get; init; }

    /// <summary>The duration, for a measurement that has only one.</summary>
    public double? Milliseconds { get; init; }

    public DateTimeOffset Time { get; init; }
}
