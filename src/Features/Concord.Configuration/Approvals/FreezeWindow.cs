using System.Globalization;
using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Approvals;

/// <summary>
/// A span of wall-clock time: daily (<c>22:00..06:00</c>), weekly (<c>Fri 16:00..Mon 08:00</c>) or once
/// (<c>2027-12-20..2028-01-02</c>). An end without a time includes its whole day.
/// </summary>
/// <param name="Start">Ticks since the start of the period. Tick 0 is a Monday.</param>
/// <param name="Period">Ticks until it repeats.</param>
internal readonly record struct FreezeWindow(long Start, long End, long Period)
{
    private const long Day = TimeSpan.TicksPerDay;
    private const long Once = long.MaxValue;

    private static readonly string[] Weekdays = ["MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"];

    /// <exception cref="ConfigException">It is not a window.</exception>
    public static FreezeWindow Parse(string text) =>
        text.Split("..") is [var from, var to]
        && Point(from, timeWhenMissing: 0) is var (start, period)
        && Point(to, timeWhenMissing: Day) is var (end, endPeriod)
        && period == endPeriod
        && (period == Once ? start < end : start != end && start < period)
            ? new(start, end, period)
            : throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(text)}' is not a freeze window.",
                "freezes",
                "Write START..END, such as '22:00..06:00', 'Fri 16:00..Mon 08:00' or '2027-12-20..2028-01-02'."
            );

    public bool Contains(DateTime wallClock)
    {
        var now = wallClock.Ticks % Period;
        return Start < End ? Start <= now && now < End : Start <= now || now < End;
    }

    private static (long Ticks, long Period)? Point(string text, long timeWhenMissing) =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [var time] when TimeOf(time) is { } ticks => (ticks, Day),
            [var day] => On(day, timeWhenMissing),
            [var day, var time] when TimeOf(time) is { } ticks => On(day, ticks),
            _ => null,
        };

    private static (long Ticks, long Period)? On(string day, long time) =>
        Array.IndexOf(Weekdays, day.ToUpperInvariant()) is >= 0 and var index ? ((index * Day) + time, 7 * Day)
        : DateOnly.TryParseExact(day, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
            ? ((date.DayNumber * Day) + time, Once)
        : null;

    private static long? TimeOf(string text) =>
        text == "24:00" ? Day
        : TimeOnly.TryParseExact(text, "H:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time.Ticks
        : null;
}
