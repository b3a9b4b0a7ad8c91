namespace Concord.Engines;

/// <summary>
/// The timeout for requests that carry much data. With a fixed one, a slow link would never complete such a request,
/// and all later writes would wait for it. The sockets do not show progress, because proxies and the system buffer
/// megabytes. So the timeout doubles when it was too short. Thread-safe.
/// </summary>
internal sealed class TransferLimit(TimeSpan usual, TimeProvider time)
{
    /// <summary>Shorter requests keep the usual timeout, so that they notice a dead connection early.</summary>
    public const int BytesMin = 64 << 10;

    /// <summary>This is enough for the largest write at 0.25 Mbit/s.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(48);

    /// <summary>The usual timeout applies again if no transfer was slow for so long.</summary>
    internal static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private TimeSpan? _raised;
    private long _lastSlow;

    /// <summary>The size of the largest transfer that was slow.</summary>
    private long _slowBytes;
    private volatile bool _hasAnswered;

    public TimeSpan Current
    {
        get
        {
            lock (_lock)
            {
                _raised = time.GetElapsedTime(_lastSlow) < KeptFor ? _raised : null;
                return _raised ?? usual;
            }
        }
    }

    /// <summary>The store has answered a request of any size.</summary>
    public void Answered() => _hasAnswered = true;

    /// <param name="limit">The timeout that the transfer had.</param>
    /// <param name="bytes">The size of a write. Null for a read, whose size is not known before its answer.</param>
    public void Ended(TimeSpan limit, TimeSpan duration, bool succeeded, long? bytes = null)
    {
        lock (_lock)
        {
            if (duration > usual / 2)
            {
                var before = time.GetElapsedTime(_lastSlow) < KeptFor ? _slowBytes : 0;
                (_lastSlow, _slowBytes) = (time.GetTimestamp(), Math.Max(before, bytes ?? long.MaxValue));
            }
            else if (succeeded && duration < usual / 4 && bytes >= _slowBytes / 2)
            {
                // The link is fast, so the store had stalled. A long timeout would notice a dead connection late.
                (_raised, _slowBytes) = (null, 0);
            }

            // An early failure has another cause. More time does not help with a store that answers nothing either.
            if (!succeeded && duration > limit / 2 && _hasAnswered)
            {
                (_raised, _hasAnswered) = (2 * limit < Longest ? 2 * limit : Longest, false);
            }
        }
    }
}
