namespace Concord.Admission;

/// <summary>The thread pool as a scheduler sees it. Tests simulate it.</summary>
public interface IWorkerPool
{
    /// <summary>The number of work items that wait for a thread.</summary>
    long Backlog { get; }

    /// <summary>Runs work after the items that wait already, and never within this call.</summary>
    void Post(Action work);
}

internal sealed class ThreadPoolWorkers : IWorkerPool
{
    public long Backlog => ThreadPool.PendingWorkItemCount;

    public void Post(Action work) => ThreadPool.UnsafeQueueUserWorkItem(static run => run(), work, preferLocal: false);
}
