using System.CommandLine;
using System.Text.RegularExpressions;
using Concord.Cli;
using Concord.Tests.Rules;

namespace Concord.Tests.Cli;

/// <summary>Each command that a message recommends must exist.</summary>
public sealed partial class CommandsInMessagesTests
{
    private static readonly ConcordCommand Root = new(80);

    [Fact]
    public void Every_command_that_a_message_names_exists()
    {
        var named = Find(Named());
        Assert.True(named.Count > 30, $"only {named.Count} were found");
        Assert.DoesNotContain(named, static one => !Exists(Root, one.Text.Split(' ')));
    }

    /// <summary>A user who copies the command must not get an error about a missing option next.</summary>
    [Fact]
    public void A_command_with_arguments_can_be_run_as_it_is_written()
    {
        var written = Find(Quoted()).Where(static one => HasArguments(one.Text)).ToList();
        Assert.True(written.Count > 10, $"only {written.Count} were found");
        Assert.DoesNotContain(written, static one => !CanRun(one.Text));
    }

    private static List<(string File, string Text)> Find(Regex pattern) =>
        [
            .. Repository
                .SourceFiles("src")
                .SelectMany(file =>
                    pattern
                        .Matches(Joint().Replace(File.ReadAllText(file), ""))
                        .Select(match => (Path.GetFileName(file), match.Groups["words"].Value))
                ),
        ];

    internal static bool Exists(Command command, string[] words) =>
        words.Length == 0
        || command.Subcommands.Count == 0
        || (command.Subcommands.FirstOrDefault(one => one.Name == words[0]) is { } next && Exists(next, words[1..]));

    /// <summary>
    /// A mention of a command by its name alone, such as 'concord config publish', need not be complete.
    /// </summary>
    private static bool HasArguments(string text)
    {
        Command command = Root;
        foreach (var word in text.Split(' '))
        {
            if (command.Subcommands.FirstOrDefault(one => one.Name == word) is not { } next)
            {
                return true;
            }

            command = next;
        }

        return false;
    }

    private static bool CanRun(string text)
    {
        // The program fills in a right, a system, a name, a number, or an application with its environment.
        string[] values = ["read", "spring", "x", "7", "x/y"];
        return values
            .SelectMany(first => values.Select(other => Hole().Replace(Hole().Replace(text, first, 1), other)))
            .Any(static command => Root.Parse(command.Split(' ')).Errors.Count == 0);
    }

    [GeneratedRegex("'concord (?<words>[a-z][a-z-]*( [a-z][a-z-]*)?)")]
    private static partial Regex Named();

    [GeneratedRegex("'concord (?<words>[a-z]([^'{}\n]|[{]([^{}]|[{][^{}]*[}])*[}])*)'")]
    private static partial Regex Quoted();

    [GeneratedRegex("([{]([^{}]|[{][^{}]*[}])*[}])+|RELEASE|NUMBER")]
    private static partial Regex Hole();

    /// <summary>The place where a long message continues on the next line.</summary>
    [GeneratedRegex("\"\\s+[+] [$]?\"")]
    private static partial Regex Joint();
}
