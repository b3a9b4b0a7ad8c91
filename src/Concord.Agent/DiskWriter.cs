using System.Diagnostics;

namespace Concord.Agent;

/// <summary>Writes on a thread of its own, so that a hanging disk stops no calls. Thread-safe.</summary>
/// <param name="write">Writes all changes so far. It never runs twice at the same time.</param>
internal sealed class DiskWriter(Action write, AgentLog log)
{
    /// <summary>A working disk needs far less, and a call has five seconds.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    /// <summary>Kubernetes gives a process 30 seconds to stop, and the agent has two writers.</summary>
    private static readonly TimeSpan FinishMax = TimeSpan.FromSeconds(10);

    /// <summary>The thread stays for so long, because starting one for each answer would slow down reads.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    private readonly object _lock = new();
    private bool _hasThread;
    private bool _isFinished;
    private long _wanted;
    private long _written;

    /// <summary>
    /// Has the changes written. Only a caller that finds the disk idle waits for it. So an answer is usually saved
    /// before a process gets it, and a slow disk takes at most one thread of the pool.
    /// </summary>
    /// <param name="mayWait">False if the caller holds a lock that other calls need.</param>
    public void Write(bool mayWait = true)
    {
        lock (_lock)
        {
            if (_isFinished)
            {
                return;
            }

            if (!_hasThread)
            {
                new Thread(Run) { IsBackground = true, Name = "Disk writer" }.UnsafeStart();
                _hasThread = true;
            }

            if (_wanted++ == _written)
            {
                Monitor.PulseAll(_lock);
                WaitFor(_wanted, mayWait ? WaitMax : TimeSpan.Zero);
            }
        }
    }

    /// <summary>Waits a limited time until all changes so far are written.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            WaitFor(_wanted, FinishMax);
        }
    }

    /// <summary>
    /// Flushes, and starts no further write. A cancelled watch may still bring an answer, but the folder may belong to
    /// the next agent by then.
    /// </summary>
    public void Finish()
    {
        lock (_lock)
        {
            _isFinished = true;
            WaitFor(_wanted, FinishMax);

            // Changes that wait behind a hanging write are given up.
            _wanted = _written;
        }
    }

    /// <summary>Requires the lock.</summary>
    private void WaitFor(long number, TimeSpan timeLimit)
    {
        var started = Stopwatch.GetTimestamp();
        while (_written < number && timeLimit - Stopwatch.GetElapsedTime(started) is { Ticks: > 0 } rest)
        {
            Monitor.Wait(_lock, rest);
        }
    }

    private void Run()
    {
        var hasFailed = false;
        while (TryTake(out var number))
        {
            try
            {
                if (hasFailed)
                {
                    // Logging needs memory too, so it may fail like the write.
                    log.RepeatingWrite();
                }

                write();
                hasFailed = false;
            }
            catch (Exception error) when (error.GetBaseException() is OutOfMemoryException)
            {
                // A burst of calls can fill the memory for a moment. The write is still wanted, so it is repeated.
                hasFailed = true;
                Thread.Sleep(WaitMax);
                continue;
            }

            lock (_lock)
            {
                _written = number;
                Monitor.PulseAll(_lock);
            }
        }
    }

    private bool TryTake(out long number)
    {
        lock (_lock)
        {
            if (_wanted == _written)
            {
                Monitor.Wait(_lock, IdleMax);
            }

            number = _wanted;
            return _hasThread = _wanted > _written;
        }
    }
}
