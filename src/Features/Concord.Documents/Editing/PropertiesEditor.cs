using System.Globalization;
using System.Text;
using Concord.Documents.Formats;

namespace Concord.Documents.Editing;

/// <summary>
/// Edits .properties documents line by line. Java reads these files as ISO 8859-1 by default, so other characters are
/// written as escapes. If the document has such characters already, its readers know UTF-8, and they are written as
/// they are.
/// </summary>
public static class PropertiesEditor
{
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set)
    {
        var asciiOnly = Ascii.IsValid(text);
        var lines = new Dictionary<string, PropertiesLine>(KeyText.Identity);
        foreach (var line in new PropertiesLines(text))
        {
            lines.TryAdd(KeyOf(line), line);
        }

        var newline = TextChange.NewLineOf(text);

        // Apollo's clients for .NET take keys as they are written.
        var usesColons =
            lines.Values.Where(static one => one.Key.Count > 1).ToList() is [_, ..] nested
            && nested.TrueForAll(one =>
                text.AsSpan(one.KeyStart..one.ValueStart).Contains("\\:", StringComparison.Ordinal)
            );
        var changes = new List<TextChange>();
        var groups = set.Any(static pair => pair.Key.AsSpan().ContainsAnyInRange('0', '9')) ? GroupsOf(text) : [];
        foreach (var (key, value) in set)
        {
            var written = EscapeValue(value, asciiOnly);
            if (lines.TryGetValue(KeyText.Normalise(key), out var line) || lines.TryGetValue(key, out line))
            {
                var separated =
                    line.ValueStart > line.KeyStart && text[line.ValueStart - 1] is '=' or ':' or ' ' or '\t' or '\f';
                changes.Add(new(line.ValueStart, line.ValueEnd, (separated ? "" : "=") + written));
            }
            else
            {
                var name =
                    usesColons && KeyText.Normalise(key).Split(KeyText.Separator) is var parts && !parts.Any(IsNumber)
                        ? Escaped(KeyText.Normalise(key), asciiOnly)
                        : KeyIn(groups, KeyText.Normalise(key), asciiOnly, SpringKeys.IsMarked(text));
                changes.Add(new(text.Length, text.Length, $"{name}={written}{newline}", 0));
            }
        }

        return TextChange.Apply(text, changes);
    }

    public static string Remove(string text, IReadOnlyList<string> keys)
    {
        var missing = keys.ToDictionary(KeyText.Normalise, static key => key, KeyText.Identity);
        var groups = missing.Keys.ToHashSet(KeyText.Identity);
        var changes = new List<TextChange>();
        foreach (var line in new PropertiesLines(text))
        {
            if (KeyText.Upwards(KeyOf(line)).FirstOrDefault(groups.Contains) is { } group)
            {
                missing.Remove(group);
                changes.Add(new(line.Start, line.End, ""));
            }
        }

        return missing.Count > 0
            ? throw DocumentEditor.NotThere(missing.First().Value)
            : TextChange.Apply(text, changes);
    }

    /// <summary>
    /// Writes a new key: with dots between its parts, and special characters escaped. A number becomes an index if the
    /// document has a list there, or if it is 0 and begins a new list. Otherwise it is a name, as in <c>errors.404</c>.
    /// </summary>
    /// <param name="groups">
    /// The groups from <see cref="GroupsOf"/>. This method adds the groups that the key creates.
    /// </param>
    private static string KeyIn(Dictionary<string, bool> groups, string key, bool asciiOnly, bool hasSpringKeys)
    {
        var output = new StringBuilder();
        string? group = null;
        foreach (var part in key.Split(KeyText.Separator))
        {
            var isIndex =
                group is not null
                && IsNumber(part)
                && (groups.TryGetValue(group, out var isList) ? isList : part == "0");
            if (group is not null)
            {
                groups.TryAdd(group, isIndex);
            }

            if (isIndex)
            {
                output.Append('[').Append(part).Append(']');
            }
            else if (hasSpringKeys && part.StartsWith('['))
            {
                output.Append(EscapeKey(part, asciiOnly));
            }
            else if (hasSpringKeys && SpringKeys.Written(part) != part)
            {
                // The escapes tell these brackets from the author's: see SpringKeys.AddedBrackets.
                output.Append(@"\[").Append(EscapeKey(part, asciiOnly)).Append(@"\]");
            }
            else
            {
                EscapePart(part, output.Length > 0 ? output.Append('.') : output, asciiOnly);
            }

            group = KeyText.Join(group, part);
        }

        groups.TryAdd(group!, false);
        return output.ToString();
    }

    /// <summary>The keys that are not empty, each with whether it is a list.</summary>
    private static Dictionary<string, bool> GroupsOf(string text)
    {
        var groups = new Dictionary<string, bool>(KeyText.Identity);
        Add(PropertiesReader.Read(text, new DocumentTree(keepsReferences: false, isNew: false)), null);
        return groups;

        void Add(ConfigNode node, string? key)
        {
            if (key is not null && !node.IsEmpty)
            {
                groups.TryAdd(key, node.IsList);
            }

            foreach (var child in node.Children)
            {
                Add(child, KeyText.Join(key, child.Name));
            }
        }
    }

    /// <summary>Escapes only what Java needs, so that it reads exactly this key.</summary>
    public static string EscapeKey(string key, bool asciiOnly = true)
    {
        var output = new StringBuilder();
        foreach (var c in key)
        {
            if (c is '.' or '[' or ']')
            {
                output.Append(c);
            }
            else
            {
                EscapePart(char.ToString(c), output, asciiOnly);
            }
        }

        return output.ToString();
    }

    private static string Escaped(string key, bool asciiOnly)
    {
        var output = new StringBuilder();
        EscapePart(key, output, asciiOnly);
        return output.ToString();
    }

    private static bool IsNumber(string part) => part.All(char.IsAsciiDigit);

    public static void EscapePart(string part, StringBuilder output, bool asciiOnly = true)
    {
        foreach (var c in part)
        {
            if (c is '.' or '=' or ':' or ' ' or '\\' or '[' or ']' or '#' or '!')
            {
                output.Append('\\');
            }

            Append(c, output, asciiOnly);
        }
    }

    public static string EscapeValue(string value, bool asciiOnly = true)
    {
        var output = new StringBuilder(value.Length);
        foreach (var c in value)
        {
            switch (c)
            {
                case '\\':
                    output.Append("\\\\");
                    break;
                case '\n':
                    output.Append("\\n");
                    break;
                case '\r':
                    output.Append("\\r");
                    break;
                case '\t':
                    output.Append("\\t");
                    break;
                case ' ' when output.Length == 0:
                    output.Append("\\ ");
                    break;
                default:
                    Append(c, output, asciiOnly);
                    break;
            }
        }

        return output.ToString();
    }

    private static void Append(char c, StringBuilder output, bool asciiOnly)
    {
        if (char.IsControl(c) || (asciiOnly && !char.IsAscii(c)))
        {
            output.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
        }
        else
        {
            output.Append(c);
        }
    }

    private static string KeyOf(PropertiesLine line) =>
        string.Join(KeyText.Separator, line.Key.Select(static segment => segment.Name));
}
