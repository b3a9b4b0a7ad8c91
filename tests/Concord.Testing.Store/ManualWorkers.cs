using System.Collections.Concurrent;
using Concord.Admission;

namespace Concord.Tests;

/// <summary>A thread pool whose only thread is the test.</summary>
public sealed class ManualWorkers : IWorkerPool
{
    private readonly ConcurrentQueue<Action> _queue = new();

    public long Backlog => _queue.Count;

    public void Post(Action work) => _queue.Enqueue(work);

    public void RunAll()
    {
        while (_queue.TryDequeue(out var work))
        {
            work();
        }
    }

    /// <summary>False if no work waits.</summary>
    public bool RunNext()
    {
        _queue.TryDequeue(out var work);
        work?.Invoke();
        return work is not null;
    }
}
