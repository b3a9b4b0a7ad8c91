using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Reads the applied changes and gives each stream those that its watches ask for. It has its own thread, so applying
/// never waits for a watcher.
/// </summary>
/// <remarks>
/// The replica only gives its newest view to the hub (<see cref="Notify"/>). The hub reads the changes since its own
/// position from that view, one revision after the other. It finds the groups that each change concerns and offers the
/// events to their streams. One lock guards groups and position. It is held for one revision at a time, so a watch
/// cannot join a group in the middle of a revision.
/// <para>
/// A compaction may go beyond the position. So the replica publishes a view before it applies a compaction, and the hub
/// keeps that view until it has delivered its changes. <see cref="Position"/> tells the replica that these versions
/// must not be trimmed yet. So a watch that keeps up never misses an event because of a compaction, unless
/// the hub itself is many compactions behind.
/// </para>
/// <para>The order of the locks: first the hub's, then the inbox's, then a stream's.</para>
/// </remarks>
public sealed class WatchHub : IDisposable
{
    /// <summary>
    /// The most notices that wait for the reader of a stream, in addition to two for each watch. (With 10,000 watches
    /// of one key, a stream gets 10,000 notices for one change.) It is enough for a short delay of the reader. Notices
    /// refer to the key space and copy nothing.
    /// </summary>
    internal const int WaitingMaxDefault = 256;

    /// <summary>The most changes that are read from a view at once. This limits the size of the list.</summary>
    private const int ChangesMax = 1024;

    /// <summary>
    /// Each group gets a list of its own, so one large deletion in many overlapping ranges could use up the memory. The
    /// lists of one revision may have this many entries, and four more for each change. The watches of the other groups
    /// read the revision from the history.
    /// </summary>
    private const int CollectedMax = 1 << 19;

    /// <summary>So many views from before compactions may wait, however much they differ.</summary>
    private const int FewViews = 4;

    /// <summary>
    /// More views may wait until they and the changes between them reach this number. A view keeps its own copy of each
    /// changed part of the tree, and the quota does not count these copies.
    /// </summary>
    private const int KeptChangesMax = 4096;

    /// <summary>A copy of so many bytes of users and roles counts as one change.</summary>
    private const int AuthBytesPerChange = 2048;

    private readonly Lock _lock = new();
    private readonly WatchGroups _groups = new();
    private readonly HashSet<WatchStream> _streams = [];
    private readonly HashSet<Watch> _wantProgress = [];
    private readonly Dictionary<WatchStream, long> _progressRequests = [];
    private readonly List<KeyVersion> _skipped = [];
    private long _position;

    /// <summary>To write it, hold both locks. To read it, one of them is enough.</summary>
    private int _watchCount;

    private readonly Lock _inbox = new();
    private readonly Sleeper _sleeper = new();
    private readonly Queue<KeySpaceView> _beforeCompaction = new();
    private volatile KeySpaceView _view;
    private bool _isViewNew;
    private bool _isStopping;
    private long _events;

    private readonly Thread? _thread;
    private readonly ITimer _progressTimer;
    private readonly TimeSpan _progressInterval;

    // These fields belong to the hub's thread. The lists are reused for each revision.
    private readonly List<KeyVersion> _changes = [];
    private readonly List<Watch> _left = [];
    private readonly List<WakeSignal> _readers = [];

    /// <param name="progressInterval">A watch that wants progress notices gets one after this time without
    /// events.</param>
    public WatchHub(KeySpaceView view, TimeProvider time, TimeSpan progressInterval)
        : this(view, time, progressInterval, isStepped: false) { }

