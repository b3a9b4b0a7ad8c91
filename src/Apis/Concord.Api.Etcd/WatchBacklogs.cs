using Concord.Admission;
using Concord.Http.Calls;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>
/// Limits the memory of the events that wait for the clients of all watch streams. The quota does not cover them: they
/// keep their values even after a compaction. When they take too much, the slowest streams are ended.
/// </summary>
/// <remarks>
/// The events are not counted when they are queued. That would slow down every event, and their cost is not known yet:
/// streams share them, and a value costs nothing until the store drops it.
/// </remarks>
internal sealed class WatchBacklogs : IDisposable
{
    /// <summary>The pause after a check is at least this many times as long as the check.</summary>
    private const int PausePerWork = 4;

    /// <summary>What a busy server writes in this time fits into a tenth of its quota.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly IStore _store;
    private readonly ConnectionsLog _log;
    private readonly Lock _lock = new();
    private readonly HashSet<WatchBacklog> _all = [];
    private readonly ITimer _timer;
    private (long Position, long Compacted) _checked;
    private bool _isRunning;
    private volatile bool _hasNews;

    public WatchBacklogs(IStore store, ILogger<WatchBacklogs> logger)
    {
        (_store, _log) = (store, new(logger));

        // The timer must not keep the context of the call that needs this object first.
        using var flow = ExecutionContext.SuppressFlow();
        _timer = TimeProvider.System.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The bytes that the events of all streams may take. Tests set a low limit.</summary>
    public long Most { get; set; } = ResourceLimits.BacklogBytes(ProcessLimits.MemoryBytes);

    /// <summary>The stream counts until the result is disposed.</summary>
    public WatchBacklog Add(WatchStream stream, string address)
    {
        var backlog = new WatchBacklog(this, stream, address);
        lock (_lock)
        {
            _all.Add(backlog);
            if (!_isRunning)
            {
                _isRunning = true;
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
            }
        }

        return backlog;
    }

    public void Remove(WatchBacklog backlog)
    {
        lock (_lock)
        {
            _all.Remove(backlog);
        }
    }

    /// <summary>Asks for a check although the store may not have changed.</summary>
    public void Notify() => _hasNews = true;

    /// <summary>Keeps the streams that fit, from the fastest to the slowest, and ends the others.</summary>
    public void Check()
    {
        WatchBacklog[] all;
        lock (_lock)
        {
            all = [.. _all];
        }

        var (compacted, room) = (_store.View.CompactedRevision, Most);
        List<WatchNotice> notices = [];
        HashSet<WatchBacklog.Part> counted = [];
        List<WatchBacklog.Part> added = [];
        var waiting = all.Select(one => (Backlog: one, Since: one.OldestRevision(notices)))
            .Where(static one => one.Since is not null)
            .OrderByDescending(static one => one.Since);
        foreach (var (backlog, _) in waiting)
        {
            added.Clear();
            var bytes = backlog.Bytes(compacted, notices, part =>
            {
                var isNew = counted.Add(part);
                if (isNew)
                {
                    added.Add(part);
                }

                return isNew;
            });
            if (bytes <= room)
            {
                room -= bytes;
                continue;
            }

            counted.ExceptWith(added);
            Remove(backlog);
            backlog.End();
            _log.WatchTooSlow(backlog.Address, Most);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Tick()
    {
        var time = TimeProvider.System;
        var started = time.GetTimestamp();
        var state = (_store.Watches.Position, _store.View.CompactedRevision);
        if (_hasNews || state != _checked)
        {
            (_hasNews, _checked) = (false, state);
            Check();
        }

        lock (_lock)
        {
            // A server without watch streams is not woken.
            _isRunning = _all.Count > 0;
            if (_isRunning)
            {
                var pause = Math.Max(time.UntilTick(Interval).Ticks, PausePerWork * time.GetElapsedTime(started).Ticks);
                _timer.Change(TimeSpan.FromTicks(pause), Timeout.InfiniteTimeSpan);
            }
        }
    }
}
