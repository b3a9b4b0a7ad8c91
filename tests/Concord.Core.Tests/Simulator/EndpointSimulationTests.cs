using System.Diagnostics;

namespace Concord.Tests.Simulator;

[SystemTest]
public sealed class EndpointSimulationTests
{
    /// <summary>
    /// This runs in its own process with one pool thread. So simulated time advances only when the client has nothing
    /// left to do, also on a busy machine.
    /// </summary>
    [Fact]
    public async Task Of_three_servers_one_may_hang_vanish_and_return_and_the_client_goes_on()
    {
        // artifacts/bin/<project>/<configuration>/
        var here = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var program = Path.Combine(
            here.Parent!.Parent!.FullName,
            "Concord.Simulator",
            here.Name,
            "Concord.Simulator" + (OperatingSystem.IsWindows() ? ".exe" : "")
        );
        using var process = Process.Start(
            new ProcessStartInfo(program, ["client", "--seeds", "1..20"]) { RedirectStandardOutput = true }
        )!;
        var said = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.True(process.ExitCode == 0, said);
    }
}
