using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Concord.IntegrationTests;

/// <summary>
/// Runs a program as a real process. Keeps its output, and can stop it, kill it or freeze it. The process always ends
/// with the test.
/// </summary>
internal sealed partial class TestProcess : IAsyncDisposable
{
    private const int SigTerm = 15;
    private const int SigContinue = 18;
    private const int SigStop = 19;

    /// <summary>On a busy machine, a dozen processes that start together take more than a minute.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(150);

    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly List<(Func<string, bool> Matches, TaskCompletionSource<string> Line)> _waiting = [];
    private readonly Lock _gate = new();

    private TestProcess(Process process)
    {
        _process = process;
        process.OutputDataReceived += (_, line) => Receive(line.Data);
        process.ErrorDataReceived += (_, line) => Receive(line.Data);
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    /// <summary>Everything that the program has written, to standard output and standard error.</summary>
    public string Output
    {
        get
        {
            lock (_gate)
            {
                return _output.ToString();
            }
        }
    }

    public static TestProcess Start(
        string program,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };

        // On a busy machine, a new service and a new server need more than ten seconds for their first call.
        start.Environment["Concord__StartupBudget"] = "60s";

        // No command may find the contexts of the person who runs the tests.
        start.Environment["XDG_CONFIG_HOME"] = Path.Join(AppContext.BaseDirectory, "user-config");
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        var process = new TestProcess(new Process { StartInfo = start });
        process._process.Start();
        process._process.BeginOutputReadLine();
        process._process.BeginErrorReadLine();
        return process;
    }

    /// <summary>Runs a program to its end and returns its exit code and output.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(
        string program,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        await using var process = Start(program, arguments, environment);
        await process.WaitForExitAsync();
        return (process.ExitCode, process.Output);
    }

    /// <summary>Waits for the first line that matches, and also looks at the lines that were already written.</summary>
    public async Task<string> WaitForLineAsync(Func<string, bool> matches, TimeSpan? patience = null)
    {
        patience ??= Patience;
        var found = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_output.ToString().Split('\n').FirstOrDefault(matches) is { } line)
            {
                return line;
            }

            _waiting.Add((matches, found));
        }

        var ended = _process.WaitForExitAsync();
        try
        {
            await Task.WhenAny(found.Task, ended).WaitAsync(patience.Value);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"{_process.StartInfo.FileName} did not write the expected "
                    + $"line within {patience.Value.TotalSeconds} s:\n{Output}"
            );
        }

        return found.Task.IsCompleted
            ? await found.Task
            : throw new InvalidOperationException($"{_process.StartInfo.FileName} ended with {ExitCode}:\n{Output}");
    }

    /// <summary>Ends the process like a power failure: it cannot react.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WaitAsync(Patience);
    }

    /// <summary>Asks the process to end, as a service manager does.</summary>
    public async Task TerminateAsync()
    {
        Signal(SigTerm);
        await WaitForExitAsync();
    }

    /// <summary>Writes a line to its standard input.</summary>
    public Task TellAsync(string line) => _process.StandardInput.WriteLineAsync(line);

    /// <summary>Freezes the process, as if its machine hung. Its connections stay open.</summary>
    public void Freeze() => Signal(SigStop);

    public void Thaw() => Signal(SigContinue);

    public Task WaitForExitAsync(TimeSpan? patience = null) =>
        _process.WaitForExitAsync().WaitAsync(patience ?? Patience);

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            await KillAsync();
        }

        _process.Dispose();
    }

    public void Signal(int signal)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs Linux for the numbers of its signals.");
        if (!_process.HasExited && SendSignal(_process.Id, signal) != 0)
        {
            throw new InvalidOperationException($"could not signal process {_process.Id}");
        }
    }

    private void Receive(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_gate)
        {
            _output.Append(line).Append('\n');
            _waiting.RemoveAll(waiter => waiter.Matches(line) && waiter.Line.TrySetResult(line));
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int processId, int signal);
}
