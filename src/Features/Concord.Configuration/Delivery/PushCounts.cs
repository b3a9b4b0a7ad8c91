using System.Diagnostics.Metrics;

namespace Concord.Configuration.Delivery;

/// <summary>Counts the changes that this member has pushed, and what clients did with them.</summary>
public sealed class PushCounts
{
    private long _changes;
    private long _applied;
    private long _rejected;

    public long Changes => Interlocked.Read(ref _changes);

    public long Applied => Interlocked.Read(ref _applied);

    public long Rejected => Interlocked.Read(ref _rejected);

    /// <summary>Records how long changes waited. Null if it is not wanted.</summary>
    public Histogram<double>? Latency { get; set; }

    /// <summary>This is signalled for every report, and when instances come and go.</summary>
    public InstanceChangeSignal News { get; } = new();

    public void Pushed(TimeSpan took)
    {
        Interlocked.Increment(ref _changes);
        Latency?.Record(took.TotalSeconds);
    }

    public void Told(ApplyReport report)
    {
        Interlocked.Increment(ref report.Applied ? ref _applied : ref _rejected);
        News.Tell();
    }
}
