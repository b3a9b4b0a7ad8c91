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

    /// <summary>The variables before the last restart. Null if a failure says nothing about the present ones.</summary>
    private volatile SortedDictionary<string, string>? _former;

    private volatile string? _failure;
    private volatile bool _isCanary;
    private volatile bool _isInWatchTime;

    /// <summary>A signal has asked the program to end, so it is not started again.</summary>
    private volatile bool _isEnding;

    public required TimeSpan StartTime { get; init; }

    public required TimeSpan StopTime { get; init; }

    /// <summary>After a restart and its start time, a failure within this time counts against the settings.</summary>
    public required TimeSpan WatchTime { get; init; }

    /// <summary>During a rollout, a failure counts against the staged settings at any time.</summary>
    public required bool WatchesCanary { get; init; }

    /// <summary>Raised when <see cref="IsReady"/>, <see cref="IsWatched"/> or <see cref="Failure"/> changes.</summary>
    public event Action? Changed;

    /// <summary>The settings are being rolled out. Until that ends, a failure counts against them.</summary>
    public bool IsCanary
    {
        get => _isCanary;
        set => _isCanary = value;
    }

    /// <summary>False while the address of a registered program refuses connections after its start.</summary>
    public bool IsReady => _running is { Listens.IsCompleted: true };

    /// <summary>True during <see cref="WatchTime"/>, and after a failure in it until the fallback.</summary>
    public bool IsWatched => _isInWatchTime && _former is not null;

    /// <summary>Set if the program has failed while it was watched. Then call <see cref="FallBackAsync"/>.</summary>
    public string? Failure => _failure;

    /// <summary>The exit code, once the program has ended and will not be replaced.</summary>
    public Task<int> Exit => _exit.Task;

    /// <summary>The exit code of the last start that failed.</summary>
    public int? FailedWith { get; private set; }

    /// <summary>Starts or restarts the program. Calls must not overlap.</summary>
    /// <param name="mayRestart">Called before a running process is stopped.</param>
    /// <returns>False if it may not restart, or has a <see cref="Failure"/>. Nothing has changed then.</returns>
    /// <exception cref="CommandException">The program fails with these settings. It has the former ones.</exception>
    public async Task<bool> TryApplyAsync(
        SettingsSnapshot settings,
        Func<Task<bool>> mayRestart,
        CancellationToken stop
    )
    {
        var variables = context.Variables.Of(settings.Settings);
        if (_good is not null)
        {
            if (_good.SequenceEqual(variables))
            {
                lock (_lock)
                {
                    // The process was not started for these settings, so its failure could not count against them.
                    _former = _failure is null ? null : _former;
                    return _failure is null;
                }
            }

            if (!await mayRestart())
            {
                return false;
            }

            context.Log.Note($"Restarting {command[0]} with release {settings.Release}.");
        }

        try
        {
            // Staged settings that are replaced may have been aborted, so a late failure must not bring them back.
            var stable = settings.IsStaged ? _former : null;
            await ReplaceAsync(variables, _isCanary ? stable : _good, settings.IsStaged, stop);
            _good = variables;
            return true;
        }
        catch (CommandException) when (_good is not null)
        {
            await RestoreAsync(_good, stop);
            throw;
        }
    }

    /// <summary>Starts the program with the settings before its last restart, after a <see cref="Failure"/>.</summary>
    public Task FallBackAsync(CancellationToken stop) => RestoreAsync(_good = _former!, stop);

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
            await ReplaceAsync(variables, null, isCanary: false, stop);
        }
        catch (CommandException error)
        {
            context.Log.Warn($"The former settings fail too. {error.Message}");
            _exit.TrySetResult(FailedWith ?? (int)ExitCode.Failure);
        }
    }

    /// <param name="former">The variables to return to, if the new process fails while it is watched.</param>
    private async Task ReplaceAsync(
        SortedDictionary<string, string> variables,
        SortedDictionary<string, string>? former,
        bool isCanary,
        CancellationToken stop
    )
    {
        if (TakeRunning() is { } old)
        {
            await old.EndAsync();
            await old.DisposeAsync();
        }

        (_former, _failure, _isCanary, _isInWatchTime) = (former, null, isCanary, WatchTime > TimeSpan.Zero);

        if (TryStart(variables) is { } started)
        {
            await Task.WhenAny(started.Exit, Task.Delay(StartTime, context.Time, stop));
            stop.ThrowIfCancellationRequested();
            if (!started.Exit.IsCompleted || await started.Exit == 0)
            {
                _ = WatchAsync(started);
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

    private async Task WatchAsync(RunningProgram program)
    {
        var since = context.Time.GetTimestamp();
        await using var timer = context.Time.CreateTimer(
            _ => EndWatch(program),
            null,
            WatchTime,
            Timeout.InfiniteTimeSpan
        );
        await Task.WhenAny(program.Listens, program.Exit);
        Changed?.Invoke();
        var code = await program.Exit;
        var watched = context.Time.GetElapsedTime(since);
        lock (_lock)
        {
            if (_running != program)
            {
                return;
            }

            var isWatched = _former is not null && ((_isCanary && WatchesCanary) || _isInWatchTime);
            if (!isWatched || _isEnding || !program.IsFailure(code))
            {
                _exit.TrySetResult(code);
                return;
            }

            _failure =
                $"{command[0]} exited with code {code}, {(int)(StartTime + watched).TotalSeconds} s after its start.";
        }

        Changed?.Invoke();
    }

    private void EndWatch(RunningProgram program)
    {
        lock (_lock)
        {
            if (_running == program && !program.Exit.IsCompleted)
            {
                _isInWatchTime = false;
            }
        }

        Changed?.Invoke();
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
