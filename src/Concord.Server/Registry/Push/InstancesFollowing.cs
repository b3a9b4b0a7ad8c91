using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Concord.Mvcc.Auth;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Views;
using Concord.Store;

namespace Concord.Server.Registry.Push;

/// <summary>
/// One follower of a view: its revision, and its next message. It waits independently and delays no other follower. One
/// call at a time uses it. The continuation of that call runs inside the hub's wake-up and must not block.
/// </summary>
internal sealed class InstancesFollowing : IDisposable
{
    private readonly RegistryHub _hub;
    private readonly RegistryStore _store;
    private readonly InstancesEntry _entry;
    private readonly FollowerSignal _signal;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenRegistration _cancelling;
    private AuthState? _judged;
    private volatile bool _isPatienceOver;
    private bool _hasAnswered;

    private InstancesFollowing(
        RegistryHub hub,
        RegistryStore store,
        InstanceQuery query,
        long revision,
        ulong fingerprint,
        CancellationToken cancellation
    )
    {
        _hub = hub;
        _store = store;
        _signal = new();
        _entry = hub.Join(query, _signal, store.Call, fingerprint != 0 ? revision : 0);
        _cancellation = cancellation;
        _cancelling = cancellation.UnsafeRegister(static following => ((InstancesFollowing)following!).Wake(), this);
        Revision =
            revision > 0 && fingerprint != 0 && !Published.IsOurs(revision, fingerprint, hub.History) ? 0 : revision;
    }

    /// <summary>The revision that the follower has; 0 for none.</summary>
    public long Revision { get; private set; }

    public PublishedInstances Published => _entry.Published;

    /// <summary>
    /// The view, and the revision from which to wait for the next change. The revision must not be later than the
    /// view's content, or a change between the two would be missed.
    /// </summary>
    /// <param name="since">The revision that the caller had. It stays valid as long as nothing changes.</param>
    public (ResolvedInstances View, long Revision) Present(long since)
    {
        // The order matters: the hub updates the views first, and then its revision.
        var seen = _hub.Revision;
        var view = _entry.Published.View;
        return (view, Math.Max(view.Revision, Math.Min(since, seen)));
    }

    /// <param name="store">The store with the permissions of the caller.</param>
    /// <param name="knownRevision"> The revision up to which the caller has followed the view. If it does not exist
    /// here even after a linearizable read, it belongs to an earlier store at this address. Then the caller gets the
    /// whole view.
    /// </param>
    /// <param name="fingerprint"> The fingerprint of the view that the caller has; 0: unknown. A store that has
    /// replaced another one uses the same revision numbers again. A difference from its own history would leave the
    /// caller with instances that never existed here.
    /// </param>
    /// <exception cref="StoreException">
    /// The caller has a different and newer view, and without a leader the newest state is unknown. The caller should
    /// keep its view and ask another member, rather than call instances that are gone.
    /// </exception>
    public static async Task<InstancesFollowing> StartAsync(
        RegistryHub hub,
        RegistryStore store,
        InstanceQuery query,
        long knownRevision,
        CancellationToken cancellation,
        ulong fingerprint = 0
    )
    {
        var (state, isNewest) = await store.ReadIfKnownAsync(cancellation);
        state.Rights.RequireSee(query);
        if (
            !isNewest
            && knownRevision > state.Revision
            && (fingerprint == 0 || ResolvedInstances.Of(state, query).Fingerprint != fingerprint)
        )
        {
            throw StoreFailures.BehindClient();
        }

        return new(
            hub,
            store,
            query,
            knownRevision > 0 && knownRevision <= state.Revision ? knownRevision : 0,
            fingerprint,
            cancellation
        );
    }

    public void Dispose()
    {
        _cancelling.Dispose();
        _hub.Leave(_entry, _signal);
    }

