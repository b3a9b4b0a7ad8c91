using System.CommandLine;
using Concord.Cli;

namespace Concord.Tests.Cli;

public sealed class HelpTests
{
    private static readonly CliStart Nowhere = new() { Endpoint = "http://127.0.0.1:1", Width = 200 };

    public static TheoryData<string> Commands() => [.. Leaves(new ConcordCommand(80), "")];

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Every_command_has_help_with_a_description_and_an_example_of_itself(string command)
    {
        var run = await Nowhere.RunAsync([.. command.Split(' '), "--help"]);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("Description:\n  ", run.Out, StringComparison.Ordinal);
        // The parser prints this for a type that has no text.
        Assert.DoesNotContain(" { ", run.Out, StringComparison.Ordinal);
        // The parser prints the names of the members for an enumeration, such as <None|Read>.
        Assert.DoesNotMatch(@"<[^>]*[A-Z][a-z]+\|", run.Out);
        Assert.Contains("Example", run.Out, StringComparison.Ordinal);
        Assert.Contains(
            $"concord {command}",
            run.Out[run.Out.IndexOf("Example", StringComparison.Ordinal)..],
            StringComparison.Ordinal
        );
    }

    /// <summary>The command's own option would get the value, and the common one would be lost.</summary>
    [Theory]
    [MemberData(nameof(Commands))]
    public void No_option_has_the_name_of_a_common_one(string command)
    {
        var root = new ConcordCommand(80);
        var found = command
            .Split(' ')
            .Aggregate((Command)root, (at, name) => at.Subcommands.Single(one => one.Name == name));

        // The option for drafted keys passes the key of a certificate on.
        var own = found.Options.Where(static one => one is not Concord.Cli.Config.DraftedKeysOption);
        Assert.Empty(NamesOf(own).Intersect(NamesOf(root.Options.Where(static one => one.Recursive))));

        static IEnumerable<string> NamesOf(IEnumerable<Option> options) =>
            options.SelectMany(static one => one.Aliases.Append(one.Name));
    }

    /// <summary>The parser must accept each example. The server may still refuse it.</summary>
    [Theory]
    [MemberData(nameof(Commands))]
    public void Every_example_is_a_valid_command_line(string command)
    {
        var root = new ConcordCommand(80);
        var found = command
            .Split(' ')
            .Aggregate((Command)root, (at, name) => at.Subcommands.Single(one => one.Name == name));

        Assert.All(((CliCommand)found).Examples, example =>
        {
            var line = example[example.IndexOf("concord ", StringComparison.Ordinal)..].Split(" > ")[0].TrimEnd(')');
            var parsed = root.Parse(line["concord ".Length..].Replace('\'', '"'));
            Assert.True(
                parsed.Errors.Count == 0,
                $"{example}: {string.Join("; ", parsed.Errors.Select(error => error.Message))}"
            );
        });
    }

    [Fact]
    public async Task The_exit_codes_are_in_the_help()
    {
        var run = await Nowhere.RunAsync("--help");

        Assert.All(Enum.GetValues<ExitCode>(), code =>
            Assert.Contains($" {(int)code}  ", run.Out, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_first_page_lists_the_commands_and_then_the_options_that_all_of_them_have()
    {
        var run = await Nowhere.RunAsync("--help");

        string[] order =
        [
            "Description:",
            "Usage:",
            "\nCommands:\n",
            "\nEveryday\n",
            "\n  config ",
            "\nOperating\n",
            "\n  cluster ",
            "\nAdvanced\n",
            "\n  kv ",
            "Options:",
            "--insecure-skip-tls-verify",
            "Examples:",
        ];
        var places = order.Select(text => run.Out.IndexOf(text, StringComparison.Ordinal)).ToList();
        Assert.DoesNotContain(-1, places);
        Assert.Equal(places.Order(), places);
    }

    /// <summary>If this fails, add the new command to <see cref="HelpSections"/>.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("config")]
    public async Task Every_command_is_listed_once_below_a_heading(string name)
    {
        var root = new ConcordCommand(80);
        var parent = root.Subcommands.SingleOrDefault(one => one.Name == name) ?? root;
        var run = await Nowhere.RunAsync([.. name.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);

        var without = HelpSections.Of(parent).Where(static one => one.Key == HelpSections.Other);
        Assert.Empty(without.SelectMany(static one => one).Select(static one => one.Name));
        var lists = run.Out[run.Out.IndexOf("\nEveryday\n", StringComparison.Ordinal)..];
        Assert.All(parent.Subcommands, one => Assert.Equal(1, lists.AsSpan().Count($"\n  {one.Name} ")));
    }

    [Theory]
    [InlineData("config")]
    [InlineData("kv get")]
    public async Task The_common_options_are_left_out_only_on_a_terminal(string command)
    {
        string[] arguments = [.. command.Split(' '), "--help"];
        var piped = await Nowhere.RunAsync(arguments);
        var run = await new CliStart { Endpoint = Nowhere.Endpoint, IsTerminal = true }.RunAsync(arguments);

        Assert.Contains("--insecure-skip-tls-verify", piped.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("--insecure-skip-tls-verify", run.Out, StringComparison.Ordinal);
        Assert.Contains("'concord --help'", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Completion_suggests_commands_and_values()
    {
        var commands = await Nowhere.RunAsync("[suggest:15]", "concord config ");
        var formats = await Nowhere.RunAsync("[suggest:23]", "concord config list -o ");

        Assert.Contains("publish\n", commands.Out, StringComparison.Ordinal);
        Assert.Equal("json\ntable\n", formats.Out);
    }

    [Theory]
    [InlineData("bash", "complete -o default -F")]
    [InlineData("zsh", "compdef")]
    [InlineData("pwsh", "Register-ArgumentCompleter")]
    public async Task Completion_scripts_hook_into_the_shell(string shell, string hook)
    {
        var run = await Nowhere.RunAsync("completion", shell);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains(hook, run.Out, StringComparison.Ordinal);
    }

    private static IEnumerable<string> Leaves(Command command, string path) =>
        command.Subcommands.Count == 0
            ? [path]
            : command.Subcommands.SelectMany(one => Leaves(one, path.Length == 0 ? one.Name : $"{path} {one.Name}"));
}
