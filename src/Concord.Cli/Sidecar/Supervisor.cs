using Concord.Cli.Coordination;
using Concord.Client.Registry;

namespace Concord.Cli.Sidecar;

/// <summary>For how long after its start time a failure of the program counts against its settings.</summary>
internal enum Watch
{
    None,
    Time,

    /// <summary>For the watch time, and until the rollout ends.</summary>
    Rollout,
}

/// <summary>Runs one process of a program at a time, and watches it.</summary>
internal sealed class Supervisor(Invocation call, SidecarLog log, string[] command, InstanceRegistration? instance)
    : IAsyncDisposable
{
    private const string MarkVariable = "CONCORD_RUN_ID";

    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private RunningProgram? _running;
    private volatile string? _failure;
    private volatile bool _isCanary;
    private volatile bool _isInWatchTime;

    /// <summary>A signal has asked the program to end, so it is not started again.</summary>
    private volatile bool _isEnding;

    public required TimeSpan StartTime { get; init; }

    public required TimeSpan StopTime { get; init; }

    /// <summary>Zero also switches <see cref="Watch.Rollout"/> off.</summary>
    public required TimeSpan WatchTime { get; init; }

    /// <summary>The variables of this process that the program does not inherit.</summary>
    public IReadOnlyList<string> WithheldVariables { get; init; } = [];

    /// <summary>Raised when the program is ready or has failed, and when its watch time ends.</summary>
    public event Action? Changed;

    public string Name => command[0];

    /// <summary>The settings are being rolled out. Until that ends, a failure counts against them.</summary>
    public bool IsCanary
    {
        get => _isCanary;
        set => _isCanary = value;
    }

    /// <summary>False while the address of a registered program refuses connections after its start.</summary>
    public bool IsReady => _running is { Listens.IsCompleted: true };

    /// <summary>True during <see cref="WatchTime"/>, and after a failure in it until the fallback.</summary>
    public bool IsWatched => _isInWatchTime;

    /// <summary>It has failed while it was watched. That does not set <see cref="Exit"/>.</summary>
    public bool HasFailed => _failure is not null;

    /// <summary>The exit code, once the program has ended and will not be replaced.</summary>
    public Task<int> Exit => _exit.Task;

    /// <summary>The exit code of the last failure.</summary>
    public int? FailedWith { get; private set; }

    /// <summary>Runs the work that starts the program, and returns the program's exit code.</summary>
    /// <param name="work">It is cancelled when the program has ended.</param>
    public async Task<ExitCode> RunAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = work(ending.Token);
        await Task.WhenAny(running, Exit);
        await ending.CancelAsync();
        try
        {
            await running;
        }
        catch (OperationCanceledException) when (Exit.IsCompleted)
        {
            // The program has ended, so it needs no more settings.
        }
        catch (CommandException) when (FailedWith is { } code)
        {
            return (ExitCode)code;
        }

        return (ExitCode)await Exit.WaitAsync(stop);
    }

    /// <summary>Starts or restarts the program, and waits for its start time. Calls must not overlap.</summary>
    /// <exception cref="CommandException">The program has failed, and does not run.</exception>
    public async Task StartAsync(SortedDictionary<string, string> variables, Watch watch, CancellationToken stop)
    {
        if (TakeRunning() is { } old)
        {
            await old.EndAsync();
            await old.DisposeAsync();
        }

        watch = WatchTime > TimeSpan.Zero ? watch : Watch.None;
        (_failure, _isCanary, _isInWatchTime) = (null, watch == Watch.Rollout, watch != Watch.None);
        if (TryStart(variables) is { } started)
        {
            await Task.WhenAny(started.Exit, Task.Delay(StartTime, call.Host.Time, stop));
            stop.ThrowIfCancellationRequested();

            // A job may end at once. But a program that has served until this restart has refused its new settings.
            if (!started.Exit.IsCompleted || (await started.Exit == 0 && watch == Watch.None))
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

    /// <summary>Says once how the program has failed while it was watched.</summary>
    public string? TakeFailure() => Interlocked.Exchange(ref _failure, null);

    /// <returns>False if it is too late, because the program has failed.</returns>
    public bool TryEndWatch()
    {
        lock (_lock)
        {
            if (_failure is null)
            {
                (_isCanary, _isInWatchTime) = (false, false);
            }

            return _failure is null;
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
                var hasIt = number == ProcessSignals.Interrupt && call.Host.IsTyped();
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
                : _running = new(call, log, Start(variables), instance, StopTime);
        }
    }

    private ChildProcess Start(IDictionary<string, string> variables)
    {
        var marked = new Dictionary<string, string>(variables) { [MarkVariable] = Guid.NewGuid().ToString("N") };
        return ChildProcess.Start(command, marked, MarkVariable, WithheldVariables);
    }

    private async Task WatchAsync(RunningProgram program)
    {
        var since = call.Host.Time.GetTimestamp();
        await using var timer = call.Host.Time.CreateTimer(
            _ => EndWatch(program),
            null,
            WatchTime,
            Timeout.InfiniteTimeSpan
        );
        await Task.WhenAny(program.Listens, program.Exit);
        Changed?.Invoke();
        var code = await program.Exit;
        var watched = call.Host.Time.GetElapsedTime(since);
        lock (_lock)
        {
            if (_running != program)
            {
                return;
            }

            if (!(_isCanary || _isInWatchTime) || _isEnding || !program.IsFailure(code))
            {
                _exit.TrySetResult(code);
                return;
            }

            FailedWith = code;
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
