namespace Concord.Engines;

/// <summary>
/// Keeps the log from growing faster than a snapshot is copied to the store. Only a finished copy shortens the log, so
/// large writes could otherwise fill the store with many times the data. Thread-safe.
/// </summary>
internal sealed class CopyPace(TimeProvider time)
{
    /// <summary>The log may be so far ahead of the copy. A few of the largest writes do not wait.</summary>
    internal const int AheadBytesMax = 4 << 20;

    /// <summary>A leader shows no sign of life while it waits, so this is far below the election timeout.</summary>
    internal static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private TaskCompletionSource? _caughtUp;
    private long? _lastPiece;
    private long _ahead;

    public void PieceSaved(int bytes)
    {
        lock (_lock)
        {
            (_ahead, _lastPiece) = (Math.Max(0, _ahead - bytes), time.GetTimestamp());
            if (_ahead <= AheadBytesMax)
            {
                _caughtUp?.SetResult();
                _caughtUp = null;
            }
        }
    }

    /// <summary>Precedes each write to the log. It does not wait for a copy that has ended or hangs.</summary>
    public async Task WaitAsync(int bytes)
    {
        Task caughtUp;
        lock (_lock)
        {
            var isCopying = _lastPiece is { } last && time.GetElapsedTime(last) < WaitMax;
            _ahead = isCopying ? Math.Min(_ahead, AheadBytesMax) + bytes : 0;
            if (_ahead <= AheadBytesMax)
            {
                return;
            }

            caughtUp = (_caughtUp ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        await caughtUp.WaitAsync(WaitMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
