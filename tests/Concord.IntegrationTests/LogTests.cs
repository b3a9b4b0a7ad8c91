using System.Text.RegularExpressions;

namespace Concord.IntegrationTests;

/// <summary>Tests the log output that an operator sees.</summary>
[SystemTest]
public sealed partial class LogTests
{
    [Fact]
    public async Task Each_line_has_date_and_zone_and_the_first_two_say_what_runs_and_how()
    {
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"], 0, "--snapshot-count", "50");
        var lines = LinesOf(server.Process);
        Assert.Matches(@"Concord \d+\.\d+", lines[0]);
        Assert.Contains("--snapshot-count=50", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lines_of_agents_and_gateways_have_date_and_zone_too()
    {
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"], 0);
        await using var agent = await AgentProcess.StartAsync(folder["agent"], "host", [server.Address]);
        Assert.NotEmpty(LinesOf(agent.Process));
        await using var gateway = TestProcess.Start(
            Built.Gateway,
            [
                "--endpoints",
                server.Address,
                "--listen-urls",
                "http://127.0.0.1:0",
                "--listen-admin-url",
                "http://127.0.0.1:0",
                "--cache-dir",
                folder["gateway"],
            ]
        );
        await gateway.WaitForLineAsync(static line => line.Contains("Traffic at", StringComparison.Ordinal));
        Assert.NotEmpty(LinesOf(gateway));
    }

    private static string[] LinesOf(TestProcess process)
    {
        var lines = process.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.All(lines, static line => Assert.Matches(Begin(), line));
        return lines;
    }

    [GeneratedRegex(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}[+-]\d\d:\d\d ")]
    private static partial Regex Begin();
}
