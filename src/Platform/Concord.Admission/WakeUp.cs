namespace Concord.Admission;

/// <summary>
/// Wakes one loop of background work when there is news, and otherwise at the <see cref="SharedTicks"/>. All signals
/// during a round wake it once. No wait is cancelled, because that would throw an exception at each tick.
/// </summary>
public sealed class WakeUp
{
    private TaskCompletionSource _news = New();
    private Task _tick = Task.CompletedTask;

    /// <summary>Any thread may call this, after it has stored its news.</summary>
    public void Signal() => Volatile.Read(ref _news).TrySetResult();

    /// <summary>Ends without an exception when the loop should stop.</summary>
    public async Task WaitAsync(TimeProvider time, TimeSpan interval, CancellationToken stopping)
    {
        if (_tick.IsCompleted)
        {
            _tick = time.NextTickAsync(interval, stopping);
        }

        await Task.WhenAny(_news.Task, _tick).ConfigureAwait(false);
        if (_news.Task.IsCompleted)
        {
            // A signal to the old source is not lost, because the next round begins after this.
            Interlocked.Exchange(ref _news, New());
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
