using System.Text.RegularExpressions;

namespace Concord.Migration.Input;

/// <summary>Reads .properties as Java does: a key is one text, and may be written twice.</summary>
internal static partial class JavaProperties
{
    /// <summary>Spring begins a new document at a line <c>#---</c>.</summary>
    public static IReadOnlyList<string> Split(string text) => DocumentMark().Split(text);

    internal static IEnumerable<(string Key, string Value)> Read(string text) =>
        Line()
            .Matches(text)
            .Select(static line => (Key: Unescape(line.Groups["key"].Value), Unescape(line.Groups["value"].Value)))
            .Where(static pair => pair.Key.Length > 0);

    /// <summary>A key that is written twice keeps its first position and its last value, as in Java.</summary>
    internal static string WithoutRepeats(string text)
    {
        var lines = Line().Matches(text).ToLookup(KeyOf);
        return Line()
            .Replace(text, line => KeyOf(line) is not { Length: > 0 } key ? line.Value
                : lines[key].First().Index == line.Index ? lines[key].Last().Value
                : "");

        static string KeyOf(Match line) => Unescape(line.Groups["key"].Value);
    }

    private static string Unescape(string text) =>
        Escape()
            .Replace(text, static match => match.Value[1..] switch
                {
                    ['\r' or '\n', ..] => "",
                    ['u', _, ..] => $"{(char)Convert.ToUInt16(match.Value[2..], 16)}",
                    "t" => "\t",
                    "n" => "\n",
                    "r" => "\r",
                    "f" => "\f",
                    var other => other,
                });

    /// <summary>A comment or a setting. A backslash at the end of a line continues a setting, but no comment.</summary>
    [GeneratedRegex(
        @"[#!][^\r\n]*|(?![ \t\f\r\n]|\\[\r\n])(?<key>(?>\\(?:\r\n?|\n)[ \t\f]*|\\.|[^ \t\f\r\n=:\\])*)"
            + @"(?>[ \t\f]|\\(?:\r\n?|\n))*[=:]?[ \t\f]*(?<value>(?>\\\r\n|\\[\s\S]|[^\r\n\\])*)"
    )]
    private static partial Regex Line();

    [GeneratedRegex(@"\\(?:(?:\r\n?|\n)[ \t\f]*|u[0-9A-Fa-f]{4}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex(@"(?<![^\r\n])[#!]---[ \t]*(?![^\r\n])")]
    private static partial Regex DocumentMark();
}
