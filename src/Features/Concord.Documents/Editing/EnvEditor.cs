using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>
/// Edits .env files. Two underscores separate the parts of a new key, and values get quotes if a shell needs them.
/// </summary>
internal static partial class EnvEditor
{
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set, Action? checkpoint)
    {
        var lines = EnvReader.LinesOf(text);
        var newline = TextChange.NewLineOf(text);
        return TextChange.Apply(
            text,
            set.Select(pair =>
            {
                checkpoint?.Invoke();
                var name = KeyText.Normalise(pair.Key);
                return
                    lines.FirstOrDefault(line =>
                        KeyText.Identity.Equals(line.Key, name) || KeyText.Identity.Equals(line.Key, pair.Key)
                    )
                        is { End: > 0 } there
                    ? new TextChange(there.ValueStart, there.ValueEnd, Quote(pair.Value))
                    : new(
                        text.Length,
                        text.Length,
                        $"{name.Replace(":", "__", StringComparison.Ordinal)}={Quote(pair.Value)}{newline}",
                        0
                    );
            })
        );
    }

    public static string Remove(string text, IReadOnlyList<string> keys)
    {
        var lines = EnvReader.LinesOf(text);
        var groups = keys.Select(KeyText.Normalise).ToHashSet(KeyText.Identity);
        var removed = lines.FindAll(line => KeyText.Upwards(line.Key).Any(groups.Contains));
        DocumentEditor.CheckFound(keys, removed.Select(static line => line.Key));

        return TextChange.Apply(
            text,
            removed.Select(line => new TextChange(
                text.AsSpan(0, line.Start).LastIndexOf('\n') + 1,
                TextChange.LineEnd(text, line.End),
                ""
            ))
        );
    }

    /// <summary>
    /// Copies those of <paramref name="keys"/> that the text lacks. Each one follows the settings that it follows in
    /// <paramref name="source"/>, because a shell knows only the variables above a line.
    /// </summary>
    public static string CopyMissing(string text, string source, HashSet<string> keys)
    {
        var lines = EnvReader.LinesOf(text);
        var present = lines.ToLookup(static line => line.Key, KeyText.Identity);
        var newline = TextChange.NewLineOf(text);
        var at = lines is [var first, ..] ? text.AsSpan(0, first.Start).LastIndexOf('\n') + 1 : text.Length;
        var changes = new List<TextChange>();
        foreach (var line in EnvReader.LinesOf(source))
        {
            if (present.Contains(line.Key))
            {
                at = Math.Max(at, TextChange.LineEnd(text, present[line.Key].Last().End));
            }
            else if (keys.Contains(line.Key))
            {
                changes.Add(new(at, at, source[line.Start..line.ValueEnd] + newline, 0));
            }
        }

        return TextChange.Apply(text, changes);
    }

    /// <summary>The place of each setting, with its <c>export</c> and its quotes.</summary>
    public static IEnumerable<(string Key, int Start, int End)> Places(string text) =>
        EnvReader.LinesOf(text).Select(static line => (line.Key, line.Start, line.ValueEnd));

    /// <summary>
    /// A shell would replace <c>$word</c> in double quotes, so such a text gets single quotes. A reference needs double
    /// quotes, because it would be plain text in single ones.
    /// </summary>
    private static string Quote(string value)
    {
        if (Plain().IsMatch(value))
        {
            return value;
        }

        if (
            value.AsSpan().ContainsAny('$', '`')
            && !value.AsSpan().ContainsAny('\'', '\r', '\n')
            && !value.Contains("${", StringComparison.Ordinal)
        )
        {
            return $"'{value}'";
        }

        var escaped = Special()
            .ReplaceEach(value, static special => special.ValueSpan[0] switch
                {
                    '\n' => "\\n",
                    '\r' => "\\r",
                    '\t' => "\\t",
                    var other => $"\\{other}",
                });
        return $"\"{escaped}\"";
    }

    /// <summary>What needs a backslash in double quotes. The dollar signs before a brace are Concord's own.</summary>
    [GeneratedRegex(@"[\\""`\n\r\t]|\$(?!\$?\{)", RegexOptions.CultureInvariant)]
    private static partial Regex Special();

    [GeneratedRegex(@"\A[A-Za-z0-9_./:@%+,=-]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex Plain();
}
