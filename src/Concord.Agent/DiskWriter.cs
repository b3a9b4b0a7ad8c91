namespace Concord.Agent;

/// <summary>Writes on a thread of its own, so that a hanging disk stops no calls. Thread-safe.</summary>
/// <param name="write">Writes all changes so far. It never runs twice at the same time.</param>
internal sealed class DiskWriter(Action write)
{
    /// <summary>A working disk needs far less, and a call has five seconds.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Thread? _running;
    private bool _isWanted;

    /// <summary>
    /// Has the changes written. Only a caller that finds the disk idle waits for it. So an answer is usually saved
    /// before a process gets it, and a slow disk takes at most one thread of the pool.
    /// </summary>
    public void Write()
    {
        Thread started;
        lock (_lock)
        {
            _isWanted = true;
            if (_running is not null)
            {
                return;
            }

            started = Start();
        }

        started.Join(WaitMax);
    }

    /// <summary>Waits a limited time for the running write, and for the one that follows it.</summary>
    public void Finish()
    {
        if (Volatile.Read(ref _running)?.Join(WaitMax) == true)
        {
            Volatile.Read(ref _running)?.Join(WaitMax);
        }
    }

    /// <summary>Requires the lock.</summary>
    private Thread Start()
    {
        var thread = new Thread(Run) { IsBackground = true, Name = "Disk writer" };
        thread.UnsafeStart();
        (_running, _isWanted) = (thread, false);
        return thread;
    }

    private void Run()
    {
        write();
        lock (_lock)
        {
            _running = _isWanted ? Start() : null;
        }
    }
}
