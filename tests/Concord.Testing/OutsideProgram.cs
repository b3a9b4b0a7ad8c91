using System.Diagnostics;
using Concord.Tests.Client;
using Concord.Tests.Redis;
using Concord.Tests.Rules;

namespace Concord.Tests;

/// <summary>A process that ends with its test. The test is skipped if the program is missing.</summary>
internal sealed class OutsideProgram : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;

    public OutsideProgram(string program, params string[] args)
    {
        Tier.AssertMayStart(program);
        Assert.SkipUnless(Programs.Has(program), $"{program} not found on the path; .ci/run installs it");
        var start = new ProcessStartInfo(program, args) { RedirectStandardOutput = true, RedirectStandardError = true };

        // Proxies, tokens and server addresses of the developer must not lead a client elsewhere.
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        start.Environment["NODE_PATH"] = NodeModules;
        start.Environment["CHECKPOINT_DISABLE"] = "1";
        _process = Process.Start(start)!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public static string NodeModules => Repository.PathOf("artifacts/clients/node_modules");

    public async Task<string> ReadLineAsync() =>
        await _process.StandardOutput.ReadLineAsync().WaitAsync(Wait.Bound)
        ?? throw new InvalidOperationException($"The program has ended: {await _errors}");

    /// <summary>Waits for a successful exit, and returns the unread output.</summary>
    public async Task<string> FinishAsync()
    {
        var output = await _process.StandardOutput.ReadToEndAsync().WaitAsync(2 * Wait.Bound);
        await _process.WaitForExitAsync();
        Assert.True(_process.ExitCode == 0, output + await _errors);
        return output.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        TestContext.Current.TestOutputHelper?.Write(await _errors);
        _process.Dispose();
    }
}
