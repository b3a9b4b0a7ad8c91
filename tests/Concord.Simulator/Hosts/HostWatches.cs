using Concord.Mvcc;
using Concord.Simulator.Load;
using Concord.Simulator.Runs;
using Concord.Store;

namespace Concord.Simulator.Hosts;

/// <param name="Next">All events before this revision have been sent.</param>
/// <param name="CompactedRevision">If it is not zero, the watch is cancelled, because a compaction has removed its next
/// events.</param>
internal sealed record WatchBatch(IReadOnlyList<KeyVersion> Changes, long Next, long CompactedRevision = 0);

/// <summary>A watch at one member. <paramref name="send"/> returns false if the client has gone.</summary>
internal sealed class HostWatch(KeyRange range, long next, Func<WatchBatch, bool> send)
{
    public KeyRange Range => range;

    public long Next { get; set; } = next;

    public Func<WatchBatch, bool> Send => send;
}

/// <summary>
/// Runs the steps of the replica's watch hub. Its thread and the readers of the streams are events, and the seed
/// determines the pauses between them. Readers are slow and queues are short, so that watches often fall behind.
/// </summary>
internal sealed class HostWatches : IDisposable
{
    private const int WaitingMax = 3;

    private readonly HostProcess _process;
    private readonly Dice _dice;
    private readonly HashSet<WatchStream> _streams = [];
    private bool _isStepPlanned;

    public HostWatches(HostProcess process, KeySpaceView view)
    {
        _process = process;
        _dice = new(process.Host.NextSeed());
        Hub = WatchHub.Stepped(
            view,
            // A clock that stands still, so that no real timer changes a run.
            new VirtualTime(new()),
            Timeout.InfiniteTimeSpan,
            WaitingMax,
            process.Host.Rules.WatchesSkipCatchUp
        );
    }

    public WatchHub Hub { get; }

    public void Add(HostWatch watch)
    {
        var stream = Hub.OpenStream();
        _streams.Add(stream);
        stream.Create(new(watch.Range, watch.Next));
        PlanStep();
        PlanRead(stream, watch);
    }

    /// <summary>Called after a turn, which may have published a new view.</summary>
    public void PlanStep()
    {
        if (_isStepPlanned || _streams.Count == 0)
        {
            return;
        }

        _isStepPlanned = true;
        _process.After(_dice.Around(_dice.Below(20) == 0 ? 100_000 : 200), () =>
        {
            _isStepPlanned = false;
            if (Hub.Step())
            {
                PlanStep();
            }
        });
    }

    public void Dispose() => Hub.Dispose();

    private void PlanRead(WatchStream stream, HostWatch watch) =>
        _process.After(_dice.Around(_dice.Below(10) == 0 ? 300_000 : 2_000), () =>
        {
            for (int notices = _dice.Below(10); notices > 0 && stream.TryRead(out var notice); notices--)
            {
                if (!Tell(watch, notice))
                {
                    _streams.Remove(stream);
                    stream.Dispose();
                    return;
                }
            }

            if (_dice.Below(4) == 0)
            {
                stream.RequestProgress();
            }

            PlanRead(stream, watch);
        });

    /// <summary>Sends a notice to a watcher. False if the watch has ended.</summary>
    private bool Tell(HostWatch watch, WatchNotice notice)
    {
        switch (notice)
        {
            case WatchNotice.Events events:
                watch.Next = events.Changes[^1].ModRevision + 1;
                return watch.Send(new(_process.Host.Rules.Told(events.Changes), watch.Next));
            case WatchNotice.Progress progress when progress.Revision >= watch.Next:
                watch.Next = progress.Revision + 1;
                return watch.Send(new([], watch.Next));
            case WatchNotice.Canceled canceled when _process.Host.Rules.HidesCompaction:
                watch.Next = canceled.CompactedRevision;
                Add(watch);
                return false;
            case WatchNotice.Canceled canceled:
                watch.Send(new([], watch.Next, canceled.CompactedRevision));
                return false;
            default:
                return true;
        }
    }
}
