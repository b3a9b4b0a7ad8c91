namespace Concord.Client;

/// <summary>
/// People write <see cref="TimeSpan.MaxValue"/> when they mean "never". Timers refuse that, and sums overflow.
/// </summary>
internal static class LongTimes
{
    /// <summary>The longest time that a timer accepts, almost 50 days.</summary>
    public static readonly TimeSpan TimerMax = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    /// <summary>Some waits of .NET accept less than 25 days. The sum of two such times still fits a timer.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(24);

    public static TimeSpan ForTimer(TimeSpan time) => time < WaitMax ? time : WaitMax;

    /// <summary>Adds two times without an overflow. <paramref name="time"/> must not be negative.</summary>
    public static TimeSpan After(TimeSpan now, TimeSpan time) =>
        now < TimeSpan.MaxValue - time ? now + time : TimeSpan.MaxValue;
}
