using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Caches the changes that watches have found in the history, by range. After a restart, thousands of watches of one
/// prefix resume at different revisions. Only the first that passes a part of the log has to scan it.
/// </summary>
internal sealed class SharedHistory(TimeProvider time) : IDisposable
{
    /// <summary>
    /// Keys and values count, because the store may have spilled them. A full cache takes nothing more until it
    /// expires: with eviction, watches that read one after the other would drop each part before its next use.
    /// </summary>
    private const long BytesMax = 8 << 20;

    /// <summary>The objects of a change, or of a range.</summary>
    private const int EntryBytes = 128;

    /// <summary>The cache must not keep versions alive for long after a compaction.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Dictionary<WatchFilter, CachedChanges> _ranges = [];
    private ITimer? _expiry;
    private long _compactedRevision;
    private long _bytes;

    /// <summary>The log entries and search steps of all reads that the cache could not answer.</summary>
    public long MissedWork { get; private set; }

    /// <summary>Adds cached changes to an empty list, up to the size of a piece.</summary>
    /// <returns>
    /// The first revision that was not copied, and the end of the uncached revisions that begin there. They are equal
    /// if the piece is complete.
    /// </returns>
    public (long Next, long GapEnd) Copy(
        KeySpaceView view,
        KeyRange range,
        long from,
        List<KeyVersion> changes,
        out long bytes
    )
    {
        bytes = 0;
        var end = view.Revision + 1;
        lock (_lock)
        {
            if (view.CompactedRevision != _compactedRevision || !_ranges.TryGetValue(KeyOf(range), out var cached))
            {
                return (from, end);
            }

            var (next, gapEnd) = cached.GapAfter(from, end);
            for (int i = cached.IndexOf(from), last = cached.IndexOf(next); i < last; i++)
            {
                var change = cached.Changes[i];
                if (IsFull(changes, bytes) && change.ModRevision != changes[^1].ModRevision)
                {
                    return (change.ModRevision, change.ModRevision);
                }

                changes.Add(change);
                bytes += view.EventBytes(change);
            }

            return (next, IsFull(changes, bytes) ? next : gapEnd);
        }
    }

    /// <param name="changes">All changes of the range from <paramref name="from"/> to before the next revision.</param>
    public void Add(KeySpaceView view, KeyRange range, long from, long next, List<KeyVersion> changes, long work)
    {
        var bytes = EntryBytes + range.Start.Length + range.End.Length;
        var total = bytes + changes.Sum(static one => (long)EntryBytes + one.KeySpan.Length + one.ValueSpan.Length);
        lock (_lock)
        {
            MissedWork += work;
            if (view.CompactedRevision != _compactedRevision)
            {
                Clear();
                _compactedRevision = view.CompactedRevision;
            }

            if (_bytes + total > BytesMax)
            {
                return;
            }

            if (!_ranges.TryGetValue(KeyOf(range), out var cached))
            {
                _ranges[KeyOf(range)] = cached = new();
            }

            cached.Add(from, next, changes);
            _bytes += total;
            _expiry ??= time.CreateTimer(_ => Clear(), null, Lifetime, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => Clear();

    private void Clear()
    {
        lock (_lock)
        {
            _expiry?.Dispose();
            (_ranges, _bytes, _expiry) = ([], 0, null);
        }
    }

    private static WatchFilter KeyOf(KeyRange range) => new(range, NoPut: false, NoDelete: false);

    private static bool IsFull(List<KeyVersion> changes, long bytes) =>
        changes.Count >= WatchHistory.ChangesMax || bytes >= WatchHistory.BytesMax;

    /// <summary>The changes of one range in some intervals of revisions.</summary>
    private sealed class CachedChanges
    {
        /// <summary>They neither overlap nor touch. Watches read on to the present, so few remain.</summary>
        private readonly List<(long From, long Next)> _intervals = new(1);

        public List<KeyVersion> Changes { get; } = [];

        public (long From, long Next) GapAfter(long revision, long end)
        {
            var start = revision;
            foreach (var (from, next) in _intervals)
            {
                (start, end) = from <= revision ? (Math.Max(start, next), end) : (start, Math.Min(end, from));
            }

            return (Math.Min(start, end), end);
        }

        /// <summary>The first change at or after a revision.</summary>
        public int IndexOf(long revision)
        {
            var (low, high) = (0, Changes.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = Changes[middle].ModRevision < revision ? (middle + 1, high) : (low, middle);
            }

            return low;
        }

        public void Add(long from, long next, List<KeyVersion> changes)
        {
            var index = IndexOf(from);
            Changes.RemoveRange(index, IndexOf(next) - index);
            Changes.InsertRange(index, changes);
            for (var i = _intervals.Count - 1; i >= 0; i--)
            {
                if (_intervals[i].From <= next && _intervals[i].Next >= from)
                {
                    (from, next) = (Math.Min(from, _intervals[i].From), Math.Max(next, _intervals[i].Next));
                    _intervals.RemoveAt(i);
                }
            }

            _intervals.Add((from, next));
        }
    }
}