    private WatchHub(KeySpaceView view, TimeProvider time, TimeSpan progressInterval, bool isStepped)
    {
        _view = view;
        _position = view.Revision;
        _progressInterval = progressInterval;
        History = new(time);
        _progressTimer = time.CreateTimer(
            static hub => ((WatchHub)hub!).NotifyIdle(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        if (!isStepped)
        {
            _thread = new Thread(Run) { IsBackground = true, Name = "concord watch" };
            _thread.Start();
        }
    }

    /// <summary>All changes up to this revision were given to the streams.</summary>
    public long Position => Volatile.Read(ref _watchCount) == 0 ? _view.Revision : Volatile.Read(ref _position);

    /// <summary>The number of watches of all streams.</summary>
    public int Count => Volatile.Read(ref _watchCount);

    /// <summary>The present numbers of the hub and its streams. Computing them visits all streams.</summary>
    public WatchHubState State
    {
        get
        {
            lock (_lock)
            {
                var (behind, waiting) = (0, 0L);
                foreach (var stream in _streams)
                {
                    var (late, queued) = stream.State;
                    behind += late;
                    waiting += queued;
                }

                return new(_streams.Count, Count, behind, waiting, Interlocked.Read(ref _events));
            }
        }
    }

    /// <summary>Tests set a low limit, so that watches fall behind easily.</summary>
    internal int WaitingMax { get; init; } = WaitingMaxDefault;

    /// <summary>
    /// Builds in a fault on purpose, to check that the tests find it: a watch that starts at an old revision joins the
    /// live ones at once and skips the history. Only tests can set it.
    /// </summary>
    internal bool SkipsOnCatchUp { get; init; }

    internal KeySpaceView View => _view;

    internal SharedHistory History { get; }

    /// <summary>
    /// Creates a hub without a thread, for tests in simulated time. <see cref="Step"/> does what the thread does with
    /// one view.
    /// </summary>
    internal static WatchHub Stepped(
        KeySpaceView view,
        TimeProvider time,
        TimeSpan progressInterval,
        int waitingMax,
        bool skipsOnCatchUp
    ) =>
        new(view, time, progressInterval, isStepped: true) { WaitingMax = waitingMax, SkipsOnCatchUp = skipsOnCatchUp };

    /// <summary>Delivers the changes of one waiting view. False if there is none.</summary>
    internal bool Step()
    {
        KeySpaceView? view;
        lock (_inbox)
        {
            view = NextView();
        }

        if (view is not null)
        {
            HandOut(view);
        }

        return view is not null;
    }

    public WatchStream OpenStream()
    {
        lock (_lock)
        {
            if (_isStopping)
            {
                throw Stopped();
            }

            var stream = new WatchStream(this);
            _streams.Add(stream);
            return stream;
        }
    }

    /// <summary>
    /// Takes the replica's newest view. It is called within the replica's turns. It never waits for the hub's lock.
    /// The hub's thread is woken only if a watch may ask for a change.
    /// </summary>
    public void Notify(KeySpaceView view)
    {
        if (Volatile.Read(ref _watchCount) > 0 && _lock.TryEnter())
        {
            try
            {
                if (TrySkip(view))
                {
                    return;
                }
            }
            finally
            {
                _lock.Exit();
            }
        }

        lock (_inbox)
        {
            var last = _view;
            _view = view;
            if (_watchCount == 0)
            {
                return;
            }

            // A new view replaces the one before it, unless it lacks history that was not delivered yet.
            if (_isViewNew && view.CompactedRevision != last.CompactedRevision && MayKeep(last))
            {
                _beforeCompaction.Enqueue(last);
            }

            _isViewNew = true;
        }

        _sleeper.Wake();
    }

    /// <summary>Ends all streams and accepts no new ones. Their readers learn that the server stops.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isStopping = true;
            foreach (var stream in _streams.ToArray())
            {
                Close(stream, Stopped);
            }
        }
    }

    public void Dispose()
    {
        Close();

        // The stop is not set under this lock. Without it, the thread could miss both the stop and the wake-up.
        lock (_inbox)
        {
            _sleeper.Wake();
        }

        _progressTimer.Dispose();
        History.Dispose();
        if (Thread.CurrentThread != _thread)
        {
            _thread?.Join();
        }
    }

    internal long? Create(WatchStream stream, WatchOptions options, long? watchId)
    {
        lock (_lock)
        {
            var view = CountWatch();
            var next = options.StartRevision == 0 ? view.Revision + 1 : options.StartRevision;
            Watch? watch = null;
            try
            {
                watch = stream.Add(options, watchId, next, view.Revision);
            }
            finally
            {
                if (watch is null)
                {
                    UncountWatch();
                }
            }

            if (watch is null)
            {
                return null;
            }

            if (next > _position || SkipsOnCatchUp)
            {
                _groups.Join(watch, _position);
                stream.SetSynced(watch);
            }
            else
            {
                stream.SetBehind(watch);
            }

            if (options.ProgressNotify && _wantProgress.Add(watch) && _wantProgress.Count == 1)
            {
                _progressTimer.Change(_progressInterval, _progressInterval);
            }

            // The first watch moves the hub to the present revision, and a request may have waited for that.
            AnswerProgressRequests();
            return watch.Id;
        }
    }

    internal bool Cancel(WatchStream stream, long watchId)
    {
        lock (_lock)
        {
            if (stream.Remove(watchId, _view.Revision, compacted: 0) is not { } watch)
            {
                return false;
            }

            Forget(watch);
            AnswerOwedProgress(stream);
            return true;
        }
    }

