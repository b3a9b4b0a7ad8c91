using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Concord.Cli.Coordination;

/// <summary>The command that this one runs. It shares the terminal and inherits the environment.</summary>
internal sealed partial class ChildProcess : IDisposable
{
    private const int NotPermitted = 1;
    private const int SigKill = 9;
    private const int SigTerm = 15;

    /// <summary>
    /// How often we check whether the processes that the command has started are gone. The system does not notify us.
    /// </summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    private readonly Process _process;
    private readonly ProcessTree _tree;
    private readonly Lock _searching = new();

    private ChildProcess(Process process, string mark) =>
        (_process, _tree) = (process, new ProcessTree(process.Id, mark));

    /// <param name="mark">The name of a variable in <paramref name="environment"/>. Its value is unique, so it
    /// identifies the processes of this command.</param>
    /// <param name="withheld">The variables that it does not inherit.</param>
    public static ChildProcess Start(
        IReadOnlyList<string> command,
        IReadOnlyDictionary<string, string> environment,
        string mark,
        IEnumerable<string>? withheld = null
    )
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1));
        foreach (var name in withheld ?? [])
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        try
        {
            return new(Launcher.Start(start, mayBeLocal: true), $"{mark}={environment[mark]}");
        }
        catch (Win32Exception error)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"The command '{command[0]}' cannot be started: {error.Message}",
                "Check its name and whether it may be executed."
            );
        }
    }

    /// <summary>Waits until the command ends. Returns its exit code, which is 128 + n after signal n.</summary>
    public async Task<int> WaitAsync(CancellationToken stop)
    {
        await _process.WaitForExitAsync(stop);
        return _process.ExitCode;
    }

    /// <summary>
    /// Sends SIGTERM to the command, and then to the processes that it has left behind. Kills what still runs when the
    /// time is over. Returns when none of these processes runs any more.
    /// </summary>
    /// <param name="hurry">Ends the grace period at once.</param>
    /// <param name="giveUp">Gets the processes of other users. Without it, they are waited for.</param>
    public async Task EndAsync(
        TimeSpan grace,
        TimeProvider time,
        CancellationToken hurry,
        Action<IReadOnlyList<int>>? giveUp = null
    )
    {
        // A process that has replaced its environment or its title can only be found while its parent lives.
        _ = Processes();

        // Windows has no SIGTERM.
        if (grace > TimeSpan.Zero && !OperatingSystem.IsWindows())
        {
            using var over = new CancellationTokenSource(grace, time);
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(over.Token, hurry);
            await AskAsync(timeLimit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
        }

        await _process.WaitForExitAsync(CancellationToken.None);
        while (Processes() is { Count: > 0 } left)
        {
            var forbidden = left.Count(static one =>
                SendSignal(one, SigKill) != 0 && Marshal.GetLastPInvokeError() == NotPermitted
            );
            if (giveUp is not null && forbidden == left.Count)
            {
                giveUp(left);
                return;
            }

            await Task.Delay(LookInterval, CancellationToken.None);
        }
    }

    /// <summary>After the end of the command: true if processes that it has started still run.</summary>
    public bool HasLeftProcesses() => Processes().Count > 0;

    /// <summary>Windows has no such signals. There, the console tells all its processes itself.</summary>
    public void Signal(int signal)
    {
        // The signal may end a start script, through which alone its server can be found.
        _ = Processes();
        Signal(OperatingSystem.IsWindows() ? [] : [_process.Id], signal);
    }

    public void Dispose() => _process.Dispose();

    private async Task AskAsync(CancellationToken timeLimit)
    {
        if (!_process.HasExited)
        {
            Signal([_process.Id], SigTerm);
        }

        await _process.WaitForExitAsync(timeLimit);
        var asked = new HashSet<int>();
        while (Processes() is { Count: > 0 } left)
        {
            Signal([.. left.Where(asked.Add)], SigTerm);
            await Task.Delay(LookInterval, timeLimit);
        }
    }

    private IReadOnlyList<int> Processes()
    {
        lock (_searching)
        {
            return ProcessTree.CanBeFound ? _tree.Find() : [];
        }
    }

    private static void Signal(IReadOnlyList<int> processes, int signal)
    {
        foreach (var process in processes)
        {
            _ = SendSignal(process, signal);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int processId, int signal);
}
