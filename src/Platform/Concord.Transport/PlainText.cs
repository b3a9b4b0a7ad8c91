using System.Globalization;

namespace Concord.Transport;

/// <summary>
/// Writes control characters and direction marks as escapes. Log messages contain names, paths and reasons that users
/// have written, and these characters could change what a terminal shows.
/// </summary>
internal static class PlainText
{
    public static string Of(string text) =>
        !text.Any(IsActive)
            ? text
            : string.Concat(
                text.Select(static one =>
                    IsActive(one) ? string.Create(CultureInfo.InvariantCulture, $"\\u{(int)one:x4}") : one.ToString()
                )
            );

    /// <summary>The console joins several lines to one, so line breaks stay.</summary>
    private static bool IsActive(char one) =>
        (char.IsControl(one) && one != '\n') || one is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
