using System.Threading.Tasks.Sources;

namespace Concord.Store;

/// <summary>
/// Wakes one waiter. It can be used again and again, and allocates nothing. The owner's lock decides who wakes the
/// waiter: it must be held for <see cref="Arm"/> and <see cref="TryTake"/>, but not for <see cref="WaitAsync"/> and
/// <see cref="Complete"/>.
/// </summary>
internal sealed class WakeSignal : IValueTaskSource
{
    private readonly Lock _gate;
    private ManualResetValueTaskSourceCore<bool> _core = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private bool _isArmed;

    public WakeSignal(Lock gate) => _gate = gate;

    /// <summary>Announces that a waiter will wait from now on.</summary>
    public void Arm()
    {
        _core.Reset();
        _isArmed = true;
    }

    /// <summary>Await it once after each <see cref="Arm"/>.</summary>
    public ValueTask WaitAsync(CancellationToken cancellation)
    {
        var task = new ValueTask(this, _core.Version);
        _cancellation = cancellation.UnsafeRegister(
            static (signal, token) => ((WakeSignal)signal!).Cancel(token),
            this
        );
        return task;
    }

    /// <summary>
    /// True if somebody waits. Then the caller must call <see cref="Complete"/>, and nobody else will.
    /// </summary>
    public bool TryTake()
    {
        var wasArmed = _isArmed;
        _isArmed = false;
        return wasArmed;
    }

    public void Complete() => _core.SetResult(true);

    void IValueTaskSource.GetResult(short token)
    {
        // This waits for a running cancellation, so that it cannot affect the next wait.
        _cancellation.Dispose();
        _core.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);

    private void Cancel(CancellationToken token)
    {
        bool isMine;
        lock (_gate)
        {
            isMine = TryTake();
        }

        if (isMine)
        {
            _core.SetException(new OperationCanceledException(token));
        }
    }
}
