namespace Concord.Admission;

/// <summary>
/// Limits the concurrency of one <see cref="WorkClass"/>. Waiting clients are served round robin, so a client with many
/// requests delays mostly itself. Thread-safe.
/// </summary>
/// <remarks>
/// CPU-bound work always queues here. Otherwise a running thread would always find a free permit, and the backlog would
/// build up in the thread pool, which is not fair. Only dispatchers wait in the pool. A dispatcher grants a permit when
/// it has a thread and runs the work on that thread, so no permit is held behind the pool's queue.
/// </remarks>
public sealed class FairScheduler
{
    /// <summary>
    /// About the cost of a short work item. Dispatchers keep their threads this long for each item in the pool's queue.
    /// With one grant for each pass through that queue, throughput would fall as the backlog grows.
    /// </summary>
    private static readonly TimeSpan SlicePerBacklogItem = TimeSpan.FromMicroseconds(50);

    private readonly Lock _lock = new();
    private readonly FairQueue _normal = new();
    private readonly FairQueue _urgent = new();

    /// <summary>Empty unless the class keeps headroom.</summary>
    private readonly Dictionary<string, int> _heldByClient = [];
    private readonly Func<string, bool> _isEligible;
    private int _inUse;
    private int _postedDispatchers;
    private long _refusals;
    private bool _wasUrgent;

    internal FairScheduler(WorkClass work, AdmissionControl admission) =>
        (Class, Admission, _isEligible) = (work, admission, IsEligible);

    public WorkClass Class { get; }

    public int InUse => Volatile.Read(ref _inUse);

    public int QueueLength => _normal.Count + _urgent.Count;

    /// <summary>The requests that were refused in the queue, or ended at their deadline.</summary>
    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>Only a hint: another thread may take the permit at any time.</summary>
    public bool HasFreePermit => InUse + QueueLength < Class.Concurrency;

    internal AdmissionControl Admission { get; }

    private TimeProvider Time => Admission.Time;

    /// <summary>Waits for a permit. Throws the program's refusal if the queue is too slow.</summary>
    public ValueTask<Permit> AcquireAsync(string client, CancellationToken cancellation) =>
        AcquireAsync(client, isUrgent: false, cancellation);

    /// <inheritdoc cref="AcquireAsync(string, CancellationToken)"/>
    /// <param name="isUrgent">Urgent requests get every second permit, so they cannot starve the others.</param>
    public ValueTask<Permit> AcquireAsync(string client, bool isUrgent, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<Permit>(cancellation);
        }

        var queue = isUrgent ? _urgent : _normal;
        Waiter waiter;
        lock (_lock)
        {
            // This overtakes nobody: in such a class, all eligible waiters got their permits at the last release.
            if (!Class.IsCpuBound && IsEligible(client))
            {
                Count(client, 1);
                return new(new Permit(this, client, cancellation));
            }

            // Behind such a backlog the request would probably time out, and it would hold memory until then.
            if (queue.OldestOf(client) is { } oldest && HasWaited(oldest, Class.QueueTimeout / 2))
            {
                return ValueTask.FromException<Permit>(Refuse(Class.BusyMessage));
            }

            queue.Enqueue(waiter = new(client, Time.GetTimestamp()), atFront: Class.IsArrival);
        }

