using Concord.Client.Registry;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>Runs one process of a program at a time, and replaces it when its variables change.</summary>
internal sealed class Supervisor(SidecarContext context, string[] command, InstanceRegistration? instance)
    : IAsyncDisposable
{
    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private RunningProgram? _running;

    /// <summary>The variables of the last successful start.</summary>
    private SortedDictionary<string, string>? _good;

    /// <summary>A signal has asked the program to end, so it is not started again.</summary>
    private volatile bool _isEnding;

    public required TimeSpan StartTime { get; init; }

    public required TimeSpan StopTime { get; init; }

    /// <summary>The exit code, once the program has ended and will not be replaced.</summary>
    public Task<int> Exit => _exit.Task;

    /// <summary>The exit code of the last start that failed.</summary>
    public int? FailedWith { get; private set; }

    /// <summary>Starts or restarts the program. Calls must not overlap.</summary>
    /// <exception cref="CommandException">The program fails with these settings. It has the former ones.</exception>
    public async Task ApplyAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var variables = context.Variables.Of(settings.Settings);
        if (_good is not null)
        {
            if (_good.SequenceEqual(variables))
            {
                return;
            }

            context.Log.Note($"Restarting {command[0]} with release {settings.Release}.");
        }

        try
        {
            await ReplaceAsync(variables, stop);
            _good = variables;
        }
        catch (CommandException) when (_good is not null)
        {
            await RestoreAsync(_good, stop);
            throw;
        }
    }

    public void Signal(int number)
    {
        lock (_lock)
        {
            // SIGQUIT stops nginx but only makes Java print its threads, so a running program decides.
            var ends =
                number is ProcessSignals.Interrupt or ProcessSignals.Terminate
                || (number == ProcessSignals.Quit && _running is null);
            _isEnding |= ends;
            if (_running is { } running)
            {
                // A terminal sends Ctrl-C to the program too, and many programs take a second one as "abort".
                var hasIt = number == ProcessSignals.Interrupt && context.Call.Host.IsTyped();
                _ = running.SignalAsync(number, ends, hasIt);
                if (ends)
                {
                    _ = ExitWithAsync(running);
                }
            }
            else if (ends)
            {
                _exit.TrySetResult(ProcessSignals.KilledBy + number);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_running is { } running)
        {
            await running.DisposeAsync();
        }
    }

    private async Task RestoreAsync(SortedDictionary<string, string> variables, CancellationToken stop)
    {
        try
        {
            await ReplaceAsync(variables, stop);
        }
        catch (CommandException error)
        {
            context.Log.Warn($"The former settings fail too. {error.Message}");
            _exit.TrySetResult(FailedWith ?? (int)ExitCode.Failure);
        }
    }

    private async Task ReplaceAsync(SortedDictionary<string, string> variables, CancellationToken stop)
    {
        if (TakeRunning() is { } former)
        {
            await former.EndAsync();
            await former.DisposeAsync();
        }

        if (TryStart(variables) is { } started)
        {
            await Task.WhenAny(started.Exit, Task.Delay(StartTime, context.Time, stop));
            stop.ThrowIfCancellationRequested();
            if (!started.Exit.IsCompleted || await started.Exit == 0)
            {
                _ = ExitWithAsync(started);
                return;
            }

            FailedWith = await started.Exit;
        }

        if (_isEnding || Exit.IsCompleted)
        {
            // A shutdown says nothing about the settings, so there is no verdict.
            await Task.Delay(Timeout.Infinite, stop);
        }

        throw new CommandException(ExitCode.Failure, $"{command[0]} exited with code {FailedWith} while starting.");
    }

    private RunningProgram? TakeRunning()
    {
        lock (_lock)
        {
            return _isEnding ? null : Interlocked.Exchange(ref _running, null);
        }
    }

    private RunningProgram? TryStart(SortedDictionary<string, string> variables)
    {
        lock (_lock)
        {
            return _isEnding || Exit.IsCompleted
                ? null
                : _running = new(context, command, variables, instance, StopTime);
        }
    }

    private async Task ExitWithAsync(RunningProgram program)
    {
        var code = await program.Exit;
        lock (_lock)
        {
            if (_running == program)
            {
                _exit.TrySetResult(code);
            }
        }
    }
}
