using System.Globalization;
using System.Text;
using System.Text.Json;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>One entry of an application's imports: a configuration of another application.</summary>
public sealed record Import(string Application, string Name)
{
    public override string ToString() => Name == ConfigNames.DefaultName ? Application : $"{Application}/{Name}";
}

/// <summary>
/// Reads the reserved configuration <c>imports</c>: a list of <c>APP[/NAME]</c>, lowest layer first, as a JSON array, a
/// YAML list, or lines of text with <c>#</c> comments. The imports of an imported application do not count, so
/// <c>explain</c> always fits on one page.
/// </summary>
public static class Imports
{
    public static IReadOnlyList<Import> Parse(ConfigDocument document, string application)
    {
        ConfigDocument.CheckSize(document.Text.Length);
        var entries = document.Format switch
        {
            ConfigFormat.Json or ConfigFormat.Yaml => ReadList(document),
            ConfigFormat.Text => ReadLines(document.Text),
            _ => throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownFormat,
                    $"Imports cannot be written as {document.Format.Word()}.",
                    "document.format",
                    "Write them as a JSON array, a YAML list, or text with one APP[/NAME] per line."
                )
            ),
        };
        if (entries.Count > ConfigLimits.ImportsPerApplication)
        {
            throw DocumentTree.TooLarge(
                $"{entries.Count} imports; at most {ConfigLimits.ImportsPerApplication} are allowed.",
                "Put settings that are always imported together into one shared application."
            );
        }

        var imports = new List<Import>();
        foreach (var (text, line) in entries)
        {
            var import = ParseEntry(text, line, application);
            imports.Add(
                imports.Contains(import)
                    ? throw Malformed(
                        $"'{import}' is imported twice.",
                        "List it only once. Later imports override earlier ones.",
                        line
                    )
                    : import
            );
        }

        return imports;
    }

    private static Import ParseEntry(string text, int line, string application)
    {
        var parts = text.Trim().Split('/');
        if (parts.Length > 2)
        {
            throw Malformed(
                $"'{ConfigNames.Shorten(text)}' does not name a shared configuration.",
                "Write APP or APP/NAME; the environment is that of the importing application.",
                line
            );
        }

        try
        {
            var import = new Import(
                ConfigNames.Application(parts[0], DocumentTree.DocumentField),
                ConfigNames.Name(parts.Length == 2 ? parts[1] : "", DocumentTree.DocumentField)
            );
            return import.Application == application || import.Name == ConfigNames.ImportsName
                ? throw Malformed(
                    $"'{import}' cannot be imported here.",
                    "Import only configurations of other applications that contain settings. "
                        + "To use several configurations of one application, request them by name.",
                    line
                )
                : import;
        }
        catch (ConfigException e) when (e.Error.Line == 0)
        {
            throw new ConfigException(e.Error with { Line = line, Column = 1 }, e);
        }
    }

    /// <summary>LINQ would collect the lines in pooled arrays, and each thread would keep megabytes of them.</summary>
    private static List<(string, int)> ReadLines(string text)
    {
        var (entries, number) = (new List<(string, int)>(), 0);
        foreach (var line in text.AsSpan().Split('\n'))
        {
            number++;
            if (text[line].Split('#', 2)[0].Trim() is { Length: > 0 } entry)
            {
                entries.Add((entry, number));
            }
        }

        return entries;
    }

    /// <summary>
    /// The parser for YAML expects an object at the top, so the list is put into one. Its lines move by one.
    /// </summary>
    private static List<(string, int)> ReadList(ConfigDocument document)
    {
        if (document.Format == ConfigFormat.Json)
        {
            return ReadJsonArray(document.Text);
        }

        var lines = document.Text.Split('\n');
        var first = Array.FindIndex(lines, static line => line.Trim() is not ("" or ['#', ..]));
        if (first >= 0 && lines[first].Split('#')[0].TrimEnd() == "---")
        {
            lines[first] = "";
        }

        var indented = string.Join('\n', lines.Select(static line => "  " + line));
        var tree = (document with { Content = "imports:\n" + indented }).Parse(ConfigNames.ImportsName);
        if (
            !tree.TryGet(ConfigNames.ImportsName, out var list)
            || (!list.IsList && list.Value is not { Kind: ScalarKind.Null })
        )
        {
            throw Malformed("Imports are a list.", "Write one '- APP' or '- APP/NAME' per line.", 1);
        }

        return Enumerable
            .Range(0, list.Children.Count)
            .Select(i =>
                list.TryGet(i.ToString(CultureInfo.InvariantCulture), out var item) && item.Value is { } value
                    ? (value.Text, value.Line - 1)
                    : throw Malformed("An import is not a text.", "Write APP or APP/NAME.", 1)
            )
            .ToList();
    }

    private static List<(string, int)> ReadJsonArray(string text)
    {
        var utf8 = Encoding.UTF8.GetBytes(text);
        var positions = new TextPositions(utf8);
        var reader = new Utf8JsonReader(utf8, JsonReader.Options);
        var entries = new List<(string, int)>();
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartArray)
            {
                throw Malformed("Imports are a JSON array.", "Write [\"APP\", \"APP/NAME\"].", 1);
            }

            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                var (line, _) = positions.At(reader.TokenStartIndex);
                entries.Add(
                    reader.TokenType == JsonTokenType.String
                        ? (reader.GetString()!, line)
                        : throw Malformed("An import is not a text.", "Write \"APP\" or \"APP/NAME\".", line)
                );
            }
        }
        catch (JsonException e)
        {
            throw JsonReader.Malformed(positions, e);
        }
        catch (InvalidOperationException e)
        {
            throw JsonReader.HalfOfAPair(positions, reader, e);
        }

        return entries;
    }

    private static ConfigException Malformed(string message, string remedy, int line) =>
        DocumentTree.Malformed(message, remedy, line, 1);
}
