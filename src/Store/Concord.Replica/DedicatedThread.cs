using System.Collections.Concurrent;

namespace Concord.Replica;

/// <summary>
/// A thread for occasional work. It is created at the start, because a new thread needs memory and file descriptors,
/// which may be used up just when the work is needed most.
/// </summary>
internal sealed class DedicatedThread
{
    private readonly BlockingCollection<Action> _jobs = [];
    private readonly Thread? _thread;
    private readonly Action<Action>? _runOnThread;

    /// <param name="runOnThread">Runs the work instead of a thread (see <see cref="ReplicaSteps.RunOnThread"/>).
    /// Null creates a thread.</param>
    public DedicatedThread(string name, ThreadPriority priority, Action<Action>? runOnThread = null)
    {
        _runOnThread = runOnThread;
        if (runOnThread is not null)
        {
            return;
        }

        _thread = new Thread(Run)
        {
            IsBackground = true,
            Name = name,
            Priority = priority,
        };
        _thread.Start();
    }

    /// <summary>Queues a job. It must not throw. After <see cref="Stop"/>, jobs are ignored.</summary>
    public void Do(Action job)
    {
        if (_runOnThread is not null)
        {
            _runOnThread(job);
            return;
        }

        if (!_jobs.IsAddingCompleted)
        {
            _jobs.Add(job);
        }
    }

    /// <summary>Accepts no more jobs. It must not run at the same time as <see cref="Do"/>.</summary>
    /// <param name="waits">Whether to wait until the queued jobs are done.</param>
    public void Stop(bool waits)
    {
        _jobs.CompleteAdding();
        if (waits)
        {
            _thread?.Join();
        }
    }

    private void Run()
    {
        while (RunNext()) { }

        _jobs.Dispose();
    }

    /// <summary>
    /// A job may refer to a whole state of the store. A loop with a variable or an enumerator would keep it until the
    /// next job.
    /// </summary>
    private bool RunNext()
    {
        if (!_jobs.TryTake(out var job, Timeout.Infinite))
        {
            return false;
        }

        job();
        return true;
    }
}
