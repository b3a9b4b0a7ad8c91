namespace Concord.Store;

/// <summary>
/// Runs the continuations of completed calls. Queuing each of them on the thread pool would cost a wake-up per call,
/// which is more work than most continuations do. Running them in the replica's turn would let one caller delay all
/// others. So they go to one queue that pool threads empty. One wake-up then serves many continuations, and
/// responses on the same connection share a write.
/// </summary>
/// <param name="complete">Runs one continuation. It must not throw.</param>
/// <param name="isBrief">
/// False if a continuation may take long or wait. Another thread then takes over the rest of the queue.
/// </param>
/// <param name="soon">Runs the work of the pool threads; null for the thread pool.</param>
public sealed class CompletionPump<T>(Action<T> complete, Func<T, bool> isBrief, Action<Action>? soon = null)
    : IThreadPoolWorkItem
{
    /// <summary>How many continuations must wait before another thread is woken.</summary>
    private const int PerThread = 32;

    private readonly Lock _lock = new();
    private readonly Queue<T> _waiting = new();

    /// <summary>The threads that will soon look at the queue. Those in a long continuation do not count.</summary>
    private int _running;

    /// <summary>Queues many continuations. The caller may reuse <paramref name="items"/>.</summary>
    public void Complete(List<T> items)
    {
        if (items.Count == 0)
        {
            return;
        }

        int start;
        lock (_lock)
        {
            foreach (var item in items)
            {
                _waiting.Enqueue(item);
            }

            start = Wanted();
        }

        Start(start);
    }

    public void Complete(T item)
    {
        int start;
        lock (_lock)
        {
            _waiting.Enqueue(item);
            start = Wanted();
        }

        Start(start);
    }

    public void Execute()
    {
        var isCounted = true;
        while (true)
        {
            T? item;
            bool needsHelp;
            lock (_lock)
            {
                _running -= isCounted ? 1 : 0;
                if (!_waiting.TryDequeue(out item))
                {
                    return;
                }

                isCounted = isBrief(item);
                needsHelp = !isCounted && _running == 0 && _waiting.Count > 0;
                _running += isCounted || needsHelp ? 1 : 0;
            }

            if (needsHelp)
            {
                Start(1);
            }

            complete(item);
        }
    }

    /// <summary>Returns how many threads to start, and counts them as running.</summary>
    private int Wanted()
    {
        var wanted = Math.Min(Environment.ProcessorCount, (_waiting.Count + PerThread - 1) / PerThread);
        var start = Math.Max(0, wanted - _running);
        _running += start;
        return start;
    }

    private void Start(int threads)
    {
        for (; threads > 0; threads--)
        {
            if (soon is not null)
            {
                soon(Execute);
                continue;
            }

            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
