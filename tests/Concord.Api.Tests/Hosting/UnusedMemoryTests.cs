using Concord.Admission;

namespace Concord.Tests.Hosting;

/// <summary>All sizes here are MiB. Each test describes what happens in each minute.</summary>
public sealed class UnusedMemoryTests
{
    private readonly TestHeap _heap = new();
    private readonly List<(long Before, long After)> _reports = [];

    [Fact]
    public async Task History_that_is_compacted_long_after_its_writes_is_returned()
    {
        await RunAsync(() => _heap.Store(340), Quiet, Quiet, () => _heap.Drop(300), Quiet);

        Assert.Equal(["background", "shrink"], _heap.Collections);
        Assert.Equal([(340, 40)], _reports);
    }

    [Fact]
    public async Task A_small_heap_is_compacted_at_once_and_without_a_report()
    {
        await RunAsync(() => _heap.Waste(10), Quiet, Quiet, Quiet);

        Assert.Equal(["shrink"], _heap.Collections);
        Assert.Empty(_reports);
    }

    [Fact]
    public async Task Memory_stays_while_the_load_would_soon_use_it()
    {
        void Load() => _heap.Allocate(70);

        await RunAsync(() => _heap.Waste(300), Load, Load, Load);

        Assert.Empty(_heap.Collections);
    }

    [Fact]
    public async Task A_light_load_does_not_keep_the_memory_of_a_peak()
    {
        await RunAsync(() => _heap.Waste(300), () => _heap.Allocate(50));

        Assert.Equal([(300, 0)], _reports);
    }

    [Fact]
    public async Task A_large_heap_is_never_compacted_and_is_tried_ever_more_rarely()
    {
        await RunAsync([() => _heap.Store(1200), () => _heap.Drop(800), .. Enumerable.Repeat(Quiet, 200)]);

        // These are the first try, and those after 30 and 90 minutes.
        Assert.Equal(Enumerable.Repeat("background", 3), _heap.Collections.Where(static one => one != "young"));
        Assert.Empty(_reports);
    }

    [Fact]
    public async Task A_large_heap_is_not_collected_for_little_garbage()
    {
        await RunAsync(() => _heap.Store(1200), () => _heap.Drop(100), Quiet);

        Assert.Empty(_heap.Collections);
    }

    [Fact]
    public async Task Live_objects_that_nobody_counts_prevent_a_compaction_too()
    {
        await RunAsync(() => _heap.Keep(400), Quiet, Quiet);

        Assert.Equal(["background"], _heap.Collections.Where(static one => one != "young"));
    }

    [Fact]
    public async Task Gigabytes_are_returned_in_steps_before_the_rest_is_compacted()
    {
        _heap.HasFreeRegions = true;

        await RunAsync(() => _heap.Store(1500), () => _heap.Drop(1490));

        Assert.Equal(["background", "young", "young", "young", "shrink"], _heap.Collections);
        Assert.Equal([(1500, 10)], _reports);
    }

    [Fact]
    public async Task Gigabytes_with_scattered_survivors_are_compacted_before_they_are_returned_in_steps()
    {
        await RunAsync(() => _heap.Store(1500), () => _heap.Drop(1490));

        Assert.Equal(["background", "young", "compact"], _heap.Collections[..3]);
        Assert.Equal(["young", "young", "young", "shrink"], _heap.Collections[^4..]);
        Assert.Equal([(1500, 10)], _reports);
    }

    [Fact]
    public async Task Regions_of_large_objects_get_the_full_collections_that_they_need()
    {
        (_heap.HasFreeRegions, _heap.FullCollectionsNeeded) = (true, 6);

        await RunAsync(() => _heap.Store(1500), () => _heap.Drop(1490));

        Assert.Equal([(1500, 10)], _reports);
    }

    [Fact]
    public async Task Objects_that_nobody_counts_are_returned_some_time_after_their_end()
    {
        await RunAsync([() => _heap.Keep(400), Quiet, () => _heap.Free(400), .. Enumerable.Repeat(Quiet, 30)]);

        Assert.Equal([(400, 0)], _reports);
    }