    /// <summary>Cancels a watch, because a compaction has removed its next events.</summary>
    internal void CancelCompacted(Watch watch, KeySpaceView view)
    {
        lock (_lock)
        {
            // Another watch may have got this number in the meantime.
            if (
                watch.Phase != WatchPhase.Ended
                && watch.Stream.Remove(watch.Id, view.Revision, view.CompactedRevision) is not null
            )
            {
                Forget(watch);
                AnswerOwedProgress(watch.Stream);
            }
        }
    }

    /// <summary>
    /// Adds a watch to the synced ones if its next revision was not delivered yet. False if it has to read more
    /// history.
    /// </summary>
    internal bool TryJoin(Watch watch)
    {
        lock (_lock)
        {
            if (watch.Phase == WatchPhase.Behind)
            {
                if (watch.Next <= _position)
                {
                    return false;
                }

                _groups.Join(watch, _position);
                watch.Stream.SetSynced(watch);
            }

            return true;
        }
    }

    /// <summary>Counts events that watches got, from the hub or from the history.</summary>
    internal void CountEvents(long events) => Interlocked.Add(ref _events, events);

    internal void RequestProgress(WatchStream stream)
    {
        lock (_lock)
        {
            var revision = _view.Revision;
            if (_watchCount == 0 || _position >= revision)
            {
                stream.Progress(null, revision);
            }
            else
            {
                // The client may have seen a newer revision elsewhere. It gets its answer when the hub has delivered
                // that revision.
                _progressRequests[stream] = revision;
            }
        }
    }

    /// <summary>Answers a waiting request for progress. The watch that it waited for may have just ended.</summary>
    private void AnswerOwedProgress(WatchStream stream)
    {
        if (stream.TakeOwedProgress())
        {
            RequestProgress(stream);
        }
    }

    internal void Close(WatchStream stream, Func<Exception> reason)
    {
        lock (_lock)
        {
            foreach (var watch in stream.Close(reason))
            {
                Forget(watch);
            }

            _streams.Remove(stream);
            _progressRequests.Remove(stream);
        }
    }

    private static StoreException Stopped() =>
        new(StoreFailure.Stopped, "The server is stopping; watch again at another member or later.");

    /// <summary>
    /// Moves the position over changes that no watch asks for. The server always has watches of its own, and waking the
    /// hub's thread for each write would cost more than this check. Requires the hub's lock.
    /// </summary>
    private bool TrySkip(KeySpaceView view)
    {
        lock (_inbox)
        {
            if (
                _isViewNew
                || _position != _view.Revision
                || _progressRequests.Count > 0
                || _groups.HasDue(view.Revision)
                // A revision is read as a whole, and a deletion may have millions of keys.
                || view.CountChanges(_position + 1, view.Revision + 1) > ChangesMax
            )
            {
                return false;
            }

            var isSkipped =
                view.ReadChanges(KeyRange.All, _position + 1, ChangesMax, _skipped) == view.Revision + 1
                && !_groups.WantAny(_skipped);
            _skipped.Clear();
            if (isSkipped)
            {
                _view = view;
                Volatile.Write(ref _position, view.Revision);
            }

            return isSkipped;
        }
    }

    /// <summary>
    /// False if the hub is too far behind. The watches then learn that their next events were compacted. Requires the
    /// inbox's lock.
    /// </summary>
    private bool MayKeep(KeySpaceView view)
    {
        var views = _beforeCompaction.Count;
        if (views < FewViews)
        {
            return true;
        }

        // One change of a role copies its permissions and all its users.
        var oldest = _beforeCompaction.Peek();
        var authCopies = Math.Clamp(view.Auth.Changes - oldest.Auth.Changes, 0, views);
        var authBytes = authCopies * Math.Max(view.Auth.SizeBytes, oldest.Auth.SizeBytes);
        var changes = view.CountChanges(oldest.Revision + 1, view.Revision + 1);
        return views + changes + (authBytes / AuthBytesPerChange) < KeptChangesMax;
    }

    private KeySpaceView CountWatch()
    {
        lock (_inbox)
        {
            if (_watchCount++ == 0)
            {
                // Nothing was delivered while there were no watches. So with the first watch, the hub starts at the
                // present revision.
                _position = _view.Revision;
                _beforeCompaction.Clear();
                _isViewNew = false;
            }

            return _view;
        }
    }

    private void UncountWatch()
    {
        lock (_inbox)
        {
            _watchCount--;
        }
    }

