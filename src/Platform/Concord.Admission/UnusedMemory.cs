namespace Concord.Admission;

/// <summary>
/// Returns memory to the system after a peak. .NET collects garbage only when more is allocated. So a process that has
/// become quiet would keep the memory of its peak forever: docs/design/0037-unused-memory.md.
/// </summary>
/// <param name="countedBytes">An estimate of what the process needs now. Only its changes matter.</param>
/// <param name="pauseMax">The longest estimated time for which all threads may stop.</param>
public sealed class UnusedMemory(IShrinkingHeap heap, Func<long> countedBytes, TimeSpan pauseMax, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Callers and other members do not take a pause of this length for a failure.</summary>
    public static readonly TimeSpan UsualPauseMax = TimeSpan.FromMilliseconds(250);

    /// <summary>.NET returns free memory at a collection, about 160 MB for each second since the last one.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>Less memory is not worth a collection.</summary>
    private const long BytesMin = 2 << 20;

    /// <summary>An idle process returns smaller amounts again and again. They would fill its log.</summary>
    private const long ReportedBytesMin = 32 << 20;

    /// <summary>Memory stays if the present load would use it within so many intervals.</summary>
    private const int IntervalsAhead = 5;

    /// <summary>A backup or a slow reader can keep old data alive. The estimate does not show when that ends.</summary>
    private const long FirstRetryIntervals = 30;

    /// <summary>The measured speed of compacting small objects that are alive.</summary>
    private const double CompactedBytesPerSecond = 400e6;

    /// <summary>The measured speed at which the system takes memory back.</summary>
    private const double ReturnedBytesPerSecond = 5e9;

    /// <summary>A collection in the background takes about two seconds for each gigabyte that is alive.</summary>
    private const int BackgroundStepsMax = 120;

    /// <summary>.NET returns a region for large objects only when it was free during five full collections.</summary>
    private const int UselessStepsMax = 8;

    private long _allocated;

    /// <summary>What the process held beyond the estimate after the last try, or the smallest amount since.</summary>
    private long _left;

    /// <summary>What was alive after the last try, or the smallest size since. It includes uncounted objects.</summary>
    private long _alive;

    /// <summary>The try has compacted the heap, so a retry would not return more.</summary>
    private bool _isCompact;

    /// <summary>Null if no retry is needed.</summary>
    private long? _intervalsUntilRetry;

    /// <summary>This doubles with each retry, because a large key space never becomes small enough.</summary>
    private long _retryIntervals = FirstRetryIntervals;

    private TimeSpan TimeToCompact => TimeSpan.FromSeconds(heap.UsedBytes / CompactedBytesPerSecond);

    private bool CanShrinkAtOnce =>
        TimeToCompact + TimeSpan.FromSeconds(heap.HeldBytes / ReturnedBytesPerSecond) <= pauseMax;

    /// <summary>Runs until <paramref name="stopping"/> has ended.</summary>
    /// <param name="report">Gets the MiB that the process held before and after it has returned much memory.</param>
    public async Task RunAsync(Task stopping, Action<long, long> report)
    {
        while (await WaitAsync(Interval, stopping).ConfigureAwait(false))
        {
            var before = heap.HeldBytes;
            if (!IsWorthTrying(before))
            {
                continue;
            }

            // The estimate may fall during the try. The next check must see that.
            var counted = countedBytes();
            _isCompact = false;
            if (CanShrinkAtOnce || await ShrinkInStepsAsync(stopping).ConfigureAwait(false))
            {
                heap.Shrink();
                _isCompact = true;
            }

            var after = heap.HeldBytes;
            (_left, _alive) = (after - counted, heap.UsedBytes);
            _retryIntervals = _intervalsUntilRetry <= 0 ? 2 * _retryIntervals : FirstRetryIntervals;
            _intervalsUntilRetry = _isCompact ? null : _retryIntervals;
            if (before - after >= ReportedBytesMin)
            {
                report(before >> 20, after >> 20);
            }
        }
    }

    private bool IsWorthTrying(long held)
    {
        var (allocated, counted) = (heap.AllocatedBytes - _allocated, countedBytes());
        _allocated += allocated;
        _left = Math.Min(_left, --_intervalsUntilRetry == 0 ? 0 : held - counted);
        _alive = Math.Min(_alive, heap.UsedBytes);

        // The cost of a try grows with what is alive, so the gain must grow with it too.
        var gainMin = Math.Max(BytesMin, Math.Max(counted, _alive) / 4);
        return held - counted - _left >= Math.Max(gainMin, IntervalsAhead * allocated);
    }

    /// <summary>Collects and returns memory without a long pause. True if the rest can be done at once.</summary>
    private async Task<bool> ShrinkInStepsAsync(Task stopping)
    {
        await CollectInBackgroundAsync(stopping).ConfigureAwait(false);
        var (smallest, uselessSteps) = (heap.HeldBytes, 0);
        while (uselessSteps < UselessStepsMax && await WaitAsync(Step, stopping).ConfigureAwait(false))
        {
            if (IntervalsAhead * (heap.AllocatedBytes - _allocated) > smallest)
            {
                // The load is back.
                return false;
            }

            if (CanShrinkAtOnce)
            {
                return true;
            }

            if (uselessSteps == 0 || TimeToCompact > pauseMax)
            {
                heap.CollectYoung();
            }
            else if (!_isCompact)
            {
                // The last step has returned nothing, so the remaining regions probably hold live objects.
                heap.Compact();
                _isCompact = true;
            }
            else
            {
                await CollectInBackgroundAsync(stopping).ConfigureAwait(false);
                heap.CollectYoung();
            }

            var held = heap.HeldBytes;
            (smallest, uselessSteps) = smallest - held >= BytesMin ? (held, 0) : (smallest, uselessSteps + 1);
        }

        return false;
    }

    private async Task CollectInBackgroundAsync(Task stopping)
    {
        var hasEnded = heap.CollectInBackground();
        for (var step = 0; step < BackgroundStepsMax && !hasEnded(); step++)
        {
            if (!await WaitAsync(Step, stopping).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    private async Task<bool> WaitAsync(TimeSpan pause, Task stopping)
    {
        await Task.WhenAny(stopping, Task.Delay(pause, time)).ConfigureAwait(false);
        return !stopping.IsCompleted;
    }
}
