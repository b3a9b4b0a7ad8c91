using Concord.Mvcc;

namespace Concord.Replica;

/// <summary>
/// Decides whether the key space has reached its quota, and logs each change. Only the replica's turns use this class.
/// </summary>
internal sealed class QuotaMonitor(long quotaBytes, ReplicaLog events)
{
    private (long Revision, long Bytes) _tombstones;

    public bool IsOver { get; private set; }

    public void Update(long sizeBytes, KeySpaceView view)
    {
        var isOver = sizeBytes > quotaBytes && sizeBytes - ExemptBytes(view) > quotaBytes;
        if (isOver == IsOver)
        {
            return;
        }

        IsOver = isOver;
        if (isOver)
        {
            events.QuotaReached(quotaBytes);
        }
        else
        {
            events.QuotaCleared(sizeBytes);
        }
    }

    /// <summary>
    /// A compaction keeps the tombstones of its own revision, so dropping them needs a further write. If they counted,
    /// a store without any keys could refuse that write forever.
    /// </summary>
    private long ExemptBytes(KeySpaceView view)
    {
        if (view.CompactedRevision != view.Revision)
        {
            return 0;
        }

        if (_tombstones.Revision != view.Revision)
        {
            _tombstones = (view.Revision, view.MeasureNewestTombstones());
        }

        return _tombstones.Bytes;
    }
}
