namespace Concord.Documents.Formats;

/// <param name="Spelling">The key as its document writes it, such as <c>redis.hosts[0]</c>.</param>
/// <param name="Comment">The comment lines directly above the value, and the comment after it.</param>
public readonly record struct KeyNote(string Spelling, string Comment);

/// <summary>What a document tells people about its keys. The parsers drop it, so it is read from the lines.</summary>
public sealed class KeyNotes
{
    /// <summary>It is shown in a row of a table. The document has the rest.</summary>
    private const int CommentCharacters = 500;

    /// <summary>Each line is searched in the value before it, which may be large.</summary>
    private const int CommentLines = 10;

    private readonly ConfigDocument _document;
    private readonly string[] _lines;
    private readonly ILookup<int, FlatSetting> _byLine;
    private readonly Dictionary<string, ConfigValue> _byKey;
    private readonly Dictionary<int, string> _propertyKeys = [];

    /// <param name="settings">All settings of the document.</param>
    public KeyNotes(ConfigDocument document, IReadOnlyList<FlatSetting> settings)
    {
        var text = document.Text;
        (_document, _lines) = (document, text.Split('\n'));
        _byLine = settings.ToLookup(static one => one.Value.Line);
        _byKey = settings.ToDictionary(static one => one.Key, static one => one.Value, KeyText.Identity);
        if (document.Format == ConfigFormat.Properties)
        {
            var positions = new CharPositions();
            foreach (var line in new PropertiesLines(text))
            {
                _propertyKeys[positions.At(text, line.KeyStart).Line] = text[line.KeyStart..line.ValueStart];
            }
        }
    }

    private string[] Markers =>
        _document.Format switch
        {
            ConfigFormat.Properties => ["#", "!"],
            ConfigFormat.Ini => ["#", ";"],
            ConfigFormat.Yaml or ConfigFormat.Toml or ConfigFormat.Env => ["#"],
            ConfigFormat.Json => ["//"],
            _ => [],
        };

    public KeyNote Of(string key)
    {
        // A comment belongs to no single key of a line that has several.
        var value = _byKey.GetValueOrDefault(key);
        if (value.Line < 1 || value.Line > _lines.Length || _byLine[value.Line].Count() > 1)
        {
            return new(Joined(key), "");
        }

        var line = _lines[value.Line - 1];
        var rest = line[Math.Clamp(value.Column - 1, 0, line.Length)..];
        var comment = string.Join(
            '\n',
            Above(value.Line)
                .Append(After(rest, value.Text))
                .Where(static one => one.Length > 0 && !one.StartsWith("concord:", StringComparison.Ordinal))
        );
        return new(Spelling(key, value.Line, rest), Shortened(comment));
    }

    private static string Shortened(string comment) =>
        comment.Length <= CommentCharacters
            ? comment
            : comment[..(CommentCharacters - (char.IsLowSurrogate(comment[CommentCharacters]) ? 1 : 0))] + "…";

    private string Spelling(string key, int line, string rest)
    {
        if (_document.Format == ConfigFormat.Env)
        {
            return rest.Split('=')[0].Trim().Split(' ', '\t')[^1];
        }

        // Escapes and continued lines are harder to read than the key itself.
        return _propertyKeys.GetValueOrDefault(line) is { } written && !written.Contains('\\', StringComparison.Ordinal)
            ? written.Split(['=', ':', ' ', '\t', '\f'], 2)[0]
            : Joined(key);
    }

    /// <summary>A nested key is not written in one piece. TOML and Spring join its parts with dots.</summary>
    private string Joined(string key)
    {
        if (_document.Format != ConfigFormat.Toml && !SpringKeys.IsMarked(_document))
        {
            return key;
        }

        // The dots inside a part would look like separators.
        return key.Contains('.', StringComparison.Ordinal)
            ? key
            : string.Concat(key.Split(KeyText.Separator).Select(Part));

        static string Part(string name, int index) =>
            index == 0 ? name
            : name.Length > 0 && name.All(char.IsAsciiDigit) ? $"[{name}]"
            : $".{name}";
    }

    private Stack<string> Above(int line)
    {
        var previous = line - 1;
        while (previous > 0 && !_byLine.Contains(previous))
        {
            previous--;
        }

        // The last lines of a value can look like a comment.
        var value = _byLine[previous].Select(static one => one.Value.Text).LastOrDefault("");
        var (found, markers) = (new Stack<string>(), Markers);
        for (var above = line - 1; above > previous && found.Count < CommentLines; above--)
        {
            var text = _lines[above - 1].Trim();
            if (
                Array.Find(markers, one => text.StartsWith(one, StringComparison.Ordinal)) is not { } marker
                || value.Contains(text.TrimEnd('"', '\'', '\\'), StringComparison.Ordinal)
            )
            {
                break;
            }

            found.Push(text.TrimStart(marker[0]).Trim());
        }

        return found;
    }

    /// <param name="rest">The line, from its setting on.</param>
    private string After(string rest, string value)
    {
        // In the formats with two markers, a comment has a line of its own.
        if (Markers is not [var marker])
        {
            return "";
        }

        var inValue = value.AsSpan().Count(marker);
        var parts = rest.Split(marker, inValue + 2);
        return parts.Length == inValue + 2 && parts[^2] is [.., ' ' or '\t'] ? parts[^1].Trim() : "";
    }
}
