using System.Text;
using Concord.Tests.Auth;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Cli;

public sealed class QuestionTests(RestServer server) : IClassFixture<RestServer>
{
    private const string Prompt = "[y/N]";

    private readonly string _path = $"a{Guid.NewGuid():N}/prod";

    private CliStart Script => new() { Endpoint = server.Url.ToString(), NoColor = true };

    [Theory]
    [InlineData("put", "y\n", true)]
    [InlineData("put", "\n", false)]
    [InlineData("put", "", false)]
    [InlineData("import", "Yes\r\n", true)]
    [InlineData("import", "n\n", false)]
    public async Task A_file_of_another_format_is_asked_about(string command, string answer, bool isWritten)
    {
        await server.ReleaseAsync(_path, "json", """{"a": 1}""");
        using var directory = new TemporaryDirectory();
        var file = directory.Write("application.yaml", "a: 1\nfresh: 2\n");
        string[] arguments = command == "put" ? [_path, "--file", file] : [file, _path];

        var run = await Person(answer).RunAsync(["config", command, .. arguments]);

        Assert.Contains("is json. Replace all of it by this yaml document?", run.Error, StringComparison.Ordinal);
        Assert.Equal(isWritten ? 0 : 1, run.ExitCode);
        var diff = await Script.RunAsync("config", "diff", _path);
        Assert.Equal(isWritten, diff.Out.Contains("fresh", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("y\n", 0, "2")]
    [InlineData("\n", 3, "1")]
    public async Task Drafts_of_others_are_shown_and_asked_about(string answer, int exitCode, string value)
    {
        await server.ReleaseAsync(_path, "json", """{"a": 1}""");
        await DraftAsBobAsync("a=2");

        var run = await Person(answer).RunAsync("config", "publish", _path, "-m", "x");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains("1 → 2", run.Out, StringComparison.Ordinal);
        Assert.Contains("bob", run.Error, StringComparison.Ordinal);
        Assert.Contains(Prompt, run.Error, StringComparison.Ordinal);
        Assert.Equal(value, await PublishedAsync());
    }

    [Theory]
    [InlineData("y\n", 0)]
    [InlineData("\n", 3)]
    public async Task Drafts_of_others_are_discarded_only_after_a_yes(string answer, int exitCode)
    {
        await DraftAsBobAsync("fresh=2");

        var run = await Person(answer).RunAsync("config", "discard", _path);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains($"edited by bob? {Prompt}", run.Error, StringComparison.Ordinal);
        var drafts = await Script.RunAsync("config", "drafts");
        Assert.Equal(exitCode != 0, drafts.Out.Contains(_path, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "table")]
    [InlineData("", "json")]
    [InlineData("/application", "table")]
    public async Task A_script_discards_the_draft_of_another_only_by_force(string name, string output)
    {
        await DraftAsBobAsync("fresh=2");

        var refused = await Script.RunAsync("config", "discard", _path + name, "-o", output);
        var run = await Script.RunAsync("config", "discard", _path + name, "-o", output, "--force");

        Assert.Equal((3, 0), (refused.ExitCode, run.ExitCode));
        Assert.Equal($"note: {_path}/application held changes that bob drafted.", run.Error.Trim());
    }

    [Theory]
    [InlineData("ann:secret", 0)]
    [InlineData("root:secret", 3)]
    public async Task The_draft_of_another_user_with_the_same_author_is_asked_about(string user, int exitCode)
    {
        await using var guarded = await AuthServer.StartAsync();
        var person = Person("\n") with { Endpoint = guarded.Url };
        string[][] steps =
        [
            ["auth", "enable", "--root-password", "secret"],
            ["user", "add", "ann:secret", "--role", "root", "--user", "root:secret"],
            ["config", "put", _path, "a=1", "--user", "ann:secret"],
        ];
        foreach (var step in steps)
        {
            Assert.Equal(0, (await person.RunAsync(step)).ExitCode);
        }

        Assert.Equal(exitCode, (await person.RunAsync("config", "discard", _path, "--user", user)).ExitCode);
    }

    [Fact]
    public async Task A_yes_covers_only_what_was_shown()
    {
        await server.ReleaseAsync(_path, "json", """{"a": 1}""");
        await DraftAsBobAsync("a=2");
        var person = Person("y\n") with { Printed = DraftMore };

        var run = await person.RunAsync("config", "publish", _path, "-m", "x");

        Assert.Equal(3, run.ExitCode);
        Assert.Equal("1", await PublishedAsync());
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "true")]
    [InlineData(true, "", "--yes")]
    [InlineData(true, "", "-o", "json")]
    public async Task Scripts_are_not_asked_and_confirm_nothing(bool isTyped, string ci, params string[] options)
    {
        await server.ReleaseAsync(_path, "json", """{"a": 1}""");
        using var directory = new TemporaryDirectory();
        var file = directory.Write("a.yaml", "a: 2\n");
        var start = Person("") with
        {
            IsTyped = isTyped,
            Variables = new Dictionary<string, string> { ["CI"] = ci },
        };

        var put = await start.RunAsync(["config", "put", _path, "--file", file, "--author", "bob", .. options]);
        var publish = await start.RunAsync(["config", "publish", _path, "-m", "x", .. options]);

        Assert.DoesNotContain(Prompt, put.Error + publish.Error, StringComparison.Ordinal);
        Assert.Contains("bob", publish.Error, StringComparison.Ordinal);
        Assert.Equal((1, "1"), (publish.ExitCode, await PublishedAsync()));
    }

    [Theory]
    [InlineData("y\n", 0)]
    [InlineData("\n", 3)]
    public async Task A_rollback_says_where_it_went_and_asks_before_it_only_switches_a_flag_on(
        string answer,
        int exitCode
    )
    {
        await server.ReleaseAsync(_path, "json", """{"a": 1}""");
        await Script.RunAsync("flag", "on", _path, "pay");
        await Script.RunAsync("flag", "off", _path, "pay");

        var run = await Person(answer).RunAsync("config", "rollback", _path, "-m", "x");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains($"Switch the flags on? {Prompt}", run.Error, StringComparison.Ordinal);
        Assert.Equal(
            exitCode == 0,
            run.Out.Contains("is published: back to the state of release", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Nothing_is_discarded_if_a_named_configuration_does_not_exist()
    {
        await DraftAsBobAsync("fresh=2");

        var run = await Script.RunAsync("config", "discard", _path, $"{_path}/nope", "--force");

        Assert.Equal(4, run.ExitCode);
        Assert.Contains(_path, (await Script.RunAsync("config", "drafts")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Own_work_in_one_format_needs_no_answer()
    {
        using var directory = new TemporaryDirectory();

        await Person("").RunAsync("config", "put", _path, "b=1");
        Assert.Equal(0, (await Person("").RunAsync("config", "discard", _path)).ExitCode);
        await Person("").RunAsync("config", "put", _path, "--file", directory.Write("a.yaml", "a: 1\n"));
        await Person("").RunAsync("config", "put", _path, "--file", directory.Write("b.yaml", "a: 2\n"));
        await Person("").RunAsync("config", "publish", _path, "-m", "x");

        Assert.Equal("2", await PublishedAsync());
    }

    private CliStart Person(string answer) =>
        Script with
        {
            IsTerminal = true,
            IsTyped = true,
            Input = Encoding.UTF8.GetBytes(answer),
        };

    private Task<CliRun> DraftAsBobAsync(string setting) =>
        Script.RunAsync("config", "put", _path, setting, "--author", "bob");

    private void DraftMore(string printed)
    {
        if (printed.Length > 0)
        {
            Task.Run(() => DraftAsBobAsync("a=3")).GetAwaiter().GetResult();
        }
    }

    private async Task<string> PublishedAsync() =>
        (await Script.RunAsync("config", "get", _path, "a", "-o", "value")).Out.Trim();
}