    private void Forget(Watch watch)
    {
        UncountWatch();
        _groups.Leave(watch);
        if (_wantProgress.Remove(watch) && _wantProgress.Count == 0)
        {
            _progressTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private void NotifyIdle()
    {
        lock (_lock)
        {
            foreach (var watch in _wantProgress)
            {
                watch.Share?.NoteEvents(watch);
                if (!watch.HadEvents)
                {
                    watch.Stream.Progress(watch, _position);
                }

                watch.HadEvents = false;
            }
        }
    }

    /// <summary>
    /// This method has no variable for the view. It would keep the last view and its compacted versions while the
    /// thread waits, because .NET does not optimise a method that is called only once.
    /// </summary>
    private void Run()
    {
        while (WaitForView())
        {
            Step();
        }
    }

    /// <summary>False if the hub stops.</summary>
    private bool WaitForView()
    {
        while (true)
        {
            lock (_inbox)
            {
                if (_isStopping || _isViewNew || _beforeCompaction.Count > 0)
                {
                    return !_isStopping;
                }

                _sleeper.Prepare();
            }

            _sleeper.Sleep();
        }
    }

    /// <summary>Requires the inbox's lock.</summary>
    private KeySpaceView? NextView()
    {
        if (_beforeCompaction.TryDequeue(out var older))
        {
            return older;
        }

        var view = _isViewNew ? _view : null;
        _isViewNew = false;
        return view;
    }

    private void HandOut(KeySpaceView view)
    {
        var next = Volatile.Read(ref _position) + 1;
        while (next <= view.Revision && !Volatile.Read(ref _isStopping))
        {
            _changes.Clear();
            next = view.ReadChanges(KeyRange.All, next, ChangesMax, _changes);
            if (next == 0)
            {
                // The history begins later: a snapshot from the leader replaced the state, or a view was not kept.
                AllFallBehind(view);
                break;
            }

            for (var start = 0; start < _changes.Count; )
            {
                var end = start + 1;
                while (end < _changes.Count && _changes[end].ModRevision == _changes[start].ModRevision)
                {
                    end++;
                }

                HandOutRevision(view, start, end);
                start = end;
            }

            MoveTo(next - 1);
        }

        _changes.Clear();
        _changes.Capacity = Math.Min(_changes.Capacity, 2 * ChangesMax);
        AnswerProgressRequests();
    }

    private void HandOutRevision(KeySpaceView view, int start, int end)
    {
        var revision = _changes[start].ModRevision;
        lock (_lock)
        {
            if (revision <= _position)
            {
                return;
            }

            _groups.JoinDue(revision);
            var room = CollectedMax + (4L * (end - start));
            for (var i = start; i < end; i++)
            {
                _groups.Collect(_changes[i], ref room);
            }

            var events = 0L;
            foreach (var (group, changes) in _groups.TakeCollected())
            {
                var bytes = 0L;
                for (var i = 0; changes is not null && i < changes.Count; i++)
                {
                    bytes += changes[i].KeySpan.Length + changes[i].ValueSpan.Length;
                }

                var notice = changes is null
                    ? null
                    : new WatchNotice.Events(WatchNotice.WholeStream, revision, changes, view.CompactedRevision);
                var shares = group.Shares;
                for (var i = shares.Count - 1; i >= 0; i--)
                {
                    var taken = shares[i].Stream.Offer(shares[i], revision, notice, bytes, view, _left, _readers);
                    events += (long)taken * (changes?.Count ?? 0);
                    _left.ForEach(_groups.Leave);
                    _left.Clear();
                    if (_readers.Count == WakeWave.ReadersMax)
                    {
                        WakeWave.Start(_readers);
                    }
                }
            }

            CountEvents(events);
            Volatile.Write(ref _position, revision);
        }

        WakeWave.Start(_readers);
    }

    private void MoveTo(long revision)
    {
        lock (_lock)
        {
            Volatile.Write(ref _position, Math.Max(_position, revision));
        }
    }

    private void AllFallBehind(KeySpaceView view)
    {
        lock (_lock)
        {
            foreach (var watch in _groups.All())
            {
                // A watch that starts at a future revision stays where it is.
                if (watch.Next <= view.Revision)
                {
                    watch.Next = Math.Max(watch.Next, _position + 1);
                    _groups.Leave(watch);
                    watch.Stream.SetBehind(watch);
                }
            }

            Volatile.Write(ref _position, Math.Max(_position, view.Revision));
        }
    }

    private void AnswerProgressRequests()
    {
        lock (_lock)
        {
            if (_progressRequests.Count == 0)
            {
                return;
            }

            foreach (var (stream, revision) in _progressRequests.ToArray())
            {
                if (revision > _position)
                {
                    continue;
                }

                if (stream.FurthestBeyond(_position, _view.Revision) is > 0 and var further)
                {
                    // A watch of the stream has read more from the history than the hub has delivered. A notice with a
                    // lower revision would move the client backwards.
                    _progressRequests[stream] = further;
                    continue;
                }

                _progressRequests.Remove(stream);
                stream.Progress(null, _position);
            }
        }
    }
}
