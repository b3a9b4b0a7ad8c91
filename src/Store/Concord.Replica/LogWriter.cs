using System.Diagnostics;
using Concord.Raft;
using Concord.Storage;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The thread that writes the log. No turn of the replica waits for the disk, so ticks, heartbeats and reads continue
/// during a slow flush. The thread takes all waiting writes, appends them and flushes once.
/// </summary>
internal sealed class LogWriter
{
    /// <summary>A longer flush is logged, because the disk then limits this replica.</summary>
    private static readonly TimeSpan SlowFlush = TimeSpan.FromSeconds(1);

    private readonly ReplicaStorage _storage;
    private readonly LogStore _log;
    private readonly ReplicaLog _events;
    private readonly TimeSpan _retryInterval;
    private readonly ReplicaMetrics _metrics;
    private readonly ReplicaInbox _inbox;
    private readonly Action<IReadOnlyList<RaftMessage>> _send;
    private readonly Action<Exception> _failed;
    private readonly ReplicaSteps? _steps;
    private readonly Thread _thread;
    private readonly DedicatedThread _preparer;

    private readonly Lock _lock = new();
    private readonly Sleeper _sleeper = new();
    private readonly Queue<LogWrite> _waiting = new();
    private readonly Queue<Action> _jobs = new();
    private SnapshotMetadata? _received;
    private bool _isStopping;
    private volatile bool _isDiskFull;
    private volatile bool _isDiskShort;
    private volatile bool _isSegmentNearlyFull;
    private volatile bool _usesLogReserve;
    private volatile bool _isLogReserveLow;
    private int _isPreparing;

    // Only the writer thread uses the fields below.
    private readonly Queue<LogWrite> _writes = new();
    private readonly LogWriteRun _run = new();
    private readonly List<RaftMessage> _promises = [];

    /// <summary>The newest write that was appended and not flushed yet; 0 if there is none.</summary>
    private ulong _appended;
    private long _began;
    private bool _isRoomMade;

    /// <param name="send">
    /// Sends the messages that waited for their write. It is called on the writer's thread, so that the messages need
    /// not wait for a turn.
    /// </param>
    /// <param name="inbox">Is notified on the writer's thread when a flush begins, and what is durable after
    /// it.</param>
    /// <param name="failed">Called once, when nothing more can be written.</param>
    public LogWriter(
        ReplicaStorage storage,
        ReplicaLog events,
        ReplicaOptions options,
        Action<IReadOnlyList<RaftMessage>> send,
        ReplicaInbox inbox,
        Action<Exception> failed
    )
    {
        _storage = storage;
        _log = storage.Log;
        _events = events;
        _retryInterval = options.DiskFullRetry;
        _metrics = options.Metrics;
        _send = send;
        _inbox = inbox;
        _failed = failed;
        _steps = options.Steps;
        _thread = new Thread(Run) { IsBackground = true, Name = "concord log" };
        _preparer = new("concord segment", ThreadPriority.Normal, _steps?.RunOnThread);
    }

    /// <summary>True while the disk has no room for the waiting writes.</summary>
    public bool IsDiskFull => _isDiskFull;

    /// <summary>
    /// True while there is no room for another segment of the log. The rest of the present segment is for operations
    /// that make room: deletes, compactions and snapshots. Also true while the log in memory is too long, because
    /// there is no room for a snapshot.
    /// </summary>
    public bool IsDiskShort => _isDiskShort || _isDiskFull || _usesLogReserve;

    /// <summary>True while the disk is short, and at least half of the room that was left then is used.</summary>
    public bool IsReserveLow => ((_isDiskShort || _isDiskFull) && _isSegmentNearlyFull) || _isLogReserveLow;

    /// <summary>Writes that were taken and not appended yet. For the simulator.</summary>
    internal Queue<LogWrite> Taken => _writes;

