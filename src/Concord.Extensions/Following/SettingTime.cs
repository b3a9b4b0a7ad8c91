using System.Globalization;

namespace Concord.Extensions.Following;

/// <summary>
/// A time in settings: <c>00:00:10</c> as .NET writes it, or <c>10s</c>, <c>500ms</c>, <c>2m</c>, <c>1h</c>. A number
/// alone is seconds, as on the command line; .NET would read it as days.
/// </summary>
internal static class SettingTime
{
    public const string Advice = "write a time such as 00:00:10 or 10s";

    public static bool TryRead(string text, out TimeSpan time)
    {
        var (number, unit) = text.Trim() switch
        {
            [.. var digits, 'm', 's'] => (digits, TimeSpan.FromMilliseconds(1)),
            [.. var digits, 's'] => (digits, TimeSpan.FromSeconds(1)),
            [.. var digits, 'm'] => (digits, TimeSpan.FromMinutes(1)),
            [.. var digits, 'h'] => (digits, TimeSpan.FromHours(1)),
            var digits => (digits, TimeSpan.FromSeconds(1)),
        };
        if (
            double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count)
            && count <= TimeSpan.MaxValue / unit / 2
        )
        {
            time = count * unit;
            return true;
        }

        return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out time);
    }
}
