using Concord.Cli.Output;
using Concord.Documents.Merging;
using Spectre.Console;

namespace Concord.Cli.Config;

/// <summary>Prints the changed lines of a text, with one unchanged line on each side of a change.</summary>
internal static class LineDiff
{
    private const string Margin = "      ";

    public static void Write(Screen screen, string oldText, string newText)
    {
        var old = Lines(oldText);
        var printed = 0;
        foreach (var (start, end, added) in SequenceDiff.Of(old, Lines(newText)))
        {
            if (printed > 0 && start - 1 > printed)
            {
                PrintUnchanged("…");
            }

            if (start > printed)
            {
                PrintUnchanged(old[start - 1]);
            }

            Print(old[start..end], '-', Palette.Removed);
            Print(added, '+', Palette.Added);
            if (end < old.Length)
            {
                PrintUnchanged(old[end]);
            }

            printed = end + 1;
        }

        void PrintUnchanged(string line) => screen.Line(Ink.Dim($"{Margin}  {Visible.Of(line)}"));

        void Print(IEnumerable<string> lines, char sign, Style style)
        {
            foreach (var line in lines)
            {
                screen.Line(new Ink($"{Margin}{sign} {Visible.Of(line)}", style));
            }
        }
    }

    private static string[] Lines(string text) =>
        text.Length == 0 ? [] : text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
}
