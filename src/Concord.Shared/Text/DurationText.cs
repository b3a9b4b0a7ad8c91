using System.Buffers;
using System.Globalization;

namespace Concord.Shared.Text;

/// <summary>
/// Durations as people write them: numbers with units, such as <c>500ms</c>, <c>1.5s</c>, <c>1h30m</c> or <c>7d</c>.
/// This is the syntax of Go, and so of etcd and Consul, with days but without signs and units below a millisecond.
/// </summary>
internal static class DurationText
{
    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>False if the text is not a duration, or if it is longer than <paramref name="longest"/>.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, TimeSpan longest, out TimeSpan time)
    {
        time = TimeSpan.Zero;
        do
        {
            var number = text.IndexOfAnyExcept(NumberCharacters) is var end and >= 0 ? text[..end] : text;
            text = text[number.Length..];
            var unit = text.IndexOfAny(NumberCharacters) is var next and >= 0 ? text[..next] : text;
            text = text[unit.Length..];
            var unitTicks = TicksOf(unit);
            if (
                unitTicks == 0
                || !decimal.TryParse(
                    number,
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out var count
                )
                || count > (decimal)(longest - time).Ticks / unitTicks
            )
            {
                time = TimeSpan.Zero;
                return false;
            }

            time += TimeSpan.FromTicks((long)(count * unitTicks));
        } while (!text.IsEmpty);
        return true;
    }

    /// <summary>The same as <see cref="TryParse"/>, but a number alone means seconds.</summary>
    public static bool TryParseOrSeconds(string text, TimeSpan longest, out TimeSpan time) =>
        TryParse(text.Any(char.IsAsciiLetter) ? text : text + "s", longest, out time);

    public static string Of(TimeSpan time) =>
        time < TimeSpan.FromSeconds(1) ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0}ms")
        : time < TimeSpan.FromHours(1) ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0}s")
        : string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours:0}h");

    private static long TicksOf(ReadOnlySpan<char> unit) =>
        unit switch
        {
            "d" => TimeSpan.TicksPerDay,
            "h" => TimeSpan.TicksPerHour,
            "m" => TimeSpan.TicksPerMinute,
            "s" => TimeSpan.TicksPerSecond,
            "ms" => TimeSpan.TicksPerMillisecond,
            _ => 0,
        };
}
