using System.Net.Sockets;
using Concord.Cli.Coordination;
using Concord.Client;
using Concord.Client.Registry;

namespace Concord.Cli.Sidecar;

/// <summary>One process of a program, with its registration.</summary>
internal sealed class RunningProgram : IAsyncDisposable
{
    private readonly Invocation _call;
    private readonly SidecarLog _log;
    private readonly TimeSpan _stopTime;
    private readonly ChildProcess _process;
    private readonly CancellationTokenSource _leaving = new();
    private readonly TaskCompletionSource _listens = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _registering;
    private volatile bool _isStopped;
    private volatile int _lastSignal;

    public RunningProgram(
        Invocation call,
        SidecarLog log,
        ChildProcess process,
        InstanceRegistration? instance,
        TimeSpan stopTime
    )
    {
        (_call, _log, _process, _stopTime) = (call, log, process, stopTime);
        Exit = _process.WaitAsync(CancellationToken.None);
        Listens = instance is null ? Task.CompletedTask : _listens.Task;
        _registering = instance is null ? Task.CompletedTask : RegisterAsync(instance, _leaving.Token);
    }

    public Task<int> Exit { get; }

    /// <summary>Completes when the instance accepts connections, and at once without an instance.</summary>
    public Task Listens { get; }

    /// <summary>False for success, and if somebody has ended the process with TERM, INT or a relayed signal.</summary>
    public bool IsFailure(int code) =>
        code != 0
        && code - ProcessSignals.KilledBy is not (ProcessSignals.Terminate or ProcessSignals.Interrupt) and var signal
        && (_lastSignal == 0 || signal != _lastSignal);

    /// <param name="stops">The signal asks the program to end, so its instance is drained first.</param>
    /// <param name="isDelivered">The program has got the signal from elsewhere.</param>
    public async Task SignalAsync(int number, bool stops, bool isDelivered)
    {
        _lastSignal = number;
        if (stops)
        {
            _isStopped = true;
            await LeaveAsync();
        }

        if (!isDelivered && !Exit.IsCompleted)
        {
            _process.Signal(number);
        }
    }

    /// <summary>Drains the instance, and ends the process with all that it has started.</summary>
    /// <param name="giveUp">Not before a restart, whose release would count as applied beside the old process.</param>
    public async Task EndAsync(Action<IReadOnlyList<int>>? giveUp = null)
    {
        await LeaveAsync();
        await _process.EndAsync(_stopTime, _call.Host.Time, CancellationToken.None, giveUp);
    }

    /// <summary>A program that has ended by itself may leave a daemon behind, as it could without Concord.</summary>
    public async ValueTask DisposeAsync()
    {
        var hasEndedByItself =
            Exit.IsCompleted
            && !_isStopped
            && (_lastSignal == 0 || await Exit != ProcessSignals.KilledBy + _lastSignal);
        await (hasEndedByItself ? LeaveAsync() : EndAsync(WarnOfLeftovers));
        await Exit;
        _process.Dispose();
        _leaving.Dispose();
    }

    /// <summary>Only a refusal counts, because a host may be unable to reach its own public address.</summary>
    private static async Task<bool> RefusesAsync(ServiceEndpoint endpoint, CancellationToken stop)
    {
        using var probe = new TcpClient();
        try
        {
            await probe
                .ConnectAsync(endpoint.Host, endpoint.Port, stop)
                .AsTask()
                .WaitAsync(TimeSpan.FromSeconds(5), stop);
            return false;
        }
        catch (Exception error) when (error is SocketException or TimeoutException)
        {
            return error is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    private void WarnOfLeftovers(IReadOnlyList<int> processes) =>
        _log.Warn($"These processes may not be signalled, and still run: {string.Join(", ", processes)}.");

    private async Task LeaveAsync()
    {
        await _leaving.CancelAsync();
        await _registering;
    }

    private async Task RegisterAsync(InstanceRegistration instance, CancellationToken stop)
    {
        var (name, endpoint) = ($"{instance.Service}/{instance.Id}", instance.Endpoints[0]);
        try
        {
            _log.Note($"Registering {name} once {endpoint.Url} accepts connections.");
            while ((endpoint.Scheme != "udp" && await RefusesAsync(endpoint, stop)) || !await TryHoldAsync())
            {
                await Task.Delay(TimeSpan.FromSeconds(1), _call.Host.Time, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The process is about to end.
        }
        catch (ConcordException refusal)
        {
            _log.Warn($"{name} is not registered. {refusal.Message}");
        }

        async Task<bool> TryHoldAsync()
        {
            _listens.TrySetResult();
            try
            {
                await using var registration = await _call.Client.Registry.RegisterAsync(instance, null, stop);
                _log.Note($"{name} is registered.");
                await registration.Completion.WaitAsync(stop);
                return true;
            }
            catch (ConcordException outage) when (outage.IsTransient)
            {
                return false;
            }
        }
    }
}
