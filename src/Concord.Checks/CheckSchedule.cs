namespace Concord.Checks;

/// <summary>
/// Runs checks again and again. Each has its own interval, and they do not all run at the same time. The number of
/// checks at once is limited.
/// </summary>
/// <param name="fault">Gets the exception of a check that failed because of a bug. The checks continue.</param>
public sealed class CheckSchedule(TimeProvider time, Action<Exception> fault)
{
    /// <summary>The maximum number of concurrent checks. Each needs a socket, a thread or a write.</summary>
    private const int ChecksMax = 128;

    private readonly FairPlaces _places = new(ChecksMax);

    /// <summary>Repeats the check of one instance until it is cancelled.</summary>
    /// <param name="service">The service of the instance. Services take turns, so a service whose instances do not
    /// answer does not delay the checks of the others.</param>
    /// <param name="probe">Runs one check.</param>
    /// <param name="take">Handles the result. The check keeps its place meanwhile, because thousands of instances may
    /// fail at once and each result may need a write.</param>
    public async Task RunAsync(
        string service,
        CheckSpec check,
        Func<CancellationToken, Task<ProbeResult>> probe,
        Func<ProbeResult, CancellationToken, Task> take,
        CancellationToken stop
    )
    {
        ArgumentNullException.ThrowIfNull(check);
        ArgumentNullException.ThrowIfNull(probe);
        ArgumentNullException.ThrowIfNull(take);
        var interval = TimeSpan.FromMilliseconds(check.IntervalMs);
        try
        {
            // Many instances may be registered or taken over at once. This spreads their checks.
            await Task.Delay(interval * (Random.Shared.NextDouble() / 2), time, stop);
            while (true)
            {
                try
                {
                    await CheckAsync(service, probe, take, stop);
                }
                catch (Exception error)
                {
                    if (stop.IsCancellationRequested)
                    {
                        // Errors are normal while everything stops.
                        return;
                    }

                    fault(error);
                }

                await Task.Delay(interval * (0.9 + (Random.Shared.NextDouble() / 5)), time, stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The instance was removed, or somebody else checks it now.
        }
    }

    private async Task CheckAsync(
        string service,
        Func<CancellationToken, Task<ProbeResult>> probe,
        Func<ProbeResult, CancellationToken, Task> take,
        CancellationToken stop
    )
    {
        await _places.EnterAsync(service, stop);
        try
        {
            await take(await probe(stop), stop);
        }
        finally
        {
            _places.Leave();
        }
    }
}

/// <summary>
/// A limited number of places for groups. If all places are taken, the groups take turns, so a group with many slow
/// members does not keep the others out.
/// </summary>
public sealed class FairPlaces(int count)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LinkedList<TaskCompletionSource>> _waiting = new(StringComparer.Ordinal);
    private readonly Queue<string> _turns = new();
    private int _free = count;

    /// <summary>Waits for a place. The caller must return it with <see cref="Leave"/>.</summary>
    public Task EnterAsync(string group, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                return Task.CompletedTask;
            }

            if (!_waiting.TryGetValue(group, out var own))
            {
                own = new();
                _waiting.Add(group, own);
                _turns.Enqueue(group);
            }

            var place = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return WaitAsync(own.AddLast(place), cancellation);
        }
    }

    /// <summary>True if another group waits for a place.</summary>
    public bool HasWaitingBesides(string group)
    {
        lock (_lock)
        {
            return _waiting.Any(one => one.Key != group && one.Value.Count > 0);
        }
    }

    public void Leave()
    {
        lock (_lock)
        {
            while (_turns.TryDequeue(out var group))
            {
                var own = _waiting[group];
                var next = own.First;
                if (next is not null)
                {
                    own.Remove(next);
                }

                if (own.Count > 0)
                {
                    _turns.Enqueue(group);
                }
                else
                {
                    _waiting.Remove(group);
                }

                // Null if all callers of the group were cancelled.
                if (next is not null)
                {
                    next.Value.SetResult();
                    return;
                }
            }

            _free++;
        }
    }

    private async Task WaitAsync(LinkedListNode<TaskCompletionSource> place, CancellationToken cancellation)
    {
        await using var cancelling = cancellation.UnsafeRegister((_, token) => Cancel(place, token), null);
        await place.Value.Task;
    }

    /// <summary>The caller leaves the queue at once. Otherwise any number could stay behind slow ones.</summary>
    private void Cancel(LinkedListNode<TaskCompletionSource> place, CancellationToken token)
    {
        lock (_lock)
        {
            if (place.List is { } own)
            {
                own.Remove(place);
                place.Value.SetCanceled(token);
            }
        }
    }
}
