using Concord.Tests.Redis;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests;

/// <summary>The clients of other languages, installed from their packages outside the checkout.</summary>
[SystemTest]
[LinuxOnly("its shell scripts")]
public sealed class OtherLanguagesTests
{
    private static readonly string Python = Environment.GetEnvironmentVariable("PYTHON") ?? "python3";

    [Fact]
    public Task All_clients_pass_the_same_scenarios()
    {
        Programs.Require(Python, "python3");
        return RunAsync(Python, "clients/scenarios/scenarios.py");
    }

    [Fact]
    [LongTest("it runs two rollouts and two restarts for each language")]
    public Task A_fleet_of_all_kinds_stops_bad_rollouts_and_survives_restarts_and_an_outage()
    {
        Programs.Require("nginx", "nginx");
        return RunAsync("bash", "samples/Polyglot/demo.sh");
    }

    /// <summary>The installed languages, and what the others lack. Without any, the test is skipped.</summary>
    internal static async Task<(string[] Languages, string[] Missing)> InstalledAsync()
    {
        var (exitCode, output) = await TestProcess.RunAsync("bash", [Repository.PathOf("clients/languages")]);
        Assert.True(exitCode == 0, output);
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var missing = lines.Where(static line => line.StartsWith("skipped", StringComparison.Ordinal)).ToArray();
        var languages = lines.Except(missing).SelectMany(static line => line.Split(' ')).ToArray();
        Assert.SkipWhen(languages.Length == 0, output);
        if (languages.Contains("python"))
        {
            var (failure, _) = await TestProcess.RunAsync(Python, ["-c", "import pydantic_core"]);
            Assert.SkipUnless(failure == 0, "PYTHON must name a Python with pydantic 2.");
        }

        return (languages, missing);
    }

    /// <summary>Runs the languages that are installed, and then counts as skipped if one is not.</summary>
    private static async Task RunAsync(string interpreter, string script)
    {
        var (languages, missing) = await InstalledAsync();
        await using var process = TestProcess.Start(
            interpreter,
            [Repository.PathOf(script)],
            new Dictionary<string, string> { ["BUILD"] = Built.Configuration }
        );

        // It takes seven minutes on two idle cores. The tier's own limit would stop all other tests too.
        await process.WaitForExitAsync(TimeSpan.FromMinutes(28));

        Assert.True(process.ExitCode == 0, process.Output);
        Assert.SkipWhen(missing.Length > 0, $"passed for {string.Join(' ', languages)}; {string.Join("; ", missing)}");
    }
}
