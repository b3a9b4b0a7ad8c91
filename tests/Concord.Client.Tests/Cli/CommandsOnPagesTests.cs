using System.Text.RegularExpressions;
using Concord.Cli;
using Concord.Tests.Rules;

namespace Concord.Tests.Cli;

/// <summary>
/// Each line with `concord` in a code block of a page must be accepted by the command line. Integration tests also run
/// most of them, but not those that need a cluster of several hosts, for example.
/// </summary>
public sealed partial class CommandsOnPagesTests
{
    public static TheoryData<string> Pages() =>
        [.. Files().Where(page => Commands(page).Any()).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_command_on_a_page_is_accepted(string page) =>
        Assert.All(Commands(page), line =>
            Assert.Empty(new ConcordCommand(80).Parse(Words(line)).Errors.Select(error => $"{line}: {error.Message}"))
        );

    [Fact]
    public void Every_command_that_a_page_names_exists()
    {
        var root = new ConcordCommand(80);
        var named = Files()
            .SelectMany(page => Named().Matches(Repository.Read(page)).Select(match => (page, match.Value)));
        Assert.DoesNotContain(named, one => !CommandsInMessagesTests.Exists(root, one.Value.Split(' ')[1..]));
    }

    private static IEnumerable<string> Files() =>
        new[] { "docs", "src" }
            .SelectMany(folder =>
                Directory.EnumerateFiles(Repository.PathOf(folder), "*.md", SearchOption.AllDirectories)
            )
            .Select(file => Path.GetRelativePath(Repository.Root, file))
            .Append("README.md");

    private static IEnumerable<string> Commands(string page) =>
        Block()
            .Matches(Repository.Read(page))
            .SelectMany(block => Joined().Replace(block.Value, " ").Split('\n'))
            .Select(line => Command().Match(line).Groups["command"].Value)
            .Where(command => command.Length > 0);

    /// <summary>The arguments as a shell would pass them, up to a pipe, another command or a comment.</summary>
    private static List<string> Words(string line) =>
        [
            .. Word()
                .Matches(line)
                .Select(word => word.Value)
                .TakeWhile(word => word[0] is not ('#' or '|' or '&' or ';' or '<' or '>'))
                .Select(word => word.Replace("'", "", StringComparison.Ordinal))
                .Select(word => word.Replace("\"", "", StringComparison.Ordinal)),
        ];

    [GeneratedRegex("^ *```(sh|console|)\n.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("(?<=`)concord [a-z][a-z-]*( [a-z][a-z-]*)?")]
    private static partial Regex Named();

    [GeneratedRegex(@"\\\n *")]
    private static partial Regex Joined();

    [GeneratedRegex(@"^ *(\$ )?([A-Z_]+=\S+ )*concord (?<command>.+)$")]
    private static partial Regex Command();

    [GeneratedRegex("""('[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"])+""")]
    private static partial Regex Word();
}
