using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Tasks.Sources;
using Concord.Protocol.V1;
using Concord.Registry.Model;
using Concord.Registry.Views;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Registry.Push;

/// <summary>
/// One follower of a view: its revision, and its next message. It waits independently and delays no other follower. One
/// call at a time uses it. The continuation of that call runs inside the hub's wake-up and must not block.
/// </summary>
public sealed class InstancesSubscription : IDisposable
{
    private readonly RegistryHub _hub;
    private readonly RegistryStore _store;
    private readonly InstancesEntry _entry;
    private readonly FollowerSignal _signal;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenRegistration _cancelling;

    /// <summary>It stands for the checked users and roles, which must not stay in memory for a slow client.</summary>
    private long? _authChanges;
    private volatile bool _hasWaitExpired;
    private bool _hasAnswered;

    private InstancesSubscription(
        RegistryHub hub,
        RegistryStore store,
        InstanceQuery query,
        long revision,
        ulong fingerprint,
        IDerivedView? derived,
        CancellationToken cancellation
    )
    {
        _hub = hub;
        _store = store;
        _signal = new();
        _entry = hub.Join(query, _signal, store.Context, fingerprint != 0 ? revision : 0);
        _cancellation = cancellation;
        _cancelling = cancellation.UnsafeRegister(static following => ((InstancesSubscription)following!).Wake(), this);
        var isForeign =
            revision > 0 && fingerprint != 0 && !Published.IsOurs(revision, fingerprint, hub.History, derived);
        Revision = isForeign ? 0 : revision;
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
    public static async Task<InstancesSubscription> StartAsync(
        RegistryHub hub,
        RegistryStore store,
        InstanceQuery query,
        long knownRevision,
        CancellationToken cancellation,
        ulong fingerprint = 0,
        IDerivedView? derived = null
    )
    {
        var (state, isNewest) = await store.ReadIfKnownAsync(cancellation);
        state.Rights.RequireSee(query);
        var isAhead = knownRevision > state.Revision;
        var known = knownRevision > 0 && !isAhead ? knownRevision : 0;
        return (isNewest || !isAhead) && hub.IsReadyFor(query, known)
                ? new(hub, store, query, known, fingerprint, derived, cancellation)
            : known > 0 ? await store.Lists.RunQueuedAsync(store, state, query, Begin, cancellation)
            : await store.Lists.RunAsync(store, state, query, Begin, cancellation);

        InstancesSubscription Begin(RegistryState present)
        {
            if (
                !isNewest
                && isAhead
                && (fingerprint == 0 || !ResolvedInstances.Of(present, query).Has(fingerprint, derived))
            )
            {
                throw StoreFailures.BehindClient();
            }

            var following = new InstancesSubscription(hub, store, query, known, fingerprint, derived, cancellation);
            try
            {
                // The first message may need the history. It is made in this place, and the view keeps it.
                if (following.Revision > 0)
                {
                    following.Published.From(following.Revision, hub.History);
                }

                return following;
            }
            catch
            {
                following.Dispose();
                throw;
            }
        }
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
            Evaluate();
            var revision = _hub.Revision;
            var (next, reached) = await ChangeAsync().ConfigureAwait(false);
            var isFirst = !_hasAnswered;
            _hasAnswered = true;
            if (next is { } message)
            {
                Revision = reached;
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
    public async Task WaitAsync(TimeSpan timeLimit)
    {
        _hasWaitExpired = false;
        await using var timer = _hub.Time.CreateTimer(
            static following => ((InstancesSubscription)following!).OnWaitExpired(),
            this,
            timeLimit,
            Timeout.InfiniteTimeSpan
        );
        while (true)
        {
            Evaluate();
            if ((await ChangeAsync().ConfigureAwait(false)).Message is not null || _hasWaitExpired)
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

    /// <summary>The same, but the wait also ends when the other data of a derived view changes it.</summary>
    public async Task WaitAsync(TimeSpan timeLimit, IDerivedView derived)
    {
        var view = Published.View;
        var own = WaitAsync(timeLimit);
        using var ending = new CancellationTokenSource();
        var other = own.IsCompleted ? Task.CompletedTask : derived.WaitForChangeAsync(view, ending.Token);
        await Task.WhenAny(own, other).ConfigureAwait(false);
        OnWaitExpired();
        await ending.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(own, other).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await own.ConfigureAwait(false);
        if (!other.IsCanceled)
        {
            await other.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The message that brings the follower to the newest version, and the revision of that version. A follower that
    /// has missed more than the recent versions needs the history, so it waits for a place.
    /// </summary>
    private ValueTask<(ReadOnlyMemory<byte>? Message, long Revision)> ChangeAsync()
    {
        var published = _entry.Published;
        return Revision == 0 || published.Remembers(Revision)
            ? new((published.From(Revision, _hub.History), published.Revision))
            : _store.Lists.RunQueuedAsync(_store, _store.State(), _entry.Query, ChangeFromHistory, _cancellation);
    }

    private (ReadOnlyMemory<byte>? Message, long Revision) ChangeFromHistory(RegistryState present)
    {
        // The permissions may have changed during the wait.
        Evaluate();
        var published = _entry.Published;
        return (published.From(Revision, _hub.History), published.Revision);
    }

    private void OnWaitExpired()
    {
        _hasWaitExpired = true;
        Wake();
    }

    private void Wake() => _hub.Wake(_signal);

    private void ThrowIfEnded()
    {
        _cancellation.ThrowIfCancellationRequested();
        _hub.Stopping.ThrowIfCancellationRequested();
    }

    private void Evaluate()
    {
        _entry.ThrowIfFailed();
        var view = _store.View();
        if (view.Auth.Changes != _authChanges)
        {
            _store.Rights(view).RequireSee(_entry.Query);
            _authChanges = view.Auth.Changes;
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
public sealed class FollowerSignal : IValueTaskSource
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

/// <summary>
/// One version of a view with its messages: the whole view, and the differences from recent versions. Each is encoded
/// once for all followers. Readers see it as immutable.
/// </summary>
public sealed class PublishedInstances
{
    /// <summary>
    /// The number of recent versions that are kept for differences: half a second of steady change. Older ones are read
    /// from the store's history.
    /// </summary>
    private const int RecentMax = 16;

    /// <summary>How many short messages are kept for distinct revisions, while this version is the newest.</summary>
    private const int DeltasMax = 64;

    /// <summary>A message of this size is part of the fixed cost of a request, so it need not be shared.</summary>
    private const int ShortDeltaBytes = 16 << 10;

    /// <summary>An instance in a recent version. Its record is usually shared with other versions.</summary>
    private const long RecentInstanceBytes = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, ReadOnlyMemory<byte>?> _deltas = [];

    /// <summary>By the revision of a recent version. Its followers may have any number of revisions.</summary>
    private readonly Dictionary<long, Difference> _sinceRecent = [];
    private readonly IReadOnlyList<ResolvedInstances> _recent;
    private readonly Lazy<ReadOnlyMemory<byte>> _full;

    /// <summary>
    /// The bytes that further differences may take. Each can be as long as the whole view, and followers choose them.
    /// Without room, a follower gets the whole view. A long message for each follower would take all threads.
    /// </summary>
    private long _deltaRoom;

    private PublishedInstances(ResolvedInstances view, IReadOnlyList<ResolvedInstances> recent)
    {
        View = view;
        _recent = recent;
        _deltaRoom = InstancesEntry.BytesOf(view);
        _full = new(() => WatchFrames.Full(view));
    }

    public ResolvedInstances View { get; }

    /// <summary>Followers with this revision or a later one have this version.</summary>
    public long Revision => View.Revision;

    public static PublishedInstances First(ResolvedInstances view) => new(view, []);

    /// <summary>The next version; this one if the view looks the same.</summary>
    /// <param name="memory">Limits the recent versions. Null where memory is not counted.</param>
    public PublishedInstances Follow(ResolvedInstances view, ViewMemory? memory)
    {
        if (InstancesDelta.Of(View, view).IsEmpty)
        {
            return this;
        }

        IReadOnlyList<ResolvedInstances> recent = [.. _recent.TakeLast(RecentMax - 1), View];
        return new(view, memory?.KeepSpare(recent, RecentBytesOf) ?? recent);
    }

    /// <summary>
    /// The message that brings a follower from a revision (0: none) to this version; null if its view looks the same.
    /// </summary>
    /// <param name="history">Reads the state of the store at a revision, for a follower that was disconnected.</param>
    public ReadOnlyMemory<byte>? From(long revision, Func<long, RegistryState?> history)
    {
        if (revision == 0)
        {
            return _full.Value;
        }

        if (revision >= Revision)
        {
            return null;
        }

        lock (_lock)
        {
            if (_deltas.TryGetValue(revision, out var message))
            {
                return message;
            }

            var since = DifferenceSince(revision, history);
            var bytes = 0;
            if (since is null || since.Bytes > Math.Max(_deltaRoom, ShortDeltaBytes))
            {
                message = _full.Value;
            }
            else if (!since.Delta.IsEmpty)
            {
                message = WatchFrames.Delta(since.Delta with { FromRevision = revision });
                bytes = message.Value.Length;
            }

            // A message can be a few bytes longer than its estimate, so a long one may have no room after all.
            if (bytes <= _deltaRoom && (bytes > ShortDeltaBytes || _deltas.Count < DeltasMax))
            {
                _deltaRoom -= bytes;
                _deltas.Add(revision, message);
            }

            return message;
        }
    }

    /// <summary>
    /// Whether a follower with this revision has the view that this server had then. False also if the history is
    /// compacted, or if this server has never shown that view: an instance may have come and gone in one step here.
    /// This version must be as new as the revision.
    /// </summary>
    /// <param name="fingerprint">The follower's value of <see cref="ResolvedInstances.Fingerprint"/>.</param>
    public bool IsOurs(
        long revision,
        ulong fingerprint,
        Func<long, RegistryState?> history,
        IDerivedView? derived = null
    ) => (revision >= Revision ? View : KnownAt(revision, history))?.Has(fingerprint, derived) == true;

    /// <summary>True if the view at this revision is known without the history of the store.</summary>
    public bool Remembers(long revision) => revision >= (_recent.Count > 0 ? _recent[0] : View).Revision;

    /// <summary>
    /// A long record counts in each version, because each of them may have another one. Each version has its own copy
    /// of the reason for a maintenance.
    /// </summary>
    private static long RecentBytesOf(ResolvedInstances version) =>
        RecentInstanceBytes
        + Math.Max(
            InstancesEntry.TagBytesOf(version),
            version.Instances.Sum(static one =>
                Math.Max(RecentInstanceBytes, 2 * (one.StoredBytes - RecentInstanceBytes))
                + (sizeof(char) * (one.Maintenance?.Length ?? 0))
            )
        );

    /// <summary>Called under the lock. Null if the history is compacted.</summary>
    private Difference? DifferenceSince(long revision, Func<long, RegistryState?> history)
    {
        if (KnownAt(revision, history) is not { } known)
        {
            return null;
        }

        if (!_sinceRecent.TryGetValue(known.Revision, out var difference))
        {
            difference = new(InstancesDelta.Of(known, View));
            if (Remembers(revision))
            {
                _sinceRecent.Add(known.Revision, difference);
            }
        }

        return difference;
    }

    /// <summary>The view of a follower with this revision; null if the history is compacted.</summary>
    private ResolvedInstances? KnownAt(long revision, Func<long, RegistryState?> history)
    {
        return _recent.LastOrDefault(version => version.Revision <= revision) ?? ResolvedAt(revision, history);
    }

    private ResolvedInstances? ResolvedAt(long revision, Func<long, RegistryState?> history)
    {
        try
        {
            return history(revision) is { } state ? ResolvedInstances.Of(state, View.Query) : null;
        }
        catch (Exception unknown) when (unknown is HistoryCompactedException or RegistryException)
        {
            // The revision is compacted or too different, or the view was too large then.
            return null;
        }
    }

    private sealed record Difference(InstancesDelta Delta)
    {
        /// <summary>The numbers and prefixes of an entry in a message.</summary>
        private const long EntryBytes = 32;

        /// <summary>The estimated length of the message. It is needed before the message is encoded.</summary>
        public long Bytes { get; } =
            Delta.Set.Sum(static one =>
                EntryBytes + one.StoredBytes + Encoding.UTF8.GetByteCount(one.Maintenance ?? "")
            )
            + Delta.Removed.Sum(static one => EntryBytes + one.Service.Length + one.Id.Length)
            + Delta.Services.Sum(static one =>
                EntryBytes + one.Name.Length + one.Tags.Sum(static tag => 2 + tag.Length)
            );
    }
}

/// <summary>
/// A view with followers. The hub's lock protects it. Only the newest version may be read without the lock.
/// </summary>
/// <param name="memory">Counts the memory of the view. Null where memory is not counted.</param>
public sealed class InstancesEntry(InstanceQuery query, PublishedInstances first, ViewMemory? memory)
{
    /// <summary>The estimated size of a usual instance: its texts, and its encoding for the followers.</summary>
    private const long InstanceBytes = 1024;

    /// <summary>The object of a tag and its place in a list, without its characters.</summary>
    private const long TagBytes = 32;

    private volatile PublishedInstances? _published = first;
    private volatile Exception? _failure;

    public InstanceQuery Query => query;

    public ViewMemory? Memory => memory;

    /// <inheritdoc cref="ThrowIfFailed"/>
    public PublishedInstances Published => _published ?? throw ErrorFor(_failure!);

    /// <summary>The revision of the newest state that the view was resolved from, even if it looked the same.</summary>
    public long Checked { get; private set; } = first.Revision;

    /// <summary>
    /// The hub has passed a change while the view was first resolved. The view must reach this revision before anybody
    /// uses it. 0 if there was no such change.
    /// </summary>
    public long Missed { get; init; }

    /// <summary>All followers, both waiting and busy ones.</summary>
    public HashSet<FollowerSignal> Followers { get; } = [];

    /// <summary>
    /// The view could not be resolved. Its followers must not continue as if nothing had changed: they get an error and
    /// begin again.
    /// </summary>
    public void Fail(Exception failure)
    {
        _failure = failure;

        // A follower may wait for its client for any time, and the view is no longer counted.
        _published = null;
    }

    /// <exception cref="RegistryException">The view is too large; a new follower would get the same error.</exception>
    /// <exception cref="StoreException">Another error, which may not occur again.</exception>
    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw ErrorFor(failure);
        }
    }

    /// <summary>The estimated memory of a view. The size of the instances usually covers the tags too.</summary>
    public static long BytesOf(ResolvedInstances view) =>
        InstanceBytes
        + Math.Max(
            TagBytesOf(view),
            view.Instances.Sum(static one =>
                Math.Max(InstanceBytes, 2L * (one.StoredBytes + (one.Maintenance?.Length ?? 0)))
            )
        );

    /// <summary>A service has the tags of all its instances, even if the view selects none of them.</summary>
    public static long TagBytesOf(ResolvedInstances view) =>
        view.Services.Sum(static one => one.Tags.Sum(static tag => TagBytes + (sizeof(char) * tag.Length)));

    /// <summary>Called when the last follower is gone.</summary>
    public void End() => memory?.End();

    /// <summary>True if the view has changed, so that its followers must be woken.</summary>
    /// <exception cref="StoreException">The view has grown, and there is no memory for that.</exception>
    public bool Refresh(ResolvedInstances view)
    {
        var before = Published;
        if (memory?.TryFollow(BytesOf(view)) == false)
        {
            throw ViewMemory.NoRoom();
        }

        var after = before.Follow(view, memory);
        _published = after;
        Checked = view.Revision;
        return !ReferenceEquals(before, after);
    }

    private static Exception ErrorFor(Exception failure) =>
        failure is RegistryException refusal ? new RegistryException(refusal.Error) : StoreFailures.ViewFailed();
}

/// <summary>Encodes the answers of Watch with their gRPC prefix. Each is encoded once for all followers.</summary>
public static class WatchFrames
{
    public static ReadOnlyMemory<byte> Full(ResolvedInstances view) =>
        Framed(new() { Full = RegistryMessages.Instances(view) });

    public static ReadOnlyMemory<byte> Delta(InstancesDelta delta) =>
        Framed(new() { Delta = RegistryMessages.Delta(delta) });

    public static ReadOnlyMemory<byte> Heartbeat(long revision) =>
        Framed(new() { Heartbeat = new() { Revision = revision } });

    private static byte[] Framed(WatchServicesResponse message)
    {
        // gRPC puts one byte for the compression and four for the length before a message.
        const int PrefixBytes = 5;
        var size = message.CalculateSize();
        var frame = new byte[PrefixBytes + size];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), size);
        message.WriteTo(frame.AsSpan(PrefixBytes));
        return frame;
    }
}
