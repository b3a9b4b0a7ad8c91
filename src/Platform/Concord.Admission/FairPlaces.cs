namespace Concord.Admission;

/// <summary>
/// A limited number of places for groups. If all places are taken, the groups take turns, so a group with many slow
/// members does not keep the others out.
/// </summary>
public sealed class FairPlaces(int count)
{
    private readonly Lock _lock = new();
    private readonly Line _usual = new();
    private readonly Line _urgent = new();
    private int _free = count;
    private bool _wasUrgent;

    /// <summary>Nobody waits while this is true. Another thread may take the place at any time.</summary>
    public bool HasFreePlace => Volatile.Read(ref _free) > 0;

    /// <summary>Waits for a place. The caller must return it with <see cref="Leave"/>.</summary>
    public Task EnterAsync(string group, CancellationToken cancellation) =>
        EnterAsync(group, isUrgent: false, cancellation);

    /// <inheritdoc cref="EnterAsync(string, CancellationToken)"/>
    /// <param name="isUrgent">
    /// Urgent callers have their own line, so they do not wait for a turn of each other group. They get only every
    /// second place while others wait, so they cannot keep these out.
    /// </param>
    public Task EnterAsync(string group, bool isUrgent, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                return Task.CompletedTask;
            }

            return WaitAsync((isUrgent ? _urgent : _usual).Add(group), cancellation);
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
    public Task EnterToWorkAsync(string group, CancellationToken cancellation) =>
        EnterToWorkAsync(group, isUrgent: false, cancellation);

    /// <inheritdoc cref="EnterToWorkAsync(string, CancellationToken)"/>
    public async Task EnterToWorkAsync(string group, bool isUrgent, CancellationToken cancellation)
    {
        await EnterAsync(group, isUrgent, cancellation).ConfigureAwait(false);
        await Task.Yield();
    }

    /// <summary>True if another group waits for a place.</summary>
    public bool HasWaitingBesides(string group)
    {
        lock (_lock)
        {
            return _usual.HasBesides(group) || _urgent.HasBesides(group);
        }
    }

    public void Leave()
    {
        lock (_lock)
        {
            var (first, second) = _wasUrgent ? (_usual, _urgent) : (_urgent, _usual);
            if (first.TryAdmit())
            {
                _wasUrgent = !_wasUrgent;
            }
            else if (!second.TryAdmit())
            {
                _free++;
            }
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

    /// <summary>Waiting callers whose groups take turns. Guarded by the lock.</summary>
    private sealed class Line
    {
        private readonly Dictionary<string, LinkedList<TaskCompletionSource>> _waiting = new(StringComparer.Ordinal);
        private readonly Queue<string> _turns = new();

        public bool HasBesides(string group) => _waiting.Any(one => one.Key != group && one.Value.Count > 0);

        public LinkedListNode<TaskCompletionSource> Add(string group)
        {
            if (!_waiting.TryGetValue(group, out var own))
            {
                own = new();
                _waiting.Add(group, own);
                _turns.Enqueue(group);
            }

            return own.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        /// <summary>Gives a place to the next caller. False if nobody waits.</summary>
        public bool TryAdmit()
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
                    return true;
                }
            }

            return false;
        }
    }
}
