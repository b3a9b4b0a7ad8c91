using System.Runtime;
using Concord.Mvcc.Spilling;
using Concord.Node;
using Concord.Storage;
using Concord.Store;

namespace Concord.Replica.Spilling;

/// <summary>
/// Moves old versions of keys to a <see cref="SpillFile"/> while the disk has room to spare. The quota still counts
/// them, so they always fit into memory. Only the replica's turns call this class. Its own thread uses the disk.
/// </summary>
internal sealed class HistorySpiller(
    NodeCore node,
    ReplicaSharedState shared,
    IDisk disk,
    LogWriter writer,
    ReplicaOptions options,
    ReplicaLog events
)
{
    /// <summary>The last block of a run is partly unused, so the blocks are much smaller than a run.</summary>
    private const int BlocksPerRun = 16;

    /// <summary>Less garbage is not worth a full collection.</summary>
    private const long GarbageBytesMin = 16 << 20;

    /// <summary>A full collection visits the whole heap, so it must free at least this part of it.</summary>
    private const int HeapPerGarbage = 5;

    /// <summary>A background collection sometimes stops all threads. With a larger heap, it must be rare.</summary>
    private const long CollectedHeapMax = 256 << 20;

    /// <summary>How often the free room of the disk is checked while nothing is spilled.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a failure, or after the file had to be emptied.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    private readonly DedicatedThread _thread = new(
        "concord history",
        ThreadPriority.BelowNormal,
        options.Steps?.RunOnThread
    );

    /// <summary>The files of the states that snapshots have replaced. Readers may still use them.</summary>
    private readonly List<(SpillFile File, SpilledHistory History)> _replaced = [];
    private SpillFile? _file;
    private bool _isWorking;
    private long _spillNotBefore = long.MinValue;
    private long _checkAt = long.MinValue;
    private long _closeAt;

    /// <summary>A small disk is reported once, not after each pause. Only the thread uses this field.</summary>
    private bool _lackedRoom;

    /// <summary>The bytes that were spilled since the full garbage collection with this number.</summary>
    private (long Bytes, int Collection) _garbage;

    private enum Outcome
    {
        Done,
        NoRoom,
        Failed,
    }

    /// <summary>The number of completed spills.</summary>
    public long Spills { get; private set; }

    /// <summary>The length of the file. Any thread may read it.</summary>
    public long FileBytes => _file?.Bytes ?? 0;

    private long Now => options.Time.GetTimestamp();

    public void Tick()
    {
        if (_isWorking)
        {
            return;
        }

        CloseReplaced();

        // The hub serves all watches on one thread, so it must never wait for the disk.
        var spill =
            node.ReplacedBytes > Math.Max(options.HistoryMemoryBytes, options.SpillRunBytes)
            && !writer.IsDiskShort
            && Now >= _spillNotBefore
                ? node.BeginSpill(shared.Watches.Position, options.SpillRunBytes)
                : null;
        if (spill is not null || (FileBytes > 0 && Now >= _checkAt))
        {
            Begin(_file ??= new(disk, options.SpillRunBytes / BlocksPerRun, shared.Fail), spill);
        }
    }

    /// <summary>Call it before the node takes the new state.</summary>
    public void StateReplaced()
    {
        if (_file is not null)
        {
            _replaced.Add((_file, node.Spilled));
            (_file, _closeAt) = (null, After(CheckInterval));
        }
    }

    /// <summary>Views stay readable after a stop, so the garbage collector closes the file.</summary>
    public void Stop() => _thread.Stop(waits: true);

    private void Begin(SpillFile file, Spill? spill)
    {
        _isWorking = true;
        var (history, stateBytes) = (node.Spilled, node.SizeBytes);
        _thread.Do(() =>
        {
            var outcome = Work(file, history, spill, stateBytes);
            shared.Inbox.Call(() => End(spill, outcome));
        });
    }

    /// <remarks>The next snapshot needs as much room as the state. The file may need the same amount.</remarks>
    private Outcome Work(SpillFile file, SpilledHistory history, Spill? spill, long stateBytes)
    {
        try
        {
            var spare = writer.IsDiskShort ? 0 : disk.FreeBytes - stateBytes;
            if (spare < options.SpillFreeBytes / 2 && file.Bytes > 0)
            {
                events.HistoryReturns(file.Bytes);
                history.Keep();
                file.Empty();
                return Outcome.NoRoom;
            }

            if (spill is null)
            {
                file.Shrink();
                return Outcome.Done;
            }

            if (spare - stateBytes < options.SpillFreeBytes)
            {
                if (!_lackedRoom)
                {
                    events.HistoryStays((2 * stateBytes) + options.SpillFreeBytes);
                }

                _lackedRoom = true;
                return Outcome.NoRoom;
            }

            _lackedRoom = false;
            file.Write(spill.Write);
            return Outcome.Done;
        }
        catch (Exception error) when (error is DiskException or StoreException or OutOfMemoryException)
        {
            events.SpillFailed(error.Message);
            return Outcome.Failed;
        }
    }

    private void End(Spill? spill, Outcome outcome)
    {
        _isWorking = false;
        _checkAt = After(outcome == Outcome.Failed && spill is null ? Pause : CheckInterval);
        if (outcome != Outcome.Done)
        {
            _spillNotBefore = After(Pause);
        }
        else if (spill is not null)
        {
            var before = node.SpilledBytes;
            spill.Complete();
            var bytes = node.SpilledBytes - before;
            Spills++;

            // While the hub is behind, each of its steps would cause a flush and a tiny run.
            if (spill.IsShort)
            {
                _spillNotBefore = After(CheckInterval);
            }

            // An idle member has only one tick a second, and a restart may have loaded a long history.
            Tick();
            CountGarbage(bytes);
        }
    }

    /// <summary>
    /// A large heap is collected only if half of it is garbage, as it is after a long history was loaded. .NET counts
    /// that history as alive, and would let the heap grow further.
    /// </summary>
    internal static bool IsWorthCollecting(long heapBytes, long garbageBytes, bool isSpilling) =>
        heapBytes <= CollectedHeapMax
            ? heapBytes <= HeapPerGarbage * garbageBytes
            : !isSpilling && heapBytes <= 2 * garbageBytes;

    /// <summary>
    /// Spilled versions are old objects. .NET would let the heap double before it looks for them, and it would then
    /// keep that memory.
    /// </summary>
    private void CountGarbage(long bytes)
    {
        var collection = GC.CollectionCount(GC.MaxGeneration);
        _garbage = (bytes + (_garbage.Collection == collection ? _garbage.Bytes : 0), collection);
        if (
            _garbage.Bytes >= GarbageBytesMin
            && options.Steps is null
            && IsWorthCollecting(GC.GetTotalMemory(forceFullCollection: false), _garbage.Bytes, _isWorking)
            && GCSettings.LatencyMode == GCLatencyMode.Interactive
        )
        {
            _garbage.Bytes = 0;
            _thread.Do(static () => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false));
        }
    }

    /// <summary>A single client that does not read its events would otherwise keep a whole history.</summary>
    private void CloseReplaced()
    {
        if (_replaced.Count == 0 || Now < _closeAt || node.HasReaders)
        {
            return;
        }

        foreach (var (file, history) in _replaced)
        {
            _thread.Do(() =>
            {
                file.Close();
                history.DropKept();
            });
        }

        _replaced.Clear();
    }

    private long After(TimeSpan time) => Now + (long)(time.TotalSeconds * options.Time.TimestampFrequency);
}
