namespace Concord.Api.Etcd.Compaction;

/// <summary>
/// Compacts earlier when the key space comes near its quota, because a short history is better than refused writes. It
/// only does this if nobody has set how much history to keep.
/// </summary>
/// <param name="quotaBytes">Above this size of the key space, writes are refused.</param>
internal sealed class HistoryPressure(long quotaBytes)
{
    /// <summary>
    /// The history that is kept, in intervals. It is ten seconds, which is enough for connected clients.
    /// </summary>
    private const int LooksKept = 40;

    /// <summary>
    /// While more than half of the quota is free, the next check comes after this many short intervals.
    /// </summary>
    private const int LooksWithRoom = 4;

    /// <summary>What a busy server writes in this time fits into a tenth of its quota.</summary>
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(250);

    private readonly Queue<long> _revisions = new();
    private int _looks = 1;

    /// <summary>The time until the next check.</summary>
    public TimeSpan Interval => ShortInterval * _looks;

    /// <summary>Above this part of the quota, the history is compacted earlier.</summary>
    private long LimitBytes => quotaBytes / 4 * 3;

    /// <summary>Above this part of the quota, no history is kept, because the next write may be refused.</summary>
    private long LastLimitBytes => quotaBytes / 10 * 9;

    /// <summary>
    /// Makes one check. Returns the revision to compact, or null. It may be the same one again, because a compaction
    /// can fail, and the revision of a full store does not grow.
    /// </summary>
    public long? Look(long revision, long sizeBytes)
    {
        _looks = sizeBytes < quotaBytes / 2 ? LooksWithRoom : 1;
        var oldest = 0L;
        for (var i = 0; i < _looks; i++)
        {
            _revisions.Enqueue(revision);
            oldest = _revisions.Count > LooksKept ? _revisions.Dequeue() : 0;
        }

        var due =
            sizeBytes >= LastLimitBytes ? revision
            : sizeBytes >= LimitBytes ? oldest
            : 0;
        return due > 0 ? due : null;
    }
}
