namespace Concord.IntegrationTests.Upgrades;

/// <summary>Reads the commands and options of the programs out of their help.</summary>
internal static class HelpReader
{
    /// <summary>A line for each command and each option, such as "concord config put --file".</summary>
    public static async Task<IReadOnlyList<string>> AllAsync()
    {
        var lines = new List<string>();
        foreach (var program in new[] { Built.CommandLine, Built.Server, Built.Agent, Built.Gateway })
        {
            lines.AddRange(await OfAsync(EarlierVersion.Of(program)));
        }

        lines.Sort(StringComparer.Ordinal);
        return lines;
    }

    /// <summary>The lines of one command of a program, and of the commands below it.</summary>
    public static async Task<IReadOnlyList<string>> OfAsync(string program, params string[] command)
    {
        var lines = new List<string>();
        await ReadAsync(program, command, lines);
        return lines;
    }

    private static async Task ReadAsync(string program, string[] command, List<string> lines)
    {
        var (exitCode, help) = await TestProcess.RunAsync(program, [.. command, "--help"]);
        Assert.True(exitCode == 0, help);
        var path = string.Join(' ', command.Prepend(Path.GetFileName(program)));
        lines.Add(path);
        var section = "";
        foreach (var line in help.Split('\n'))
        {
            if (line.Length > 0 && line[0] != ' ')
            {
                section = line.TrimEnd().EndsWith(':') ? line.Trim() : section;
            }
            else if (line.Length > 2 && line[2] != ' ')
            {
                // "  -f, --file <FILE>  What it means"; continued lines are indented further.
                var words = line[2..].Split("  ")[0].Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);
                if (section == "Options:")
                {
                    lines.AddRange(words.Where(word => word[0] == '-').Select(option => $"{path} {option}"));
                }
                else if (section == "Commands:" && IsName(words[0]))
                {
                    await ReadAsync(program, [.. command, words[0]], lines);
                }
            }
        }
    }

    /// <summary>
    /// Long arguments of a command continue on the next line, at the place of a name. A program answers an unknown name
    /// with the help that it has just given, so such a line would be read again and again.
    /// </summary>
    private static bool IsName(string word) => word.All(letter => char.IsAsciiLetterLower(letter) || letter == '-');
}
