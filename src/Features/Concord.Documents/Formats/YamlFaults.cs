using Concord.Documents.Model;
using YamlDotNet.Core;

namespace Concord.Documents.Formats;

/// <summary>Turns an error of the YAML parser into one that names the place where a person has to look.</summary>
public static class YamlFaults
{
    /// <summary>For a tab the parser names the start of the mapping, not the tab.</summary>
    public static (int Line, int Column) PlaceOf(string text, YamlException e) =>
        e.Message.Contains("tab", StringComparison.Ordinal) && TabIndent(text, (int)e.Start.Line) is { } place
            ? place
            : ((int)e.Start.Line, (int)e.Start.Column);

    internal static ConfigException Malformed(string text, YamlException e)
    {
        var (line, column) = PlaceOf(text, e);
        return DocumentTree.Malformed(
            $"The YAML is malformed: {Reason(e)}",
            "Correct the document at this place; indent with spaces.",
            line,
            column,
            e
        );
    }

    /// <summary>The first tab in an indentation, at or after a line.</summary>
    private static (int Line, int Column)? TabIndent(string text, int from)
    {
        var number = 0;
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            var indent = line.Length - line.TrimStart(" \t").Length;
            if (++number >= from && line[..indent].IndexOf('\t') is >= 0 and var tab && indent < line.Length)
            {
                return (number, tab + 1);
            }
        }

        return null;
    }

    private static string Reason(YamlException e)
    {
        // The message begins with the position, which the error has in fields of its own.
        var text = e.Message;
        var end = text.StartsWith('(') ? text.IndexOf("): ", StringComparison.Ordinal) : -1;
        return end < 0 ? text : text[(end + 3)..];
    }
}
