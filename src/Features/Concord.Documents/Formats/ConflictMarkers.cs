using System.Text.RegularExpressions;

namespace Concord.Documents.Formats;

/// <summary>Finds what git leaves in a file after a merge conflict.</summary>
public static partial class ConflictMarkers
{
    private const string Remedy = "Finish the merge, and remove the markers.";

    /// <summary>Null if the text has no marker.</summary>
    public static string? Hint(string text) =>
        LineIn(text) is { } line ? $"Line {line} looks like one of git's conflict markers. {Remedy}" : null;

    internal static IEnumerable<Misreading> In(string text) =>
        LineIn(text) is { } line ? [new("The document has git's conflict markers.", Remedy, line)] : [];

    internal static void Refuse(string text)
    {
        if (LineIn(text) is { } line)
        {
            throw DocumentTree.Malformed("The document has git's conflict markers.", Remedy, line, 1);
        }
    }

    private static int? LineIn(string text) =>
        Marker().Match(text) is { Success: true } found ? TextPositions.OfChar(text, found.Index).Line : null;

    /// <summary>A row of equals signs does not count, because people underline headings with it.</summary>
    [GeneratedRegex(@"^(?:<{7}|>{7})(?: |\r?$)", RegexOptions.Multiline)]
    private static partial Regex Marker();
}
