using System.Runtime.InteropServices;

namespace Concord.Cli;

/// <summary>
/// The command line library handles Ctrl-C and SIGTERM. Two more signals have the same effect: a terminal that is
/// closed sends SIGHUP, and Ctrl-\ sends SIGQUIT.
/// </summary>
internal sealed class ProcessSignals : IDisposable
{
    public const int Interrupt = 2;
    public const int Terminate = 15;

    private readonly CancellationTokenSource _stop = new();
    private List<PosixSignalRegistration> _registrations;

    public ProcessSignals() =>
        _registrations = [On(PosixSignal.SIGHUP, _stop.Cancel), On(PosixSignal.SIGQUIT, _stop.Cancel)];

    public CancellationToken Stop => _stop.Token;

    /// <summary>From now on, signals do not stop this process. The handler gets their numbers.</summary>
    public void RelayTo(Action<int> handler)
    {
        int[] userDefined =
            OperatingSystem.IsWindows() ? []
            : OperatingSystem.IsLinux() ? [10, 12]
            : [30, 31];
        (PosixSignal Signal, int Number)[] relayed =
        [
            (PosixSignal.SIGHUP, 1),
            (PosixSignal.SIGINT, Interrupt),
            (PosixSignal.SIGQUIT, 3),
            (PosixSignal.SIGTERM, Terminate),
            .. userDefined.Select(static number => ((PosixSignal)number, number)),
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

    private static PosixSignalRegistration On(PosixSignal signal, Action handle) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            handle();
        });
}
