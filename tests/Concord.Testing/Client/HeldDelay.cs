namespace Concord.Tests.Client;

/// <summary>
/// The system's clock, except that a delay of <see cref="Duration"/> lasts until the test ends it. Heartbeats and other
/// timers go on meanwhile.
/// </summary>
internal sealed class HeldDelay : TimeProvider
{
    private readonly TaskCompletionSource _ended = new();

    /// <summary>No other timer has this duration.</summary>
    public static TimeSpan Duration { get; } = TimeSpan.FromMilliseconds(12_345);

    public void End() => _ended.SetResult();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime != Duration)
        {
            return base.CreateTimer(callback, state, dueTime, period);
        }

        var timer = base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        _ = _ended.Task.ContinueWith(_ => timer.Change(TimeSpan.Zero, period), TaskScheduler.Default);
        return timer;
    }
}
