using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>The user of a watch, and the form of its events.</summary>
internal sealed class WatchGrant(Caller? caller, KeyRange range, bool previousPairs, bool fragments)
{
    /// <summary>
    /// It stands for the last permissions with which the watch was allowed. They must not stay in memory for a slow
    /// client. The writer and the checker both use this.
    /// </summary>
    private long _authChanges = -1;

    private volatile string? _refusal;

    public Caller? Caller => caller;

    /// <summary>Why no more events may be written, or null.</summary>
    public string? Refusal
    {
        get => _refusal;
        set => _refusal = value;
    }

    public bool PreviousPairs => previousPairs;

    public bool Fragments => fragments;

    /// <summary>True if this watch is known to be allowed in a state, and gets the same bytes as another one.</summary>
    public bool GetsSameAs(WatchGrant other, AuthState auth) =>
        Volatile.Read(ref _authChanges) == auth.Changes
        && _refusal is null
        && ReferenceEquals(caller, other.Caller)
        && previousPairs == other.PreviousPairs
        && fragments == other.Fragments;

    /// <summary>
    /// Whether the watch is allowed in a state. This is almost always the state of the previous call.
    /// </summary>
    public StoreError Check(KeySpaceView view)
    {
        if (view.Auth.Changes == Volatile.Read(ref _authChanges))
        {
            return StoreError.None;
        }

        var error = view.CheckAccess(caller, new RangeOperation(range));
        if (error == StoreError.None)
        {
            Volatile.Write(ref _authChanges, view.Auth.Changes);
        }

        return error;
    }
}

/// <summary>
/// The watches of one session. A watch stays here and counts for its call until the writer drops its cancellation,
/// because the notices keep its keys. Thread-safe.
/// </summary>
/// <param name="share">Counts the memory of the watches. Null if calls are not counted.</param>
internal sealed class WatchGrants(WatchStream stream, RequestMemory? share)
{
    private readonly Lock _lock = new();

    /// <summary>The newest watch with each number. A client may use the number of a cancelled watch again.</summary>
    private readonly Dictionary<long, WatchGrant> _newest = new(Tables.ChosenNumbers);
    private int _count;
    private long _nextWatchId;

    /// <summary>The longest keys that name a range. Each watch counts as if it had them.</summary>
    private int _rangeBytes;

    /// <summary>Creates a watch, or refuses it and returns null.</summary>
    /// <param name="watchId">The number that the client has chosen, or 0.</param>
    public long? Create(WatchOptions options, WatchGrant grant, long watchId)
    {
        lock (_lock)
        {
            var range = options.Range;
            var rangeBytes = Math.Max(_count == 0 ? 0 : _rangeBytes, range.Start.Length + range.End.Length);
            if (share?.TryHoldWatches(_count + 1, rangeBytes) == false)
            {
                stream.Refuse(EtcdErrors.AsReason(EtcdErrors.TooManyRequests()));
                return null;
            }

            if (Create(options with { State = grant }, watchId) is not { } created)
            {
                stream.Refuse(EtcdErrors.DuplicateWatchIdText);
                return null;
            }

            (_newest[created], _count, _rangeBytes) = (grant, _count + 1, rangeBytes);
            return created;
        }
    }

    /// <summary>Whether events may be written in a state. If not, this ends the watch.</summary>
    public bool IsAllowed(long watchId, WatchGrant grant, KeySpaceView view)
    {
        if (grant.Refusal is not null)
        {
            return false;
        }

        var error = grant.Check(view);
        if (error == StoreError.None)
        {
            return true;
        }

        lock (_lock)
        {
            grant.Refusal ??= EtcdErrors.AsReason(EtcdErrors.From(error));
            if (_newest.GetValueOrDefault(watchId) == grant)
            {
                stream.Cancel(watchId);
            }
        }

        return false;
    }

    /// <summary>Ends the watches that are not allowed in the present state.</summary>
    public void CheckAll(IStore store)
    {
        lock (_lock)
        {
            foreach (var (watchId, grant) in _newest)
            {
                IsAllowed(watchId, grant, store.View);
            }
        }
    }

    /// <summary>The cancellation of a watch is written, and no notice keeps the watch any more.</summary>
    public void Remove(long watchId, WatchGrant grant)
    {
        lock (_lock)
        {
            if (_newest.GetValueOrDefault(watchId) == grant)
            {
                _newest.Remove(watchId);
                _newest.Shrink();
            }

            _count--;
            share?.TryHoldWatches(_count, _rangeBytes);
        }
    }

    private long? Create(WatchOptions options, long watchId)
    {
        if (watchId != 0)
        {
            return stream.Create(options, watchId);
        }

        // The numbers only increase. A client may still receive events of a watch that it has ended, and must not
        // mistake them for events of a new one.
        while (stream.Create(options, _nextWatchId++) is null) { }

        return _nextWatchId - 1;
    }
}