    /// <summary>
    /// The next message with its prefix. It is a heartbeat if nothing has happened for a long time, or if the first
    /// message would be empty.
    /// </summary>
    /// <exception cref="RegistryException">The follower no longer has permission to see the view, or the view is too
    /// large.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ReadOnlyMemory<byte>> NextAsync()
    {
        _signal.Due = _hub.HeartbeatDue();
        while (true)
        {
            Judge();
            var revision = _hub.Revision;
            var published = _entry.Published;
            var isFirst = !_hasAnswered;
            _hasAnswered = true;
            if (published.From(Revision, _hub.History) is { } message)
            {
                Revision = published.Revision;
                return message;
            }

            // A client that reconnects must learn at once that the server is there.
            if (isFirst || _hub.IsDue(_signal))
            {
                Revision = Math.Max(Revision, revision);
                return WatchFrames.Heartbeat(Revision);
            }

            ThrowIfEnded();
            await _signal.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Waits until the view differs from the one at <see cref="Revision"/>, or the time is over.</summary>
    public async Task WaitAsync(TimeSpan patience)
    {
        _isPatienceOver = false;
        await using var timer = _hub.Time.CreateTimer(
            static following => ((InstancesFollowing)following!).LosePatience(),
            this,
            patience,
            Timeout.InfiniteTimeSpan
        );
        while (true)
        {
            Judge();
            if (_entry.Published.From(Revision, _hub.History) is not null || _isPatienceOver)
            {
                return;
            }

            ThrowIfEnded();
            await _signal.WaitAsync().ConfigureAwait(false);

            // Each caller gets its own answer. It is made on another thread, because this one has other followers to
            // wake.
            await Task.Yield();
        }
    }

    private void LosePatience()
    {
        _isPatienceOver = true;
        Wake();
    }

    private void Wake() => _hub.Wake(_signal);

    private void ThrowIfEnded()
    {
        _cancellation.ThrowIfCancellationRequested();
        _hub.Stopping.ThrowIfCancellationRequested();
    }

    private void Judge()
    {
        _entry.ThrowIfFailed();
        var view = _store.View();
        if (!ReferenceEquals(_judged, view.Auth))
        {
            _store.Rights(view).RequireSee(_entry.Query);
            _judged = view.Auth;
        }
    }
}

/// <summary>
/// Wakes one follower repeatedly without allocating. If the follower is busy, the wake-up is kept, and its next wait
/// ends at once. So a follower that checks and then waits misses nothing.
/// </summary>
/// <remarks>
/// There is one waiter and any number of wakers. The waiter continues inside <see cref="Complete"/>, on the caller's
/// thread. Every access to the state is an interlocked write, so the waiter's next check sees everything that a waker
/// wrote before.
/// </remarks>
internal sealed class FollowerSignal : IValueTaskSource
{
    private const int Busy = 0;
    private const int BusyAndWoken = 1;
    private const int Waiting = 2;

    private ManualResetValueTaskSourceCore<bool> _core;
    private long _due = long.MaxValue;
    private int _state;

    /// <summary>
    /// The time when the follower is woken even if nothing happens, as a timestamp of the hub's clock.
    /// </summary>
    public long Due
    {
        get => Volatile.Read(ref _due);
        set => Volatile.Write(ref _due, value);
    }

    /// <summary>Await the result before calling this again.</summary>
    public ValueTask WaitAsync()
    {
        _core.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Busy) == Busy)
        {
            return new(this, _core.Version);
        }

        Interlocked.Exchange(ref _state, Busy);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// True if somebody was waiting. The caller must then call <see cref="Complete"/>, because nobody else will.
    /// </summary>
    /// <remarks>
    /// A follower that begins to wait between the two steps is woken as well, and checks once more than necessary.
    /// </remarks>
    public bool TryTake() =>
        Interlocked.CompareExchange(ref _state, Busy, Waiting) == Waiting
        || Interlocked.Exchange(ref _state, BusyAndWoken) == Waiting;

    public void Complete() => _core.SetResult(true);

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);
}
