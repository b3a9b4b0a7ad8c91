using System.Diagnostics;
using Concord.Benchmarks.Measure;

namespace Concord.Benchmarks.Fleet;

/// <summary>A member that the benchmark starts and stops.</summary>
/// <param name="command">A command line for Bash that replaces the shell with the server.</param>
internal sealed class FleetServer(string command) : IDisposable
{
    private Process _process = Process.Start("bash", ["-c", command]);

    public ProcessUsage Usage => ProcessUsage.Of(_process.Id);

    /// <summary>Runs a command line, and returns its output.</summary>
    public static async Task<string> ShellAsync(string line, CancellationToken cancellation)
    {
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-ec", line]) { RedirectStandardOutput = true })!;
        var output = await shell.StandardOutput.ReadToEndAsync(cancellation);
        await shell.WaitForExitAsync(cancellation);
        return shell.ExitCode == 0 ? output : throw new InvalidOperationException($"'{line}' failed: {output}");
    }

    public async Task StopAsync(string signal, CancellationToken cancellation)
    {
        await ShellAsync($"kill -{signal} {_process.Id}", cancellation);
        await _process.WaitForExitAsync(cancellation);
    }

    public void StartAgain()
    {
        _process.Dispose();
        _process = Process.Start("bash", ["-c", command]);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
