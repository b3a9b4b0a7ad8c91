using System.Runtime.Versioning;
using System.Text.Json;
using Concord.Documents.Formats;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
[SupportedOSPlatform("linux")]
public sealed class ReferenceTests : SidecarHost
{
    private string Reference => $"ref{{file:{PathOf("pass+wörd")}}}";

    private string[] Allow => ["--allow-ref", $"file:{PathOf("")}"];

    [Theory]
    [InlineData("Add --allow-ref")]
    [InlineData("Add --allow-ref", "--allow-ref", "file:/elsewhere", "--allow-ref", "env:*")]
    [InlineData("is not a source", "--allow-ref", "file:relative")]
    [InlineData("is not a source", "--allow-ref", "/run/secrets")]
    public async Task Without_its_source_the_program_does_not_start(string reason, params string[] options)
    {
        Write("pass+wörd", "correct-horse");
        await PublishAsync();

        var run = await RunAsync("run", [.. options, "--", "touch", PathOf("out")]);

        Assert.Contains(reason, run.Error.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.False(run.ExitCode == 0 || File.Exists(PathOf("out")));
    }

    [Fact]
    public async Task A_program_that_resolves_references_gets_their_text()
    {
        await PublishAsync();

        await RunAsync("run", "--keep-refs", "--", "sh", "-c", $"echo \"$db\" >{PathOf("out")}");

        Assert.Equal($"pw={Reference}\n", Read("out"));
    }

    [Fact]
    public async Task A_release_is_rejected_until_its_secret_exists_and_a_new_value_restarts_the_program()
    {
        await Host.PublishAsync("orders/prod", """{"db":"none"}""");
        var program = $"echo $db >>{PathOf("out")}; exec sleep 600";
        _ = RunAsync("run", [.. Allow, .. "--restart --start-time 0 -- sh -c".Split(' '), program]);
        await UntilAsync("out", "none");
        await PublishAsync();
        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2, keeps 1");

        Write("pass+wörd", "first\n");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
        await UntilAsync("out", "first");
        Write("pass+wörd", "second\n");

        await UntilAsync("out", "second");
        Assert.Equal("none\npw=first\npw=second\n", Read("out"));
    }

    [Fact]
    public async Task A_new_value_that_fails_is_a_rejection_until_a_retry_delivers_it()
    {
        Write("pass+wörd", "first");
        await PublishAsync();
        var program =
            $"[ $db = pw=first -o -e {PathOf("ready")} ] || exit 3; echo $db >>{PathOf("out")}; exec sleep 600";
        _ = RunAsync("run", [.. Allow, .. "--restart --start-time 2s -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");

        Write("pass+wörd", "second");
        await Host.UntilPrintsAsync("config instances orders/prod", "A reference has a new value");
        Write("ready", "");
        await Host.CliAsync("config", "retry", "orders/prod");

        await UntilAsync("out", "second");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
    }

    [Theory]
    [InlineData("json", ConfigFormat.Json)]
    [InlineData("yaml", ConfigFormat.Yaml)]
    [InlineData("properties", ConfigFormat.Properties)]
    [InlineData("env", ConfigFormat.Env)]
    public async Task A_file_gets_the_value_as_a_secret_and_no_cache_does(string extension, ConfigFormat format)
    {
        const string Secret = "horse: \"a\" \\n\n#é😀";
        Write("pass+wörd", Secret);
        await PublishAsync();

        await RunAsync("render", [.. Allow, "--to", PathOf($"a.{extension}"), "--once", "--cache-secrets"]);

        var written = FlatSettings.Of(new ConfigDocument(format, Read($"a.{extension}")).Parse("a"));
        Assert.Equal($"pw={Secret}", Assert.Single(written).Value.Text);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PathOf($"a.{extension}")));
        var cache = Assert.Single(Directory.GetFiles(PathOf("cache"), "*", SearchOption.AllDirectories));
        Assert.DoesNotContain("horse", File.ReadAllText(cache), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejection_does_not_quote_the_value()
    {
        Write("pass+wörd", "correct-horse");
        await PublishAsync();
        var check = "cut -d= -f3 $CONCORD_FILE; false";

        var run = await RunAsync("render", [.. Allow, "--to", PathOf("a.env"), "--once", "--check", check]);

        Assert.Contains("(secret)", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("horse", run.Error, StringComparison.Ordinal);
    }

    private Task PublishAsync() =>
        Host.PublishAsync("orders/prod", $$"""{"db":{{JsonSerializer.Serialize($"pw={Reference}")}}}""");
}
