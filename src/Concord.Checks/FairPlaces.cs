namespace Concord.Checks;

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

    /// <summary>Nobody waits while this is true. Another thread may take the place at any time.</summary>
    public bool HasFreePlace => Volatile.Read(ref _free) > 0;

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

    /// <summary>
    /// Waits for a place for work that keeps a thread busy. The caller continues behind all work that waits for the
    /// thread pool.
    /// </summary>
    /// <remarks>
    /// If there are as many places as threads, a thread would always find a free one. The calls would then wait in the
    /// pool, where nobody takes turns. A thread would also run the next waiting call before any work of others.
    /// </remarks>
    public async Task EnterToWorkAsync(string group, CancellationToken cancellation)
    {
        await EnterAsync(group, cancellation).ConfigureAwait(false);
        await Task.Yield();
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