    private bool HasWaiting
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count > 0 || _jobs.Count > 0;
            }
        }
    }

    public void Start() => _thread.Start();

    public void Write(LogWrite write)
    {
        lock (_lock)
        {
            _waiting.Enqueue(write);
        }

        Wake();
    }

    /// <summary>
    /// Adopts a snapshot whose file is durable, and drops the entries that it covers. This comes before waiting writes,
    /// because it makes room. <paramref name="done"/> runs on the writer's thread and learns whether the snapshot was
    /// adopted.
    /// </summary>
    public void Adopt(LogPosition snapshot, Action<bool> done)
    {
        lock (_lock)
        {
            _jobs.Enqueue(() => AdoptNow(snapshot, done));
        }

        Wake();
    }

    /// <summary>
    /// The file of a snapshot from another member is complete, whether or not it will replace the log.
    /// </summary>
    public void Received(SnapshotMetadata snapshot)
    {
        lock (_lock)
        {
            _received = snapshot;
        }
    }

    /// <summary>Returns true if the log has just begun to use its reserve. Only the turns call it.</summary>
    public bool ReportLogReserve((bool IsUsed, bool IsLow) reserve)
    {
        var wasUsed = _usesLogReserve;
        (_usesLogReserve, _isLogReserveLow) = reserve;
        if (wasUsed && !IsDiskShort)
        {
            _events.DiskHasRoomAgain();
        }

        return reserve.IsUsed && !wasUsed;
    }

    /// <summary>Removes the older snapshot. If there was one, the writer's thread calls back.</summary>
    public void MakeRoom(Action made)
    {
        lock (_lock)
        {
            _jobs.Enqueue(() =>
            {
                if (TryMakeRoom())
                {
                    made();
                }
            });
        }

        Wake();
    }

    /// <summary>Ends the thread when all waiting writes are durable.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopping = true;
        }

        _sleeper.Wake();
        _thread.Join();
        _preparer.Stop(waits: true);
    }

    /// <summary>
    /// The first of the three steps of the thread. The simulator calls them and lets time pass between them. Step 1
    /// does the jobs and takes the writes. Step 2 appends the writes. Step 3 flushes them, sends their messages and
    /// reports that they are durable. Returns false if there is nothing to append.
    /// </summary>
    internal bool StepTake() => Take();

    /// <summary>False if nothing was appended: the disk is full.</summary>
    internal bool StepAppend()
    {
        Append();
        return _appended != 0;
    }

    internal void StepFlush() => FlushAppended();

    private void Wake()
    {
        _steps?.WriteIsDue();
        _sleeper.Wake();
    }

    private void Run()
    {
        try
        {
            while (Take())
            {
                WriteAll();
            }
        }
#pragma warning disable CA1031 // A replica that cannot write must not look alive, whatever the reason.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _failed(error);
        }
    }

    /// <summary>Waits for work and does the jobs. False when the thread should end.</summary>
    private bool Take()
    {
        while (WaitForWork())
        {
            Action? job;
            lock (_lock)
            {
                while (_waiting.TryDequeue(out var write))
                {
                    _writes.Enqueue(write);
                }

                if (!_jobs.TryDequeue(out job))
                {
                    SkipCoveredWrites();

                    // On a full disk, the thread ends without the waiting writes, which were not acknowledged.
                    return _writes.Count > 0 && !(_isStopping && _isDiskFull);
                }
            }

            job();
        }

        return false;
    }

    /// <summary>False if there is no work and no thread that could wait for it, as in the simulator.</summary>
    private bool WaitForWork()
    {
        while (true)
        {
            lock (_lock)
            {
                if (_jobs.Count > 0 || _waiting.Count > 0 || _writes.Count > 0 || _isStopping)
                {
                    return true;
                }

                _sleeper.Prepare();
            }

            var isWoken = _steps is null && _sleeper.Sleep(_isDiskShort ? _retryInterval : null);
            if (!isWoken && _isDiskShort)
            {
                PrepareSegment();
            }

            if (_steps is not null)
            {
                return false;
            }
        }
    }

    /// <summary>
    /// On a full disk, skips the waiting writes that a received snapshot covers. Otherwise they would wait for disk
    /// space that only this snapshot can free.
    /// </summary>
    private void SkipCoveredWrites()
    {
        if (!_isDiskFull)
        {
            return;
        }

        LogWriteTrimmer.Skip(_writes);
        if (_received is { } snapshot && snapshot.Index > _log.Snapshot.Index && _writes.Count > 0)
        {
            LogWriteTrimmer.ContinueFrom(snapshot, _writes, _log.HardState);
        }
    }

    private void WriteAll()
    {
        Append();
        FlushAppended();
        if (_isDiskFull && !_isRoomMade)
        {
            WaitForRoom();
        }
    }

    private void Append()
    {
        _isRoomMade = false;
        _began = Stopwatch.GetTimestamp();
        try
        {
            while (_writes.Count > 0)
            {
                for (var appended = AppendRun(); appended > 0; appended--)
                {
                    var write = _writes.Dequeue();
                    _appended = write.Sequence;
                    _promises.AddRange(write.SendAfter);
                }
            }

            if (_isDiskFull)
            {
                _isDiskFull = false;
                _events.DiskHasRoomAgain();
            }
        }
        catch (DiskFullException error)
        {
            if (!_isDiskFull)
            {
                _isDiskFull = true;
                _events.DiskFull(error.Message);
                _isRoomMade = TryMakeRoom();
            }
        }

        if (_appended != 0)
        {
            _inbox.FlushBegins();
        }
    }

    private void FlushAppended()
    {
        if (_appended == 0)
        {
            return;
        }

        Flush(_began);
        if (_promises.Count > 0)
        {
            _send(_promises);
            _promises.Clear();
        }

        _isSegmentNearlyFull = _log.IsSegmentNearlyFull;
        var last = _appended;
        _appended = 0;
        _inbox.Persisted(last, HasWaiting);
        PrepareSegment();
    }

    /// <summary>Appends the first write and those that continue it. Returns their number.</summary>
    private int AppendRun()
    {
        _run.Clear();
        foreach (var write in _writes)
        {
            if (!_run.TryAdd(write))
            {
                break;
            }
        }

        var first = _writes.Peek();
        if (first.Snapshot is { } snapshot)
        {
            _storage.InstallSnapshot(new(snapshot.Index, snapshot.Term), first.HardState!.Value);
        }

        _log.Append(_run.HardState, _run.Entries);
        return _run.Count;
    }

    /// <param name="began">When the first of the flushed writes was appended.</param>
    private void Flush(long began)
    {
        if (!_log.HasUnflushed)
        {
            return;
        }

        var started = Stopwatch.GetTimestamp();
        _log.Flush();
        var ended = Stopwatch.GetTimestamp();
        var took = Stopwatch.GetElapsedTime(started, ended);
        _metrics.LogWrite.Record(Stopwatch.GetElapsedTime(began, started).TotalSeconds);
        _metrics.LogFlush.Record(took.TotalSeconds);
        _metrics.LogCommit.Record(Stopwatch.GetElapsedTime(began, ended).TotalSeconds);
        _metrics.LogBytes.Set(_log.WrittenBytes);
        if (took > SlowFlush)
        {
            _events.SlowFlush((long)took.TotalMilliseconds);
        }
    }

    private void WaitForRoom()
    {
        lock (_lock)
        {
            if (_jobs.Count > 0 || _isStopping)
            {
                return;
            }

            _sleeper.Prepare();
        }

        _sleeper.Sleep(_retryInterval);
    }

    private void AdoptNow(LogPosition snapshot, Action<bool> done)
    {
        try
        {
            _storage.AdoptSnapshot(snapshot);
            if (IsDiskShort)
            {
                // Otherwise the older snapshot and the log after it would keep the disk space that this snapshot frees.
                TryMakeRoom();
            }
        }
        catch (DiskFullException error)
        {
            _events.SnapshotFailed(error.Message);
            done(false);
            return;
        }

        done(true);
    }

    /// <summary>
    /// Records whether there is room for another segment. When there is none for the first time, tries to make some.
    /// </summary>
    private void ReportRoom(DiskFullException? problem)
    {
        lock (_lock)
        {
            if (_isDiskShort == (problem is not null))
            {
                return;
            }

            _isDiskShort = problem is not null;
            if (problem is not null)
            {
                _jobs.Enqueue(() => TryMakeRoom());
            }
        }

        Wake();

        if (problem is null)
        {
            _events.DiskHasRoomAgain();
        }
        else
        {
            _events.DiskShort(problem.Message);
        }
    }

    /// <summary>Removes everything that the newest snapshot does not need. True if that removed anything.</summary>
    private bool TryMakeRoom()
    {
        try
        {
            return _storage.RemoveFallback() > 0;
        }
        catch (StorageDamagedException error)
        {
            // The newest snapshot is damaged, so the older one is more important than room.
            _events.SnapshotDamaged(error.Message);
            return false;
        }
    }

    /// <summary>Allocates the next segment early. That waits for the disk, so it must not use the pool.</summary>
    private void PrepareSegment()
    {
        if ((_log.NeedsSegment || _isDiskShort) && Interlocked.Exchange(ref _isPreparing, 1) == 0)
        {
            _preparer.Do(PrepareNow);
        }
    }

    private void PrepareNow()
    {
        try
        {
            _log.PrepareSegment();
            ReportRoom(null);
        }
        catch (DiskFullException error)
        {
            ReportRoom(error);
        }
        catch (DiskException error)
        {
            // This is only an early warning. The append that needs the segment tries again.
            _events.CannotPrepareSegment(error.Message);
        }
        catch (StorageFailedException)
        {
            // The writer's thread has the same error and reports it.
        }
        finally
        {
            Volatile.Write(ref _isPreparing, 0);
        }
    }
}
