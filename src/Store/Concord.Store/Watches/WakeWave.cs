namespace Concord.Store;

/// <summary>Wakes the readers of many streams, a few at a time.</summary>
/// <remarks>
/// If all were woken at once, each would write its events before the first bytes are sent, because sending is later
/// work in the same queue of the thread pool. The bytes would then leave the processor's cache, all streams would need
/// a buffer at the same time, and the clients would have nothing to read meanwhile.
/// </remarks>
internal sealed class WakeWave : IThreadPoolWorkItem
{
    /// <summary>
    /// More readers get another wave. So the first ones need not wait until the hub has visited all streams, and nobody
    /// waits for the pool more than a few times.
    /// </summary>
    public const int ReadersMax = 256;

    /// <summary>With fewer readers, each connection would get a write of its own for every stream.</summary>
    private const int PerStep = 32;

    private readonly WakeSignal[] _signals;
    private int _next;

    private WakeWave(WakeSignal[] signals) => _signals = signals;

    /// <summary>Completes the signals, which the caller has taken, and clears the list.</summary>
    public static void Start(List<WakeSignal> signals)
    {
        if (signals.Count > PerStep)
        {
            new WakeWave([.. signals]).Execute();
        }
        else
        {
            signals.ForEach(static signal => signal.Complete());
        }

        signals.Clear();
    }

    public void Execute()
    {
        for (var end = Math.Min(_next + PerStep, _signals.Length); _next < end; _next++)
        {
            _signals[_next].Complete();
        }

        if (_next < _signals.Length)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
