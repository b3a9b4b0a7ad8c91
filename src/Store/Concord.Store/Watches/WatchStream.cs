using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// A stream with many watches. One reader gets the notices of all of them in one order. Its memory is bounded: a reader
/// that falls behind gets its events from the history, and a watch whose next events were compacted is cancelled. No
/// event is lost silently.
/// </summary>
/// <remarks>
/// Notices wait in one queue. When the queue is full, the hub adds nothing more. The watch whose event did not fit is
/// then "behind" and remembers its next revision. The reader itself reads the history, on its own thread, after it has
/// taken all earlier notices of that watch. So a slow reader costs no memory and no time of others, and nothing has to
/// be polled. When a watch has reached the present revision, it joins the hub's groups again.
/// <para>The order of the locks: first the hub's, then the stream's.</para>
/// </remarks>
public sealed class WatchStream : IDisposable
{
    /// <summary>
    /// The number of notices taken from the queue between two pieces of history, so that neither has to wait for long.
    /// </summary>
    private const int LiveBurst = 32;

    /// <summary>
    /// A watch reads at most so many pieces of history before the next one begins. If thousands took turns after each
    /// piece, each would be further behind at its next turn, and none would finish.
    /// </summary>
    private const int PiecesInRowMax = 16;

    /// <summary>
    /// The keys and values of the events that may wait. They stay in memory even after a compaction has dropped them.
    /// </summary>
    private const long WaitingBytesMax = 4 << 20;

    /// <summary>The queue keeps room for a short burst of events.</summary>
    private const int UsualNotices = 32;

    /// <summary>
    /// So many refusals and progress notices for the whole stream may wait before requests must wait. No watch counts
    /// for their memory, and a client needs no permission to ask for them.
    /// </summary>
    private const int BareAnswersMax = 16;

    private readonly WatchHub _hub;
    private readonly Lock _gate = new();
    private readonly WatchQueue _waiting = new();
    private readonly Dictionary<long, Watch> _watches = new(Tables.ChosenNumbers);
    private readonly Queue<Watch> _behind = new();
    private readonly WakeSignal _arrival;
    private readonly WakeSignal _room;
    private Func<Exception>? _closed;

    /// <summary>The reader's work on the history since it last gave its thread away.</summary>
    private long _work;

    /// <summary>A watch that is far behind. Its next piece of history is read after <see cref="TakeTurn"/>.</summary>
    private Watch? _farBehind;

    /// <summary>The watch that has read the last piece of history, if it reads the next one too.</summary>
    private Watch? _unfinished;
    private int _piecesInRow;
    private int _burst;
    private bool _owesProgress;
    private long _lowestFree;

    internal WatchStream(WatchHub hub)
    {
        _hub = hub;
        _arrival = new(_gate);
        _room = new(_gate);
    }

    /// <summary>
    /// If set, <see cref="ReadAsync"/> awaits it before each long piece of history, and no other method reads such a
    /// piece. Thousands of streams would otherwise fill the queue of the thread pool with long work.
    /// </summary>
    public Func<CancellationToken, Task>? TakeTurn { get; set; }

