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

    /// <summary>This is signalled for every push and report, and when instances come and go.</summary>
    public InstanceChangeSignal News { get; } = new();

    /// <summary>Gets the release of each rejection. It must not block.</summary>
    internal Action<long>? OnRejection { get; set; }

    public void Pushed(TimeSpan took)
    {
        News.Tell();
        Interlocked.Increment(ref _changes);
        Latency?.Record(took.TotalSeconds);
    }

    public void Told(ApplyReport report)
    {
        Interlocked.Increment(ref report.Applied ? ref _applied : ref _rejected);
        News.Tell();
        if (!report.Applied)
        {
            OnRejection?.Invoke(report.Release);
        }
    }
}
