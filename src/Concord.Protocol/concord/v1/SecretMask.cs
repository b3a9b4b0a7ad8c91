using System.Text.RegularExpressions;

namespace Concord.Protocol.V1;

/// <summary>
/// What stands for a secret in documents and in everything that people see: <c>(secret-3f9a1c0b7e42)</c>. The digits
/// are random. They name one value of one configuration for ever, so equal masks mean equal values.
/// </summary>
public static partial class SecretMask
{
    public const string Start = "(secret-";

    /// <summary>Stands for a secret that has no mask of its own. It cannot be saved.</summary>
    public const string Hidden = "(secret)";

    /// <summary>Most secrets are exactly one mask, and need no objects for matches.</summary>
    private const int Characters = 21;

    /// <summary>True if the text is a secret, or is built from one.</summary>
    public static bool IsIn(string? text) =>
        text?.Contains(Start, StringComparison.Ordinal) == true && Pattern().IsMatch(text);

    public static IEnumerable<string> AllIn(string text) =>
        !IsIn(text) ? []
        : text.Length == Characters ? [text]
        : Pattern().Matches(text).Select(static match => match.Value);

    public static string Replace(string text, Func<string, string> replacement) =>
        text.Length == Characters && IsIn(text)
            ? replacement(text)
            : Pattern().Replace(text, match => replacement(match.Value));

    /// <summary>The masks are at the odd indexes, and the texts around them at the even ones.</summary>
    public static string[] Split(string text) => Pattern().Split(text);

    [GeneratedRegex(@"(\(secret-[0-9a-f]{12}\))")]
    private static partial Regex Pattern();
}
