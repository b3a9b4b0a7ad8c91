using Concord.Documents.Editing;

namespace Concord.Documents.Merging;

/// <summary>
/// Makes the changes of two writers in the text that both started from, line by line. Changes of neighbouring lines are
/// merged too, so the caller must check what the result means.
/// </summary>
internal static class LineMerge
{
    /// <summary>Null if both have changed the same line, or if a line could get into another group.</summary>
    public static string? Of(string before, string theirs, string yours)
    {
        var newLine = TextChange.NewLineOf(before);
        if (TextChange.NewLineOf(theirs) != newLine || TextChange.NewLineOf(yours) != newLine)
        {
            return null;
        }

        var old = Lines(before);
        // If both add lines at one place, those that continue the group above come before those that begin a new one.
        var hunks = SequenceDiff
            .Of(old, Lines(yours))
            .Concat(SequenceDiff.Of(old, Lines(theirs)))
            .OrderBy(static hunk => (hunk.Start, hunk.End))
            .ThenByDescending(static hunk => Indents(hunk.Added).FirstOrDefault())
            .ThenBy(static hunk => hunk.Added is [var line, ..] && string.IsNullOrWhiteSpace(line));
        var lines = new List<string>(old.Length);
        Hunk? last = null;
        foreach (var hunk in hunks)
        {
            if (last is { } above && (hunk.Start < above.End || (hunk.Start == above.End && !CanFollow(above, hunk))))
            {
                return null;
            }

            lines.AddRange(old.AsSpan((last?.End ?? 0)..hunk.Start));
            lines.AddRange(hunk.Added.AsSpan());
            last = hunk;
        }

        lines.AddRange(old.AsSpan(last?.End ?? 0));
        var isEnded = IsEnded(yours) == IsEnded(before) ? IsEnded(theirs) : IsEnded(yours);
        return string.Join(newLine, lines) + (isEnded ? newLine : "");

        bool IsEnded(string text) => text.EndsWith(newLine, StringComparison.Ordinal);

        string[] Lines(string text) =>
            text.Length == 0 ? [] : (IsEnded(text) ? text[..^newLine.Length] : text).Split(newLine);

        // A line belongs to the nearest line above it that is indented less. The other writer must not change that one.
        bool CanFollow(Hunk first, Hunk second) =>
            Indents(old[first.Start..first.End].Concat(first.Added)).DefaultIfEmpty(int.MaxValue).Min()
                >= Indents(second.Added).FirstOrDefault()
            && !(first.Start == second.End && second.Added.SequenceEqual(first.Added));
    }

    private static IEnumerable<int> Indents(IEnumerable<string> lines) =>
        lines.Select(static line => line.AsSpan().IndexOfAnyExcept(" \t\r")).Where(static indent => indent >= 0);
}
