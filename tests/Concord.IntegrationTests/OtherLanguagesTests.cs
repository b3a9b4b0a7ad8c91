using Concord.Tests.Redis;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests;

/// <summary>The Python and Node clients, installed from their packages outside the checkout.</summary>
[SystemTest]
[LinuxOnly("its shell scripts")]
public sealed class OtherLanguagesTests
{
    private static readonly string Python = Environment.GetEnvironmentVariable("PYTHON") ?? "python3";

    [Fact]
    public Task Both_clients_pass_the_same_scenarios() => RunAsync(Python, "clients/scenarios/scenarios.py");

    [Fact]
    public Task A_fleet_of_four_kinds_gets_one_release_and_each_can_stop_a_rollout()
    {
        Programs.Require("nginx", "nginx");
        return RunAsync("bash", "samples/Polyglot/demo.sh");
    }

    private static async Task RunAsync(string interpreter, string script)
    {
        Programs.Require("npm", "npm");
        Programs.Require(Python, "python3");
        var (missing, _) = await TestProcess.RunAsync(Python, ["-c", "import pip, setuptools, pydantic_core"]);
        Assert.SkipUnless(missing == 0, "PYTHON must name a Python with pip, setuptools and pydantic 2.");

        await using var process = TestProcess.Start(
            interpreter,
            [Repository.PathOf(script)],
            new Dictionary<string, string> { ["BUILD"] = Built.Configuration }
        );
        await process.WaitForExitAsync(TimeSpan.FromMinutes(12));

        Assert.True(process.ExitCode == 0, process.Output);
    }
}
