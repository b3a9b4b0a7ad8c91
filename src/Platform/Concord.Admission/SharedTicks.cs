namespace Concord.Admission;

/// <summary>
/// Lets the timers of background work fire at the same moments. Waking the threads costs more than the work of an idle
/// server, and timers that fire together wake them once.
/// </summary>
public static class SharedTicks
{
    /// <summary>Timers may fire a few milliseconds early. Such a timer must not fire again for the same tick.</summary>
    private static readonly TimeSpan Early = TimeSpan.FromMilliseconds(20);

    /// <summary>The time until the clock is at the next multiple of the interval.</summary>
    public static TimeSpan UntilTick(this TimeProvider time, TimeSpan interval)
    {
        // The timers of .NET use this coarse clock. With a finer one, they would fire milliseconds after each other.
        var now =
            Early
            + (
                time == TimeProvider.System
                    ? TimeSpan.FromMilliseconds(Environment.TickCount64)
                    : time.GetElapsedTime(0)
            );
        return interval + Early - TimeSpan.FromTicks(now.Ticks % interval.Ticks);
    }

    /// <summary>Waits until the clock is at the next multiple of the interval.</summary>
    public static Task NextTickAsync(this TimeProvider time, TimeSpan interval, CancellationToken cancellation) =>
        Task.Delay(time.UntilTick(interval), time, cancellation);
}
