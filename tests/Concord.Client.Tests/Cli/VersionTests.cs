using System.Text.Json;
using Concord.Cli.Status;

namespace Concord.Tests.Cli;

public sealed class VersionTests : CliTests
{
    [Fact]
    public async Task The_versions_of_the_command_and_the_server_are_shown()
    {
        var run = await RunAsync("version");

        Assert.Equal(0, run.ExitCode);
        var lines = run.Out.Split('\n');
        Assert.Matches("^PROGRAM +VERSION +ETCD API +COMMIT$", lines[0]);
        Assert.Matches($@"^concord +{ProgramVersion.OfThis.Version} +- +([0-9a-f]{{12}}|-)$", lines[1]);
        Assert.Matches($@"^{Server.Endpoint} +1\.2\.3 +3\.6\.0 +-$", lines[2]);
    }

    [Fact]
    public async Task A_script_reads_the_same_as_json()
    {
        Server.Maintenance.Version = null;
        var run = await RunAsync("version", "-o", "json");

        var json = JsonDocument.Parse(run.Out).RootElement;
        Assert.Equal(ProgramVersion.OfThis.Version, json.GetProperty("client").GetProperty("version").GetString());
        var server = json.GetProperty("servers")[0];
        Assert.Equal("3.6.0", server.GetProperty("etcdVersion").GetString());
        Assert.False(server.TryGetProperty("version", out _), "a server of etcd has no version of Concord");
    }

    [Fact]
    public async Task The_version_of_the_command_is_shown_without_a_server()
    {
        var run = await RunAsync("version", "--endpoints", "http://127.0.0.1:1");

        Assert.Equal(5, run.ExitCode);
        Assert.Matches($@"\nconcord +{ProgramVersion.OfThis.Version} ", run.Out);
        Assert.Contains("could not be reached", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.2.0+1ea588c", "1.2.0", "1ea588c")]
    [InlineData("1.2.0-rc.1", "1.2.0-rc.1", null)]
    public void The_commit_is_separated_from_the_version(string text, string version, string? commit) =>
        Assert.Equal(new ProgramVersion(version, commit), ProgramVersion.Parse(text));
}
