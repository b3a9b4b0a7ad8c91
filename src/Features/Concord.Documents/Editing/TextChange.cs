using System.Text;

namespace Concord.Documents.Editing;

/// <summary>Replaces a part of a text, or inserts something at a place.</summary>
/// <param name="Depth">
/// The depth of the group that gets new lines. The new lines begin on a line of their own. -1 for a change within a
/// line.
/// </param>
internal readonly record struct TextChange(int Start, int End, string Text, int Depth = -1)
{
    /// <summary>
    /// Makes all changes. Their places are those of the unchanged text. If several groups end at the same place, the
    /// innermost gets its lines first.
    /// </summary>
    public static string Apply(string text, IEnumerable<TextChange> changes)
    {
        var output = new StringBuilder(text.Length);
        var kept = 0;
        foreach (
            var change in changes.OrderBy(static change => change.Start).ThenByDescending(static change => change.Depth)
        )
        {
            if (change.Start < kept)
            {
                // Two keys name the same place. The first one is used. The check of the result then refuses the second
                // one.
                continue;
            }

            output.Append(text, kept, change.Start - kept);
            if (change.Depth >= 0 && output.Length > 0 && output[^1] != '\n')
            {
                output.Append(NewLineOf(text));
            }

            output.Append(change.Text);
            kept = change.End;
        }

        return output.Append(text, kept, text.Length - kept).ToString();
    }

    /// <summary>The line break that the text uses.</summary>
    public static string NewLineOf(string text) => text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";

    /// <summary>The place after the line break, or the end of the text.</summary>
    public static int LineEnd(string text, int at)
    {
        var newline = text.IndexOf('\n', at);
        return newline < 0 ? text.Length : newline + 1;
    }
}
