namespace Concord.Agent.Cache;

/// <summary>
/// All configuration streams save a view in the same file, and each one advances as fast as its process reads. This
/// keeps a slow stream from saving an older release over a newer one. It knows a view only while a stream follows it.
/// Concurrent single reads use it in the same way, with their numbers as revisions. Thread-safe.
/// </summary>
internal sealed class ViewOrder
{
    private readonly Dictionary<object, Saved> _views = [];
    private readonly Lock _lock = new();

    /// <summary>The number of views that are followed.</summary>
    internal int Count
    {
        get
        {
            lock (_lock)
            {
                return _views.Count;
            }
        }
    }

    /// <param name="view">Equal for all callers that save in one file.</param>
    public Follower Follow(object view)
    {
        lock (_lock)
        {
            if (!_views.TryGetValue(view, out var saved))
            {
                _views[view] = saved = new();
            }

            saved.Followers++;
            return new(this, view, saved);
        }
    }

    /// <summary>One subscription. It has to be disposed exactly once.</summary>
    internal sealed class Follower(ViewOrder order, object view, Saved saved) : IDisposable
    {
        private long _savesBefore = saved.Saves;

        /// <summary>
        /// Notes a save. False if another subscription has saved a newer revision. Saves before the beginning of this
        /// one do not count, because the servers may have been restored from a backup.
        /// </summary>
        public bool TrySave(long revision)
        {
            lock (order._lock)
            {
                if (revision < saved.Revision && saved.Saves != _savesBefore)
                {
                    return false;
                }

                saved.Revision = revision;
                _savesBefore = ++saved.Saves;
                return true;
            }
        }

        public void Dispose()
        {
            lock (order._lock)
            {
                if (--saved.Followers == 0)
                {
                    order._views.Remove(view);
                }
            }
        }
    }

    internal sealed class Saved
    {
        public int Followers { get; set; }

        public long Saves { get; set; }

        public long Revision { get; set; }
    }
}