    [Fact]
    public async Task Memory_that_stayed_after_one_try_does_not_hide_a_later_peak()
    {
        await RunAsync(() => _heap.Keep(400), Quiet, _heap.CollectAllByItself, () => _heap.Waste(50), Quiet);

        Assert.Equal([(50, 0)], _reports);
    }

    [Fact]
    public async Task A_heap_that_was_compacted_in_steps_is_not_compacted_again()
    {
        await RunAsync([() => _heap.Store(1500), () => _heap.Drop(1406), .. Enumerable.Repeat(Quiet, 100)]);

        Assert.Single(_heap.Collections, "compact");
        Assert.Equal([(1500, 94)], _reports);
    }

    [Fact]
    public async Task Little_garbage_is_no_reason_to_compact_a_long_log_again()
    {
        await RunAsync(() => _heap.Keep(80), Quiet, () => _heap.Waste(10), Quiet, Quiet);

        Assert.Equal(["shrink"], _heap.Collections);
    }

    [Fact]
    public async Task The_steps_end_when_the_load_returns()
    {
        _heap.AllocatedPerStep = 400;

        await RunAsync(() => _heap.Store(1500), () => _heap.Drop(1490));

        Assert.Equal(["background", "young"], _heap.Collections);
    }

    private static void Quiet() { }

    private Task RunAsync(params Action[] minutes)
    {
        var time = new ScriptedTime(new(minutes));
        var unused = new UnusedMemory(_heap, () => _heap.Counted << 20, TimeSpan.FromMilliseconds(250), time);
        return unused.RunAsync(time.Ended.Task, (before, after) => _reports.Add((before, after)));
    }

    /// <summary>Each wait ends at once, until the minutes are used up.</summary>
    private sealed class ScriptedTime(Queue<Action> minutes) : TimeProvider
    {
        public TaskCompletionSource Ended { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == UnusedMemory.Interval)
            {
                (minutes.TryDequeue(out var minute) ? minute : Ended.SetResult)();
            }

            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }

    private sealed class TestHeap : IShrinkingHeap
    {
        private long _held;
        private long _used;
        private long _alive;
        private long _allocated;

        public List<string> Collections { get; } = [];

        public long Counted { get; private set; }

        /// <summary>False if each region has a survivor.</summary>
        public bool HasFreeRegions { get; set; }

        /// <summary>Free regions are returned only after so many full collections.</summary>
        public int FullCollectionsNeeded { get; set; }

        public long AllocatedPerStep { get; set; }

        public long HeldBytes => _held << 20;

        public long UsedBytes => _used << 20;

        public long AllocatedBytes => _allocated << 20;

        public void Allocate(long size) => _allocated += size;

        public void Waste(long size) => (_held, _used, _allocated) = (_held + size, _used + size, _allocated + size);

        public void Keep(long size)
        {
            Waste(size);
            _alive += size;
        }

        public void Store(long size)
        {
            Keep(size);
            Counted += size;
        }

        public void Drop(long size) => (_alive, Counted) = (_alive - size, Counted - size);

        public void Free(long size) => _alive -= size;

        public void CollectAllByItself() => _held = _used = _alive = 0;

        public Func<bool> CollectInBackground()
        {
            Collections.Add("background");
            FullCollectionsNeeded--;
            var steps = 3;
            return () =>
            {
                _used = --steps > 0 ? _used : _alive;
                return steps <= 0;
            };
        }

        public void CollectYoung()
        {
            Collections.Add("young");
            Allocate(AllocatedPerStep);
            _held = HasFreeRegions && FullCollectionsNeeded <= 0 ? Math.Max(_used, _held - 160) : _held;
        }

        public void Compact()
        {
            Collections.Add("compact");
            (HasFreeRegions, _used) = (true, _alive);
            FullCollectionsNeeded--;
        }

        public void Shrink()
        {
            Collections.Add("shrink");
            _held = _used = _alive;
        }
    }
}
