namespace Concord.Configuration.Delivery;

/// <summary>
/// Lets calls wait for the end of a refresh without a thread. A refresh can hold the lock of the hub for seconds. Calls
/// that waited for that lock would take all threads, and the server would answer nobody.
/// </summary>
public sealed class RefreshGate(TimeProvider time)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    private volatile TaskCompletionSource? _opened;
    private volatile bool _hasWaiting;
    private long _closedAt;

    public async ValueTask PassAsync()
    {
        while (_opened is { } opened)
        {
            _hasWaiting = true;
            await opened.Task;
        }
    }

    /// <summary>Only the holder of the hub's lock closes and opens the gate.</summary>
    public void Close() =>
        (_closedAt, _opened) = (time.GetTimestamp(), new(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>Returns how long the gate should stay open, so that calls pass between constant releases.</summary>
    public TimeSpan Open()
    {
        var (opened, hadWaiting) = (_opened!, _hasWaiting);
        (_opened, _hasWaiting) = (null, false);
        opened.SetResult();
        return TimeSpan.FromTicks(hadWaiting ? Math.Min(time.GetElapsedTime(_closedAt).Ticks / 2, PauseMax.Ticks) : 0);
    }
}
