namespace Concord.AccessControl;

/// <summary>
/// Limits how many passwords are hashed at the same time. Each attempt waits for a turn, and each turn computes one
/// hash. So neither the end of a turn nor the load of the processor shows whether a user exists.
/// </summary>
/// <remarks>
/// An attempt for an unknown name has no work. Its turn does the work of another attempt, even a refused one. So
/// invented names cannot keep real users waiting. The turn computes a useless hash only if no work waits.
/// </remarks>
/// <param name="useless">Takes as long as the check of a password.</param>
internal sealed class PasswordQueue(int places, int waitingMax, Action useless)
{
    /// <summary>How long a refused attempt waits for another turn to do its work.</summary>
    public static readonly TimeSpan RefusedWait = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly TurnOrder<Waiter> _turns = new(waitingMax);

    /// <summary>The attempts whose work has not begun.</summary>
    private readonly TurnOrder<Waiter> _work = new(waitingMax);
    private int _busy;

    /// <param name="Result">The default value if there is no work. It never ends if nobody does the work.</param>
    /// <param name="Turn">True when the turn has ended, and false when the attempt was refused.</param>
    public readonly record struct Attempt<T>(Task<T> Result, Task<bool> Turn)
    {
        /// <summary>True if the work is done or has begun. False if the attempt is refused before.</summary>
        public async Task<bool> IsServedAsync()
        {
            await Task.WhenAny(Result, Turn).ConfigureAwait(false);
            return Result.IsCompleted || await Turn.ConfigureAwait(false);
        }
    }

    private sealed class Waiter(Action? work)
    {
        /// <summary>Null if there is none, or if it has begun.</summary>
        public Action? Work { get; set; } = work;

        public TaskCompletionSource<bool> Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <param name="work">Null for an unknown name.</param>
    public Attempt<T> Enter<T>(string address, string name, Func<T>? work)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var waiter = new Waiter(work is null ? null : () => Complete(result, work));
        lock (_lock)
        {
            if (work is not null)
            {
                // If this drops an attempt, its own turn can still do its work.
                _work.Add(address, name, waiter);
            }

            _turns.Add(address, name, waiter)?.Turn.SetResult(false);
            if (_busy < places)
            {
                _busy++;
                BeginNext_NeedsLock();
            }
        }

        return new(work is null ? Task.FromResult(default(T)!) : result.Task, waiter.Turn.Task);
    }

    /// <summary>Does work whose time need not be hidden.</summary>
    /// <exception cref="TooManySignInsException">Too many calls wait already.</exception>
    public async Task<T> RunAsync<T>(string address, Func<T> work)
    {
        var attempt = Enter(address, "", work);
        var result = attempt.Result;
        if (!await attempt.IsServedAsync().ConfigureAwait(false))
        {
            await ((Task)result.WaitAsync(RefusedWait)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!result.IsCompleted)
            {
                throw new TooManySignInsException();
            }
        }

        return await result.ConfigureAwait(false);
    }

    private static void Complete<T>(TaskCompletionSource<T> result, Func<T> work)
    {
        try
        {
            result.SetResult(work());
        }
        catch (Exception error)
        {
            result.SetException(error);
        }
    }

    private void BeginNext_NeedsLock()
    {
        if (_turns.TakeNext() is not { } next)
        {
            if (--_busy == 0)
            {
                // What is left was refused. Work without a turn would show that its user exists.
                _work.Clear();
            }

            return;
        }

        // Its own work comes first, because the attempt is answered after this turn.
        _work.TryTake(next);
        var served = next.Work is null ? _work.TakeNext() : next;
        var work = served?.Work ?? useless;
        served?.Work = null;
        try
        {
            // With one processor, the pool has one thread. Each step of all other calls would wait for a whole hash.
            new Thread(() => Run(next, work)) { IsBackground = true, Name = "concord hash" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // The system has no thread left.
            ThreadPool.UnsafeQueueUserWorkItem(_ => Run(next, work), null);
        }
    }

    private void Run(Waiter waiter, Action work)
    {
        work();
        waiter.Turn.SetResult(true);
        lock (_lock)
        {
            BeginNext_NeedsLock();
        }
    }
}
