namespace Concord.Configuration.Delivery;

/// <summary>Signals that the list of instances has changed. It costs nearly nothing if nobody waits for it.</summary>
public sealed class InstanceChangeSignal
{
    private TaskCompletionSource? _next;

    /// <summary>Completes with the next change after this call.</summary>
    public Task Next()
    {
        while (true)
        {
            if (Volatile.Read(ref _next) is { } awaited)
            {
                return awaited.Task;
            }

            Interlocked.CompareExchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously), null);
        }
    }

    public void Tell()
    {
        if (Volatile.Read(ref _next) is not null)
        {
            Interlocked.Exchange(ref _next, null)?.TrySetResult();
        }
    }
}
