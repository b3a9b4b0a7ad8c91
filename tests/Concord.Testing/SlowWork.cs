namespace Concord.Tests;

/// <summary>Each look at the clock takes 20 ms, so time passes with the steps of the work.</summary>
internal sealed class SlowWork : TimeProvider
{
    private long _now;

    public override long GetTimestamp() => Interlocked.Add(ref _now, TimestampFrequency / 50);
}