        var waiting = WaitAsync(queue, waiter, cancellation);
        ServeQueue();
        return waiting;
    }

    /// <summary>Null if no permit is free.</summary>
    public Permit? TryAcquire(string client)
    {
        lock (_lock)
        {
            if (!HasFreePermit || !IsEligible(client))
            {
                return null;
            }

            Count(client, 1);
            return new(this, client, CancellationToken.None);
        }
    }

    public async ValueTask<T> RunAsync<T>(string client, Func<T> work, CancellationToken cancellation)
    {
        using var permit = await AcquireAsync(client, cancellation).ConfigureAwait(false);
        return work();
    }

    /// <summary>A fair <see cref="Task.Yield"/>. The caller holds no permit, so it may wait for its client.</summary>
    public async ValueTask YieldAsync(string client, CancellationToken cancellation) =>
        (await AcquireAsync(client, cancellation).ConfigureAwait(false)).Dispose();

    /// <summary>
    /// Holds a permit until the caller next waits. This is for work in a library that does not say when it is done.
    /// </summary>
    public Task BeginStepAsync(string client, bool isUrgent, CancellationToken cancellation)
    {
        var step = new TaskCompletionSource();
        _ = HoldAsync();
        return step.Task;

        async Task HoldAsync()
        {
            var acquiring = AcquireAsync(client, isUrgent, cancellation).AsTask();
            await ((Task)acquiring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var permit = acquiring.IsCompletedSuccessfully ? await acquiring.ConfigureAwait(false) : null;

            // The caller continues within this call.
            step.SetFromTask(acquiring);
        }
    }

    /// <summary>True if all permits are in use and another client waits for one.</summary>
    public bool HasWaitingBesides(string client)
    {
        lock (_lock)
        {
            return _inUse == Class.Concurrency && (_normal.HasBesides(client) || _urgent.HasBesides(client));
        }
    }

    internal void Release(string client)
    {
        lock (_lock)
        {
            Count(client, -1);
            ServeQueue();
        }
    }

    internal Exception Refuse(string message)
    {
        Interlocked.Increment(ref _refusals);
        return Admission.Refusal(message);
    }

    private bool IsEligible(string client) => _heldByClient.GetValueOrDefault(client) < Class.Concurrency - _inUse;

    private void Count(string client, int permits)
    {
        _inUse += permits;
        if (Class.KeepsHeadroom && (_heldByClient[client] = _heldByClient.GetValueOrDefault(client) + permits) == 0)
        {
            _heldByClient.Remove(client);
        }
    }

    private bool HasWaited(Waiter waiter, TimeSpan? limit) =>
        limit is not null && Time.GetElapsedTime(waiter.QueuedAt) >= limit;

    private async ValueTask<Permit> WaitAsync(FairQueue queue, Waiter waiter, CancellationToken cancellation)
    {
        using var onCancel = cancellation.UnsafeRegister(Abandon, null);
        using var onTimeout = Class.QueueTimeout is { } timeout
            ? Time.CreateTimer(Abandon, null, timeout, Timeout.InfiniteTimeSpan)
            : null;
        if (await waiter.IsGrantedAsync().ConfigureAwait(false))
        {
            // Both callbacks may be late, because they can wait in the thread pool too.
            if (!cancellation.IsCancellationRequested && !HasWaited(waiter, Class.QueueTimeout))
            {
                return new(this, waiter.Client, cancellation);
            }

            Release(waiter.Client);
        }

        cancellation.ThrowIfCancellationRequested();
        throw Refuse(Class.BusyMessage);

        void Abandon(object? _)
        {
            lock (_lock)
            {
                if (queue.Remove(waiter))
                {
                    waiter.Resume(isGranted: false, inline: false);
                }
            }
        }
    }

    /// <summary>Follows each new waiter and each release.</summary>
    private void ServeQueue()
    {
        lock (_lock)
        {
            if (!Class.IsCpuBound)
            {
                while (GrantNext() is { } next)
                {
                    next.Resume(isGranted: true, inline: false);
                }
            }
            else if (_postedDispatchers < Math.Min(Class.Concurrency - _inUse, QueueLength))
            {
                _postedDispatchers++;
                Admission.Workers.Post(Dispatch);
            }
        }
    }

    private void Dispatch()
    {
        var began = Time.GetTimestamp();
        var slice = Class.IsArrival
            ? TimeSpan.Zero
            : SlicePerBacklogItem * Admission.Workers.Backlog / Class.Concurrency;
        Waiter? next;
        lock (_lock)
        {
            _postedDispatchers--;
            next = GrantNext();
        }

        while (next is not null)
        {
            next.Resume(isGranted: true, inline: true);
            next = Time.GetElapsedTime(began) < slice ? GrantNext() : null;
        }
    }

    private Waiter? GrantNext()
    {
        lock (_lock)
        {
            if (_inUse == Class.Concurrency || QueueLength == 0)
            {
                return null;
            }

            var (first, second) = _wasUrgent ? (_normal, _urgent) : (_urgent, _normal);
            var next = first.Dequeue(_isEligible);
            _wasUrgent = (next is null ? second : first) == _urgent;
            next ??= second.Dequeue(_isEligible);
            if (next is not null)
            {
                Count(next.Client, 1);
            }

            return next;
        }
    }
}
