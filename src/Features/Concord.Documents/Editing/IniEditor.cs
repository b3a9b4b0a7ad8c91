using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>
/// Edits INI line by line. A new key goes to the end of its section. If there is no such section, it is added.
/// </summary>
internal static class IniEditor
{
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set, Action? checkpoint)
    {
        var (lines, sections) = Read(text);
        var newline = TextChange.NewLineOf(text);
        var changes = new List<TextChange>();
        var made = new HashSet<string>(KeyText.Identity);
        foreach (var (key, value) in set)
        {
            checkpoint?.Invoke();
            if (value.AsSpan().ContainsAny('\r', '\n'))
            {
                throw DocumentEditor.CannotEdit(
                    $"The value of '{ConfigNames.Shorten(key)}' has several lines. "
                        + $"A value in an INI file has only one.",
                    "set"
                );
            }

            var name = KeyText.Normalise(key);
            if (
                lines.FirstOrDefault(line =>
                    KeyText.Identity.Equals(line.Key, name) || KeyText.Identity.Equals(line.Key, key)
                ) is
                { End: > 0 } there
            )
            {
                changes.Add(new(there.ValueStart, there.ValueEnd, Quote(value)));
                continue;
            }

            var section = KeyText.Upwards(name).Skip(1).FirstOrDefault(sections.ContainsKey, "");
            var last = name.LastIndexOf(KeyText.Separator);
            if (section.Length == 0 && last > 0)
            {
                section = name[..last];
                sections.Add(section, text.Length);
                made.Add(section);
                changes.Add(new(text.Length, text.Length, $"[{section}]{newline}", 0));
            }

            // New sections come after the keys that are added to the last existing section.
            changes.Add(
                new(
                    sections[section],
                    sections[section],
                    $"{(section.Length == 0 ? name : name[(section.Length + 1)..])}={Quote(value)}{newline}",
                    made.Contains(section) ? 0 : 1
                )
            );
        }

        return TextChange.Apply(text, changes);
    }

    /// <summary>Removes the lines of keys, and the headers of sections that are empty then.</summary>
    public static string Remove(string text, IReadOnlyList<string> keys)
    {
        var (lines, _) = Read(text);
        var groups = keys.Select(KeyText.Normalise).ToHashSet(KeyText.Identity);
        var removed = lines.FindAll(line => line.ValueStart > 0 && KeyText.Upwards(line.Key).Any(groups.Contains));
        DocumentEditor.CheckFound(keys, removed.Select(static line => line.Key));

        var left = lines
            .Where(static line => line.ValueStart > 0)
            .Except(removed)
            .Select(static line => line.Section)
            .ToHashSet(KeyText.Identity);
        var emptied = removed
            .Select(static line => line.Section)
            .Except(left, KeyText.Identity)
            .ToHashSet(KeyText.Identity);
        var heads = lines.Where(line => line.ValueStart == 0 && emptied.Contains(line.Section));
        return TextChange.Apply(
            text,
            removed.Concat(heads).Select(static line => new TextChange(line.Start, line.End, ""))
        );
    }

    /// <summary>The place of each value, with its quotes.</summary>
    public static IEnumerable<(string Key, int Start, int End)> Places(string text) =>
        Read(text)
            .Lines.Where(static line => line.ValueStart > 0)
            .Select(static line => (line.Key, line.ValueStart, line.ValueEnd));

    /// <param name="ValueStart">0 for the header of a section.</param>
    private readonly record struct Line(string Section, string Key, int Start, int ValueStart, int ValueEnd, int End);

    /// <summary>
    /// The lines with keys and headers, and the place after the last line of each section. The part before the first
    /// header is a section without a name.
    /// </summary>
    private static (List<Line> Lines, Dictionary<string, int> Sections) Read(string text)
    {
        var lines = new List<Line>();
        var sections = new Dictionary<string, int>(KeyText.Identity);
        var section = "";
        for (int start = 0, end; start < text.Length; start = end)
        {
            end = LineEnd(text, start);
            var line = text.AsSpan(start, end - start).Trim();
            if (line.IsEmpty || line[0] is ';' or '#' or '/')
            {
                continue;
            }

            var equals = text.IndexOf('=', start, end - start);
            if (line[0] == '[' && line[^1] == ']')
            {
                // The part before the first header ends here.
                sections.TryAdd("", start);
                section = line[1..^1].Trim().ToString();
                lines.Add(new(section, "", start, 0, 0, end));
            }
            else if (equals >= 0)
            {
                var value = text.AsSpan(equals + 1, end - equals - 1);
                var from = equals + 1 + (value.Length - value.TrimStart().Length);
                lines.Add(
                    new(
                        section,
                        KeyText.Join(section.Length == 0 ? null : section, text[start..equals].Trim()),
                        start,
                        Math.Min(from, equals + 1 + value.TrimEnd().Length),
                        equals + 1 + value.TrimEnd().Length,
                        end
                    )
                );
            }

            sections[section] = end;
        }

        sections.TryAdd("", text.Length);
        return (lines, sections);
    }

    /// <summary>
    /// A single carriage return ends a line too, as in <see cref="IniReader"/>. Otherwise a comment could be a key or a
    /// section here, and the limits of the reader would not apply to it.
    /// </summary>
    private static int LineEnd(string text, int start)
    {
        var length = text.AsSpan(start).IndexOfAny('\r', '\n');
        return length < 0 ? text.Length : start + length + (text.AsSpan(start + length) is ['\r', '\n', ..] ? 2 : 1);
    }

    /// <summary>The reader removes white space at both ends and one pair of quotes.</summary>
    private static string Quote(string value) =>
        value.Length > 0 && (value != value.Trim() || value is ['"', .., '"']) ? $"\"{value}\"" : value;
}
