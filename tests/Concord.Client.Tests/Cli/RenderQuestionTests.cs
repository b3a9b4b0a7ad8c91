using Concord.Tests.Client;

namespace Concord.Tests.Cli;

/// <summary>How 'concord render' answers questions. The real file has the content of the one release.</summary>
[SystemTest]
[LinuxOnly("its shell commands")]
public sealed class RenderQuestionTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly CancellationTokenSource _stop = new();
    private FakeConfigServer _server = null!;
    private Task<CliRun> _running = null!;

    public async ValueTask InitializeAsync() => _server = await FakeConfigServer.StartAsync(("size", "1"));

    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        await _server.DisposeAsync();
        _stop.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task The_check_runs_on_a_temporary_file_and_nothing_is_replaced_or_reloaded()
    {
        await StartAsync("--check", "! grep -H huge $CONCORD_FILE", "--reload", $"echo >>{PathOf("reloads")}");

        Assert.True((await _server.AskAsync(("size", "2"))).Accepted);
        var answer = await _server.AskAsync(("size", "huge"));

        Assert.Equal($"! exited with code 1. {PathOf("site.conf")}:size huge", answer.Reason);
        Assert.Equal(("size 1", "\n"), (Read("site.conf"), Read("reloads")));
        Assert.Empty(Directory.GetFiles(_directory.Path, ".*"));
        _server.Publish(("size", "huge"));
        Assert.Equal(answer.Reason, (await _server.NextReportAsync()).Reason);
        Assert.Single((await EndAsync()).Error.Split('\n'), static line =>
            line.Contains("warning", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_check_of_the_installed_file_is_not_run_but_the_template_is()
    {
        await StartAsync("--check", $"cat {PathOf("site.conf")} >>{PathOf("checked")}");

        Assert.False((await _server.AskAsync(("size", "2"))).HasAccepted);
        Assert.Contains("site.tpl(1,", (await _server.AskAsync(("other", "2"))).Reason, StringComparison.Ordinal);
        Assert.True((await _server.AskAsync(("size", "1"), ("other", "2"))).Accepted);

        Assert.Equal("size 1", Read("checked"));
    }

    [Fact]
    public async Task A_release_ends_the_check_of_a_question()
    {
        await StartAsync("--check", $"if grep slow $CONCORD_FILE; then touch {PathOf("began")}; sleep 600; fi");
        var asking = _server.AskAsync(("size", "slow"));
        await Wait.UntilAsync(() => File.Exists(PathOf("began")), "the check runs");

        _server.Publish(("size", "2"));

        Assert.False((await asking).HasAccepted);
        await Wait.UntilAsync(() => Read("site.conf") == "size 2", "the release is written");
    }

    [Fact]
    public async Task The_value_of_a_reference_is_not_quoted()
    {
        var reference = $"ref{{file:{_directory.Write("password", "correct-horse")}}}";
        await StartAsync("--allow-ref", $"file:{_directory.Path}", "--check", "! grep horse $CONCORD_FILE");

        Assert.Equal("! exited with code 1. size (secret)", (await _server.AskAsync(("size", reference))).Reason);
    }

    private string PathOf(string name) => Path.Combine(_directory.Path, name);

    private string Read(string name) => File.ReadAllText(PathOf(name));

    private async Task StartAsync(params string[] options)
    {
        var template = _directory.Write("site.tpl", "size {{ settings.size }}");
        string[] files = ["--template", template, "--to", PathOf("site.conf"), "--cache-dir", PathOf("cache")];
        var start = new CliStart { Endpoint = _server.Endpoint.ToString(), Stop = _stop.Token };
        _running = start.RunAsync(["render", "orders/dev", "--timeout", "30s", .. files, .. options]);
        Assert.NotEmpty((await _server.NextSubscribeAsync()).Instance.Validator);
        await _server.NextReportAsync();
    }

    private async Task<CliRun> EndAsync()
    {
        await _stop.CancelAsync();
        return await _running;
    }
}
