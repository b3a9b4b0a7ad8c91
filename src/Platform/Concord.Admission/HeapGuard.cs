using Microsoft.Extensions.Hosting;

namespace Concord.Admission;

/// <summary>
/// Ends the calls of the busiest clients when the heap is nearly full, so that the process need not end.
/// </summary>
/// <remarks>
/// All other limits work with estimates, and each has its own share. This one measures the heap. So it also works if
/// several shares are full at once, or if a call keeps more than it counts.
/// </remarks>
public sealed class HeapGuard(IHeap heap, Action<long> makeRoom, TimeProvider? time = null)
    : IHostedService,
        IDisposable
{
    /// <summary>The rest must last until the calls have ended, and the garbage collector needs room to work.</summary>
    private const double FullShare = 0.75;

    /// <summary>
    /// Just below <see cref="FullShare"/>, a little garbage causes each full collection, and the process hardly works.
    /// So this share counts as full while the collections take more than half of the time.
    /// </summary>
    private const double CrowdedShare = 2.0 / 3;

    /// <summary>Fewer full collections in a row can come from one large call.</summary>
    private const int CrowdedCollections = 4;

    /// <summary>
    /// Above this share, pools keep no large arrays. They must be gone before a call needs their room, because one call
    /// can take memory faster than the heap is checked.
    /// </summary>
    private const double PoolingShare = 0.25;

    /// <summary>
    /// The heap must grow by this share before it is collected again, or before more clients are closed. If the stored
    /// data fills it, closing clients does not help.
    /// </summary>
    private const double StepShare = 0.03;

    /// <summary>
    /// A process with much room is seldom woken. Work that fills the heap faster calls <see cref="CatchUpAsync"/>.
    /// </summary>
    private const double BytesPerSecondMax = 500e6;

    /// <summary>The young generation alone can commit half of this between two collections.</summary>
    private const long UncommittedBytesMin = 64 << 20;

    /// <summary>Returning less than this share is not worth stopping all threads.</summary>
    private const double FreeShare = 0.25;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(10);

    private readonly long _full = (long)(FullShare * heap.Most);
    private readonly long _step = (long)(StepShare * heap.Most);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ManualResetEventSlim _wake = new(false, spinCount: 0);
    private volatile bool _isStopped;
    private Thread? _thread;

    /// <summary>Ends with the next check that begins.</summary>
    private TaskCompletionSource _nextCheck = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What was alive at the last full collection, or the smallest size since.</summary>
    private long _alive;

    /// <summary>What was alive when clients were last closed, or the smallest size since.</summary>
    private long _closedAt;

    /// <summary>When the last full collection ended.</summary>
    private long _collectedAt;

    /// <summary>The full collections in a row that took longer than the time before them.</summary>
    private int _inRow;

    internal TimeSpan PauseMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <param name="makeRoom">Gets the bytes that are alive, and the limit of the heap.</param>
    /// <param name="dropPooled">Empties the pools that only this program has.</param>
    public static HeapGuard OfProcess(Action<long, long> makeRoom, Action? dropPooled = null)
    {
        var heap = new ProcessHeap(dropPooled);
        return new(heap, alive => makeRoom(alive, heap.Most));
    }

    /// <summary>Returns the time until the next check.</summary>
    public TimeSpan Check()
    {
        var used = heap.UsedBytes;
        (_alive, _closedAt) = (Math.Min(_alive, used), Math.Min(_closedAt, used));
        if (used > PoolingShare * heap.Most)
        {
            heap.DropPooled();
        }

        // A full collection stops all threads, so it comes only if that of the young objects frees too little.
        if (used > Mark && (used = heap.Collect(isFull: false)) > Mark - (_step / 2))
        {
            _alive = used = CollectAll();
            var full = _inRow >= CrowdedCollections ? (long)(CrowdedShare * heap.Most) : _full;
            if (_alive >= Math.Max(full, _closedAt + (_step / 2)))
            {
                _closedAt = _alive;
                makeRoom(_alive);
            }
        }

        ReturnFreeRegions();
        _closedAt = Math.Min(_closedAt, used);
        var pause = TimeSpan.FromSeconds((Mark - used) / BytesPerSecondMax);
        return TimeSpan.FromTicks(Math.Clamp(pause.Ticks, PauseMin.Ticks, PauseMax.Ticks));
    }

    /// <summary>Ends at once while the heap has room. Otherwise it wakes the guard, and ends after its check.</summary>
    public Task CatchUpAsync()
    {
        if (heap.UsedBytes <= Mark)
        {
            return Task.CompletedTask;
        }

        var check = Volatile.Read(ref _nextCheck).Task;
        _wake.Set();
        return check;
    }

    /// <summary>Above this size, the heap is collected to learn how much of it is alive.</summary>
    private long Mark => Math.Max(_full, _alive) + _step;

    /// <summary>The guard has its own thread, because the pool is busy when it is needed.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _thread = new(Run) { IsBackground = true, Name = "concord heap" };
        _thread.Start();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Stop();
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        Stop();
        _thread?.Join();
        _wake.Dispose();
    }

    private void Stop()
    {
        _isStopped = true;
        _wake.Set();
    }

    /// <summary>
    /// Free regions count towards the limit. The collector returns them slowly, and does not use those of large objects
    /// for small ones. So after much large garbage, an allocation can fail in a heap that is nearly empty.
    /// </summary>
    private void ReturnFreeRegions()
    {
        var (committed, free) = heap.Regions;
        if (committed > heap.Most - UncommittedBytesMin && free > FreeShare * heap.Most)
        {
            heap.Shrink();
        }
    }

    private long CollectAll()
    {
        var start = _time.GetTimestamp();
        var alive = heap.Collect(isFull: true);
        var end = _time.GetTimestamp();
        _inRow = start - _collectedAt < end - start ? _inRow + 1 : 0;
        _collectedAt = end;
        return alive;
    }

    private void Run()
    {
        do
        {
            var waiting = Interlocked.Exchange(ref _nextCheck, new(TaskCreationOptions.RunContinuationsAsynchronously));
            var pause = Check();
            waiting.SetResult();
            _wake.Wait(pause);
            _wake.Reset();
        } while (!_isStopped);

        _nextCheck.SetResult();
    }

    private sealed class ProcessHeap(Action? dropPooled) : IHeap
    {
        public long Most { get; } = ProcessLimits.MemoryBytes;

        public long UsedBytes => GC.GetTotalMemory(forceFullCollection: false);

        public (long Committed, long Free) Regions
        {
            get
            {
                var last = GC.GetGCMemoryInfo();
                return (last.TotalCommittedBytes, last.TotalCommittedBytes - last.HeapSizeBytes);
            }
        }

        public void Shrink() => new ShrinkingHeap().Shrink();

        public void DropPooled()
        {
            PooledArrays.DropLarge();
            dropPooled?.Invoke();
        }

        public long Collect(bool isFull)
        {
            GC.Collect(isFull ? GC.MaxGeneration : 1, GCCollectionMode.Forced, blocking: true);
            return UsedBytes;
        }
    }
}

/// <summary>The managed heap of the process.</summary>
public interface IHeap
{
    long Most { get; }

    /// <summary>Includes garbage.</summary>
    long UsedBytes { get; }

    /// <summary>The committed bytes after the last collection, and those of them in regions without objects.</summary>
    (long Committed, long Free) Regions => default;

    /// <summary>Returns the free <see cref="Regions"/> to the system.</summary>
    void Shrink() { }

    /// <summary>Makes garbage of the large arrays that are only kept for later use.</summary>
    void DropPooled();

    /// <summary>Returns the bytes that are used afterwards.</summary>
    /// <param name="isFull">False to collect only the young objects.</param>
    long Collect(bool isFull);
}
