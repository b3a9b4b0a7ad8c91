using System.Globalization;
using Concord.Shared.Text;

namespace Concord.Extensions.Following;

/// <summary>
/// A time in settings: <c>00:00:10</c> as .NET writes it, or <c>10s</c>, <c>500ms</c>, <c>2m</c>, <c>1h</c>. A number
/// alone is seconds, as on the command line; .NET would read it as days.
/// </summary>
internal static class SettingTime
{
    public const string Advice = "write a time such as 00:00:10 or 10s";

    public static bool TryRead(string text, out TimeSpan time) =>
        DurationText.TryParseOrSeconds(text.Trim(), TimeSpan.MaxValue, out time)
        || TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out time);
}
