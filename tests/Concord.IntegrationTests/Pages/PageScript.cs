using System.Text;
using System.Text.RegularExpressions;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// Turns the commands of a page into a script for <c>boot.sh</c>, and splits the output of that script.
/// </summary>
internal static partial class PageScript
{
    private const string Mark = "@@ ";

    /// <summary>Writes the script, and a file for each block.</summary>
    public static void Write(IEnumerable<PageBlock> blocks, string folder)
    {
        var script = new StringBuilder();
        foreach (var (where, commands, notes) in blocks.Where(block => block.Excuse is null).SelectMany(Pasted))
        {
            var file = Path.Combine(folder, $"block-{Path.GetFileName(where).Replace(':', '-')}");
            File.WriteAllText(file, commands + "\n");
            script
                .Append(null, $"echo; echo '{Mark}{where}'\nblock='{file}'\n")
                .AppendJoin("", notes.Where(note => note.Kind == PageNote.First).Select(note => note.Text + "\n"));
            var rule = notes.FirstOrDefault(note =>
                note.Kind is PageNote.Terminal or PageNote.Stays or PageNote.Refused
            );
            script.Append(
                rule is null
                    ? ". \"$block\"\n"
                    : $"{rule.Kind} '{rule.Text.Replace("'", @"'\''", StringComparison.Ordinal)}' \"$block\"\n"
            );
        }

        File.WriteAllText(Path.Combine(folder, "commands.sh"), script.ToString());
    }

    /// <summary>The output of each command or block, by its place in the page.</summary>
    public static IReadOnlyDictionary<string, string> Read(string output) =>
        output
            .Split('\n' + Mark)
            .Skip(1)
            .Select(part => part.Split('\n', 2))
            .ToDictionary(part => part[0], part => part[1]);

    /// <summary>
    /// Whether an output is the one that a page shows. The words must be the same, line by line. Numbers, ids and times
    /// may differ, and <c>…</c> in the page stands for any text.
    /// </summary>
    public static bool IsAsShown(IEnumerable<string> shown, string output) =>
        new Regex(
            "^"
                + string.Join(
                    @"\s*\n",
                    shown.Select(line =>
                        @"\s*"
                        + string.Join(@"\s+", line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Word))
                    )
                )
                + @"\s*$"
        ).IsMatch(output);

    /// <summary>The commands with the output that the page shows, each with its place.</summary>
    public static IEnumerable<(string Where, string Command, IReadOnlyList<string> Output)> Shown(PageBlock block)
    {
        for (var i = 0; i < block.Lines.Count; i++)
        {
            if (block.Lines[i].StartsWith("$ ", StringComparison.Ordinal))
            {
                yield return (
                    $"{block.Page}:{block.Line + i}",
                    block.Lines[i][2..],
                    [.. block.Lines.Skip(i + 1).TakeWhile(line => !line.StartsWith("$ ", StringComparison.Ordinal))]
                );
            }
        }
    }

    private static IEnumerable<(string Where, string Commands, IReadOnlyList<PageNote> Notes)> Pasted(
        PageBlock block
    ) =>
        block.Language switch
        {
            "console" => Shown(block).Select((one, index) => (one.Where, one.Command, index == 0 ? block.Notes : [])),
            // Debian's Python has Debian's packages.
            "python" => [(block.Place, $"/usr/bin/python3 - <<'PYTHON'\n{block.Text}\nPYTHON", block.Notes)],
            _ => [(block.Place, block.Text, block.Notes)],
        };

    private static string Word(string word) =>
        word == "…" ? ".*"
        : Digit().IsMatch(word) ? @"\S*\d\S*"
        : Regex.Escape(word);

    [GeneratedRegex(@"\d")]
    private static partial Regex Digit();
}
