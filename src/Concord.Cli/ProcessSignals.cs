using System.Runtime.InteropServices;

namespace Concord.Cli;

/// <summary>
/// The command line library handles Ctrl-C and SIGTERM. Two more signals have the same effect: a terminal that is
/// closed sends SIGHUP, and Ctrl-\ sends SIGQUIT.
/// </summary>
internal sealed class ProcessSignals : IDisposable
{
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Terminate = 15;

    /// <summary>By the convention of shells, signal n gives this exit code plus n.</summary>
    public const int KilledBy = 128;

    private readonly CancellationTokenSource _stop = new();
    private List<PosixSignalRegistration> _registrations;

    public ProcessSignals() =>
        _registrations = [On(PosixSignal.SIGHUP, _stop.Cancel), On(PosixSignal.SIGQUIT, _stop.Cancel)];

    public CancellationToken Stop => _stop.Token;

    /// <summary>From now on, signals do not stop this process. The handler gets their numbers.</summary>
    public void RelayTo(Action<int> handler)
    {
        (PosixSignal Signal, int Number)[] relayed =
        [
            (PosixSignal.SIGHUP, 1),
            (PosixSignal.SIGINT, Interrupt),
            (PosixSignal.SIGQUIT, Quit),
            (PosixSignal.SIGTERM, Terminate),
            .. UnixSignals().Select(static number => ((PosixSignal)number, number)),
        ];
        var former = _registrations;
        _registrations = [.. relayed.Select(one => On(one.Signal, () => handler(one.Number)))];
        former.ForEach(static one => one.Dispose());
    }

    public void Dispose()
    {
        _registrations.ForEach(static one => one.Dispose());
        _stop.Dispose();
    }

    private static int[] UnixSignals()
    {
        if (OperatingSystem.IsWindows())
        {
            return [];
        }

        const int Alarm = 14,
            TerminalInput = 21,
            TerminalOutput = 22,
            WindowChange = 28,
            Power = 30;
        var (user1, user2, suspend, resume) = OperatingSystem.IsLinux() ? (10, 12, 20, 18) : (30, 31, 18, 19);

        // The C library and the runtime use the real-time signals below 36 themselves.
        int[] linux = OperatingSystem.IsLinux() ? [Power, .. Enumerable.Range(36, 29)] : [];

        // A terminal sends these to the whole job, and its shell waits until this process stops too.
        int[] jobControl = HasTerminal() ? [] : [TerminalInput, TerminalOutput, suspend, resume];
        return [user1, user2, Alarm, WindowChange, .. linux, .. jobControl];
    }

    private static bool HasTerminal()
    {
        try
        {
            File.OpenHandle("/dev/tty").Dispose();
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static PosixSignalRegistration On(PosixSignal signal, Action handle) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            handle();
        });
}