    /// <summary>The number of watches of the stream.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _watches.Count;
            }
        }
    }

    internal (int Behind, int Waiting) State
    {
        get
        {
            lock (_gate)
            {
                return (_watches.Values.Count(static watch => watch.Phase == WatchPhase.Behind), _waiting.Count);
            }
        }
    }

    /// <summary>For how many elements the tables of the stream have room.</summary>
    internal int Capacity
    {
        get
        {
            lock (_gate)
            {
                return _watches.Capacity + _waiting.Capacity + _behind.Capacity;
            }
        }
    }

    /// <summary>
    /// Adds a watch. Its first notice is <see cref="WatchNotice.Created"/>. A watch of an empty range gets no events.
    /// </summary>
    /// <param name="watchId">The number that the caller has chosen. Null for the lowest free one.</param>
    /// <returns>The number. Null if it is taken, and then nothing was added.</returns>
    public long? Create(WatchOptions options, long? watchId = null) => _hub.Create(this, options, watchId);

    /// <summary>Ends a watch. False if there is none. Its last notice is <see cref="WatchNotice.Canceled"/>.</summary>
    public bool Cancel(long watchId) => _hub.Cancel(this, watchId);

    /// <summary>
    /// Adds a <see cref="WatchNotice.Refused"/> after all waiting notices. So the answer to a refused request does not
    /// come before the answers to earlier requests.
    /// </summary>
    public void Refuse(string reason)
    {
        lock (_gate)
        {
            Queue(new WatchNotice.Refused(_hub.View.Revision, reason));
        }
    }

    /// <summary>
    /// Asks for one <see cref="WatchNotice.Progress"/> of the whole stream. It comes when all watches have reached the
    /// present revision.
    /// </summary>
    public void RequestProgress() => _hub.RequestProgress(this);

    /// <summary>
    /// Completes when the queue has room again. Await it before creating or cancelling watches for a client, because
    /// their notices are queued even if the queue is full. Only one caller may wait at a time.
    /// </summary>
    public ValueTask WaitForRoomAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_closed is not null || HasRoomForRequest)
            {
                return ValueTask.CompletedTask;
            }

            _room.Arm();
        }

        return _room.WaitAsync(cancellation);
    }

    /// <summary>Returns the next notice, in order. There may be only one reader.</summary>
    /// <exception cref="StoreException">The server stops.</exception>
    /// <exception cref="ObjectDisposedException">The stream was disposed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<WatchNotice> ReadAsync(CancellationToken cancellation) =>
        (await ReadSharedAsync(cancellation).ConfigureAwait(false)).ToNotice();

    /// <summary>Like <see cref="ReadAsync"/>, but copies no shared notice. The delivery has one watch.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<WatchDelivery> ReadSharedAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (TakeTurn is not null && (_farBehind is not null || _work >= WatchHistory.WorkMax))
            {
                await TakeTurn(cancellation).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
                (var far, _farBehind, _work) = (_farBehind, null, 0);
                if (far is not null && CatchUp(far, hasTurn: true) is { } history)
                {
                    return new(history);
                }
            }
            else if (_work >= WatchHistory.WorkMax)
            {
                _work = 0;
                await Task.Yield();
                cancellation.ThrowIfCancellationRequested();
            }

            if (TryRead(WatchHistory.WorkMax, out var notice))
            {
                return notice;
            }

            await WaitToReadAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Completes when a read has something to do. This method allocates nothing, but a read that waits allocates an
    /// object. With thousands of streams, these objects keep the garbage collector busy. Only the reader may call it.
    /// </summary>
    public ValueTask WaitToReadAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_waiting.Count > 0 || HasBehind || _farBehind is not null || _closed is not null)
            {
                return ValueTask.CompletedTask;
            }

            _arrival.Arm();
        }

        return _arrival.WaitAsync(cancellation);
    }

    /// <summary>
    /// Adds the notices that are there now, but at most <paramref name="max"/>. A delivery counts once for each of its
    /// watches. This takes the lock once for many notices. It also ends after a long piece of history, because a slow
    /// reader keeps all that it has taken.
    /// </summary>
    public void TryReadShared(List<WatchDelivery> notices, int max)
    {
        var (changes, bytes, workMax) = (0L, 0L, _work + WatchHistory.WorkMax);
        while (max > 0 && _work < workMax && _farBehind is null)
        {
            Watch? behind;
            lock (_gate)
            {
                behind = NextBehindInTurn();
                if (behind is null && !TryTake(notices, ref max))
                {
                    return;
                }
            }

            if (behind is not null && CatchUp(behind) is { } history)
            {
                notices.Add(new(history));
                max--;
                changes += history.Changes.Count;
                bytes += history.Changes.Sum(static change => (long)change.KeySpan.Length + change.ValueSpan.Length);
                if (changes >= WatchHistory.ChangesMax || bytes >= WatchHistory.BytesMax)
                {
                    return;
                }
            }
        }
    }

    /// <summary>
    /// Like <see cref="TryReadShared"/>, but adds a notice for each watch, until <paramref name="notices"/> has
    /// <paramref name="max"/> elements.
    /// </summary>
    public void TryRead(List<WatchNotice> notices, int max)
    {
        List<WatchDelivery> deliveries = [];
        TryReadShared(deliveries, max - notices.Count);
        foreach (var delivery in deliveries)
        {
            for (var watch = 0; watch < delivery.Count; watch++)
            {
                notices.Add(delivery.Skip(watch).ToNotice());
            }
        }
    }

    /// <summary>Returns the next notice if there is one now.</summary>
    public bool TryRead([MaybeNullWhen(false)] out WatchNotice notice)
    {
        notice = TryRead(long.MaxValue, out var delivery) ? delivery.ToNotice() : null;
        return notice is not null;
    }

    /// <summary>
    /// Adds the notices that wait for the reader, and leaves them in the queue. A shared notice is added once for each
    /// of its watches. Any thread may ask.
    /// </summary>
    public void CopyWaiting(List<WatchNotice> notices)
    {
        lock (_gate)
        {
            _waiting.CopyTo(notices);
        }
    }

    public void Dispose()
    {
        _hub.Close(this, static () => new ObjectDisposedException(nameof(WatchStream)));
        lock (_gate)
        {
            _waiting.Clear();
        }
    }

    // ---- for the hub, which holds its lock ----

    /// <summary>Adds a watch and queues its first notice. Null if the number is taken.</summary>
    internal Watch? Add(WatchOptions options, long? watchId, long next, long revision)
    {
        lock (_gate)
        {
            ThrowIfClosed();
            if (watchId is { } wanted && _watches.ContainsKey(wanted))
            {
                return null;
            }

            var id = watchId ?? LowestFree();
            var watch = new Watch(this, id, options, next);
            _watches.Add(id, watch);
            Queue(new WatchNotice.Created(id, revision));
            return watch;
        }
    }

    /// <summary>Removes a watch and queues its last notice. Null if there is none.</summary>
    internal Watch? Remove(long watchId, long revision, long compacted)
    {
        lock (_gate)
        {
            if (!_watches.Remove(watchId, out var watch))
            {
                return null;
            }

            _lowestFree = Math.Min(_lowestFree, watchId);
            watch.Phase = WatchPhase.Ended;
            _watches.Shrink();
            DropEndedIfMany();
            Queue(new WatchNotice.Canceled(watchId, revision, compacted) { State = watch.Options.State });
            return watch;
        }
    }

    /// <summary>
    /// Queues the events of one revision for the watches of a group. If the queue has no room for a watch's events, the
    /// watch is behind from now on.
    /// </summary>
    /// <param name="events">Null if the hub had no room for the changes. Then all watches are behind.</param>
    /// <param name="bytes">The size of the changes.</param>
    /// <param name="behind">Gets the watches that fell behind. They must leave their group.</param>
    /// <param name="readers">Gets the signal of the reader if it waits. The caller must complete it.</param>
    /// <returns>The number of watches that got the events.</returns>
    internal int Offer(
        WatchShare share,
        long revision,
        WatchNotice.Events? events,
        long bytes,
        KeySpaceView view,
        List<Watch> behind,
        List<WakeSignal> readers
    )
    {
        var watches = share.Watches;
        lock (_gate)
        {
            var taken = events is null || _waiting.Bytes >= WaitingBytesMax ? 0 : Math.Clamp(Room, 0, watches.Count);
            if (taken > 0)
            {
                _waiting.Enqueue(share.Deliver(share.WithViews ? events! with { View = view } : events!, taken), bytes);
            }

            for (var i = taken; i < watches.Count; i++)
            {
                // The watch got all earlier events, so its history starts here.
                watches[i].Next = revision;
                FallBehind(watches[i]);
                behind.Add(watches[i]);
            }

            if (_arrival.TryTake())
            {
                readers.Add(_arrival);
            }

            return taken;
        }
    }

    /// <summary>
    /// True if a client has asked for progress while a watch was behind. The next call returns false.
    /// </summary>
    internal bool TakeOwedProgress()
    {
        lock (_gate)
        {
            var owed = _owesProgress;
            _owesProgress = false;
            return owed;
        }
    }

    internal void SetSynced(Watch watch)
    {
        lock (_gate)
        {
            watch.Phase = WatchPhase.Synced;
        }
    }

    internal void SetBehind(Watch watch)
    {
        lock (_gate)
        {
            FallBehind(watch);
            WakeReader();
        }
    }

    /// <summary>Queues a progress notice if the watch has got all events. Null means all watches.</summary>
    internal void Progress(Watch? watch, long revision)
    {
        lock (_gate)
        {
            var isCaughtUp = watch is null ? _watches.Values.All(w => HasSeen(w, revision)) : HasSeen(watch, revision);
            if (isCaughtUp && (watch is null || !IsFull))
            {
                // A notice for the whole stream is queued even if the queue is full, because the client waited for room
                // before it asked.
                Queue(new WatchNotice.Progress(watch?.Id ?? WatchNotice.WholeStream, revision));
            }
            else if (watch is null && _watches.Values.Any(static one => one.Phase == WatchPhase.Behind))
            {
                _owesProgress = true;
            }
        }
    }

    /// <summary>
    /// The last revision beyond <paramref name="revision"/> that a watch has got, or 0 if there is none. A watch that
    /// starts after <paramref name="present"/> has got nothing.
    /// </summary>
    internal long FurthestBeyond(long revision, long present)
    {
        lock (_gate)
        {
            var further = 0L;
            foreach (var watch in _watches.Values)
            {
                var isAhead =
                    watch.Phase == WatchPhase.Synced && watch.Next > revision + 1 && watch.Next <= present + 1;
                further = isAhead ? Math.Max(further, watch.Next - 1) : further;
            }

            return further;
        }
    }

    /// <summary>
    /// Closes the stream. The reader can still read the waiting notices. Then it gets the exception from
    /// <paramref name="reason"/>.
    /// </summary>
    /// <returns>The watches that the stream still had.</returns>
    internal IReadOnlyList<Watch> Close(Func<Exception> reason)
    {
        lock (_gate)
        {
            _closed ??= reason;
            List<Watch> left = [.. _watches.Values];
            foreach (var watch in left)
            {
                watch.Phase = WatchPhase.Ended;
            }

            _watches.Clear();
            _behind.Clear();
            _unfinished = null;
            WakeReader();
            WakeWriter();
            return left;
        }
    }

    // ---- below: the stream's lock is held, or the reader is the caller ----

    /// <summary>How many more notices the queue takes. Answers to requests can make it negative.</summary>
    private int Room => _hub.WaitingMax + 2 * _watches.Count - _waiting.Count;

    private bool IsFull => Room <= 0;

    private bool HasBehind => _behind.Count > 0 || _unfinished is not null;

    private bool HasRoomForRequest => !IsFull && _waiting.BareAnswers < BareAnswersMax;

    private static bool HasSeen(Watch watch, long revision) =>
        watch.Phase == WatchPhase.Synced && watch.Next <= revision + 1;

    private void Queue(WatchNotice notice)
    {
        if (_closed is null)
        {
            _waiting.Enqueue(new(notice));
            WakeReader();
        }
    }

    private void WakeReader()
    {
        if (_arrival.TryTake())
        {
            _arrival.Complete();
        }
    }

    private void WakeWriter()
    {
        if ((HasRoomForRequest || _closed is not null) && _room.TryTake())
        {
            _room.Complete();
        }
    }

    /// <summary>The reader has taken notices.</summary>
    private void MakeRoom()
    {
        _waiting.Shrink(_watches.Count + UsualNotices);
        _behind.Shrink(_watches.Count);
        WakeWriter();
    }

    /// <summary>Ended watches would keep their keys until their turn. Searching for each would be slow.</summary>
    private void DropEndedIfMany()
    {
        for (var rest = _behind.Count > 2 * _watches.Count ? _behind.Count : 0; rest > 0; rest--)
        {
            if (_behind.Dequeue() is { Phase: WatchPhase.Behind } watch)
            {
                _behind.Enqueue(watch);
            }
        }
    }

    private void FallBehind(Watch watch)
    {
        watch.Phase = WatchPhase.Behind;
        watch.BehindAfter = _waiting.Taken + _waiting.Count;
        _behind.Enqueue(watch);
    }

    private bool TryRead(long workMax, out WatchDelivery notice)
    {
        while (_work < workMax && _farBehind is null)
        {
            Watch? behind;
            lock (_gate)
            {
                behind = NextBehindInTurn();
                if (behind is null)
                {
                    return TryTake(out notice);
                }
            }

            if (CatchUp(behind) is { } history)
            {
                notice = new(history);
                return true;
            }
        }

        notice = default;
        return false;
    }

    private bool TryTake(out WatchDelivery notice)
    {
        if (_waiting.Count == 0)
        {
            ThrowIfClosed();
            notice = default;
            return false;
        }

        notice = _waiting.Dequeue(watchesMax: 1);
        _burst++;
        MakeRoom();
        return true;
    }

    /// <summary>
    /// Takes all waiting notices. If there is also history to read, it takes only the rest of a burst. False if there
    /// was nothing to take.
    /// </summary>
    private bool TryTake(List<WatchDelivery> notices, ref int max)
    {
        var count = Math.Min(_waiting.Count, max);
        if (HasBehind)
        {
            count = Math.Min(count, LiveBurst - _burst);
        }

        for (var rest = count; rest > 0; rest -= notices[^1].Count)
        {
            notices.Add(_waiting.Dequeue(rest));
        }

        max -= count;
        _burst += count;
        MakeRoom();
        return count > 0;
    }

    /// <summary>
    /// Returns a watch whose history should be read now, because the queue is empty or a burst has ended.
    /// </summary>
    private Watch? NextBehindInTurn()
    {
        if (_burst < LiveBurst && _waiting.Count > 0)
        {
            return null;
        }

        _burst = 0;
        return NextBehind();
    }

    /// <summary>
    /// Returns a watch that is behind and whose queued events were all taken. It is removed from the list.
    /// </summary>
    private Watch? NextBehind()
    {
        (var unfinished, _unfinished) = (_unfinished, null);
        if (unfinished?.Phase == WatchPhase.Behind)
        {
            return unfinished;
        }

        _piecesInRow = 0;
        for (var rest = _behind.Count; rest > 0; rest--)
        {
            var watch = _behind.Dequeue();
            if (watch.Phase != WatchPhase.Behind)
            {
                continue;
            }

            if (watch.BehindAfter <= _waiting.Taken)
            {
                return watch;
            }

            _behind.Enqueue(watch);
        }

        return null;
    }

    /// <summary>Reads the next piece of history for a watch. Null if it had no events for the watch.</summary>
    private WatchNotice.Events? CatchUp(Watch watch, bool hasTurn = false)
    {
        var view = _hub.View;
        if (!hasTurn && TakeTurn is not null && view.CountChanges(watch.Next, view.Revision + 1) > WatchHistory.WorkMax)
        {
            _farBehind = watch;
            return null;
        }

        var changes = new List<KeyVersion>();
        var next = watch.Next;
        if (next <= view.Revision)
        {
            next = WatchHistory.Read(view, _hub.History, watch, changes, ref _work);
            if (next == 0 && watch.Next < view.CompactedRevision)
            {
                _hub.CancelCompacted(watch, view);
                return null;
            }

            // A later compaction may have freed spilled history. The next view tells the revision of that compaction.
            next = next == 0 ? watch.Next : next;
            var filter = WatchFilter.Of(watch.Options);
            changes.RemoveAll(change => !filter.Admits(change));

            // A slow reader keeps the list, and only its changes are counted. A filter may have left one of thousands.
            changes.TrimExcess();
        }

        lock (_gate)
        {
            if (watch.Phase != WatchPhase.Behind)
            {
                return null;
            }

            watch.Next = next;
            watch.HadEvents |= changes.Count > 0;
        }

        _hub.CountEvents(changes.Count);

        // The watch joins the groups before its history is returned. This keeps the order, because the hub's next
        // notices are read later.
        if (next <= view.Revision || !_hub.TryJoin(watch))
        {
            lock (_gate)
            {
                if (++_piecesInRow < PiecesInRowMax)
                {
                    _unfinished = watch;
                }
                else
                {
                    _behind.Enqueue(watch);
                }
            }
        }
        else if (TakeOwedProgress())
        {
            // This notice is queued now, so it is read after the history that is returned here.
            RequestProgress();
        }

        return changes.Count == 0
            ? null
            : new(watch.Id, view.Revision, changes, view.CompactedRevision)
            {
                State = watch.Options.State,
                View = watch.Options.WithViews ? view : null,
                IsFromHistory = true,
            };
    }

    private long LowestFree()
    {
        while (_watches.ContainsKey(_lowestFree))
        {
            _lowestFree++;
        }

        return _lowestFree;
    }

    private void ThrowIfClosed()
    {
        if (_closed is not null)
        {
            throw _closed();
        }
    }
}
