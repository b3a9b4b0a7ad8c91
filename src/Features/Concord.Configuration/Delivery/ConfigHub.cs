using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Sends changes to followers. Only watched views whose scopes contain the change are resolved, each once, however many
/// follow it. If the settings have changed, the subscribers are put into a queue. A few senders take them from there.
/// Each message is encoded once.
/// </summary>
/// <remarks>
/// A publish to ten thousand subscribers costs one resolution and one encoding. Each subscriber costs a
/// compare-and-swap, a place in the queue and a copy into the buffer of its connection. Streams have no waiting tasks
/// of their own. If a client is slow, its write continues without a sender.
/// </remarks>
public sealed class ConfigHub : IDisposable
{
    /// <summary>An election takes a second or two. After more ticks without a leader, nobody waits for one.</summary>
    private const int ElectionTicks = 3;

    /// <summary>A subscriber leaves a longer refresh to <see cref="Refresh"/>, and looks again this often.</summary>
    private static readonly TimeSpan QuickRefresh = TimeSpan.FromMilliseconds(100);

    /// <summary>A subscriber is refused if its views stay behind for this time.</summary>
    private static readonly TimeSpan BehindMax = TimeSpan.FromSeconds(15);

    private readonly ConfigStore _store;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ViewFamily> _families = [];
    private readonly HashSet<WatchConnection> _connections = [];
    private readonly Channel<WatchConnection> _queue = Channel.CreateUnbounded<WatchConnection>(
        new() { AllowSynchronousContinuations = false }
    );
    private readonly ITimer _timer;
    private bool _isStopping;
    private long _revision;
    private long _failedToCatchUp;
    private long _ticksWithoutLeader;

    public ConfigHub(ConfigStore store, TimeProvider time)
    {
        _store = store;
        _time = time;
        Gate = new(time);
        _timer = time.CreateTimer(
            static hub => ((ConfigHub)hub!).OnTick(),
            this,
            time.UntilTick(TickInterval),
            TickInterval
        );
    }

    /// <summary>A connection that was silent this long gets a heartbeat.</summary>
    public static TimeSpan HeartbeatInterval { get; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// One timer serves all connections. They began at different times, so their heartbeats are spread.
    /// </summary>
    private static TimeSpan TickInterval { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The views have all changes up to this revision of the store.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>The number of different views that are followed. The cost of a change depends on it.</summary>
    public int ViewCount
    {
        get
        {
            lock (_lock)
            {
                return _families.Values.Sum(static family => family.ViewCount);
            }
        }
    }

    public int SubscriptionCount
    {
        get
        {
            lock (_lock)
            {
                return _connections.Sum(static connection => connection.Subscriptions.Count);
            }
        }
    }

    /// <summary>
    /// Limits how many new views are resolved at once, because each can need tens of megabytes meanwhile. Addresses
    /// take turns. Redis clients use these places too.
    /// </summary>
    public FairPlaces Resolving { get; } = new(ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes));

    /// <summary>
    /// The places for subscriptions to views that are followed already. Their check reads a whole environment, so many
    /// at once would keep all threads busy. They do not wait for new views, which may take seconds.
    /// </summary>
    public FairPlaces Joining { get; } = new(ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes));

    /// <summary>Calls pass it before they add a connection or end a subscription.</summary>
    public RefreshGate Gate { get; }

    /// <summary>Counts what clients did with the pushed changes.</summary>
    public PushCounts Pushes { get; } = new();

    public int ConnectionCount
    {
        get
        {
            lock (_lock)
            {
                return _connections.Count;
            }
        }
    }

    public void Add(WatchConnection connection)
    {
        lock (_lock)
        {
            connection.Start(_time.GetTimestamp(), Pushes);
            _connections.Add(connection);
            if (_isStopping)
            {
                connection.Close();
            }
        }
    }

    /// <summary>Begins to follow a view. The first event is being sent when this completes.</summary>
    /// <param name="known">What the client holds. A member that is behind it catches up before it answers.</param>
    /// <param name="store">The store with the rights of the caller.</param>
    /// <exception cref="ConfigException">There is no such view, or the caller may not see it. A member that may be
    /// behind has asked for the newest state first. If it got none, the code is
    /// <see cref="ConfigErrorCode.NoLeader"/>. That ends only this subscription, because the client needs its other
    /// views while no member has a leader.</exception>
    /// <exception cref="StoreException">The client has something newer, and without a leader this member cannot get the
    /// newest state. The client keeps what it has and asks another member. An older release would undo what was
    /// published.</exception>
    public async Task<ViewSubscription> SubscribeAsync(
        WatchConnection connection,
        ConfigStore store,
        int number,
        ViewKey key,
        ResumePoint known,
        InstanceIdentity? instance,
        CancellationToken cancellation
    )
    {
        if (known.Revision <= store.View().Revision)
        {
            try
            {
                return await BeginAsync();
            }
            catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.TooLarge && MayCatchUp())
            {
                // Such a view takes long to resolve, and its clients keep asking. Only a release can make it smaller.
                var release = store.State().LastRelease();
                if (!await CatchUpAsync(store, cancellation) || store.State().LastRelease() == release)
                {
                    throw;
                }
            }
            catch (ConfigException e) when (MayCatchUp() || Known.IsMissing(e.Error))
            {
                // The view may have been published, or the right granted, through another member a moment ago.
            }
        }

        // If the client is still ahead after that, it has followed another store, which this one has replaced.
        var isNewest = MayCatchUp() && await CatchUpAsync(store, cancellation);
        if (
            !isNewest
            && known.Revision > store.View().Revision
            && !await InPlaceAsync(Resolving, store, () => HasVersion(store.State(), key, known.Version), cancellation)
        )
        {
            throw StoreFailures.BehindClient();
        }

        try
        {
            return await BeginAsync();
        }
        catch (ConfigException e) when (!isNewest && Known.IsMissing(e.Error))
        {
            throw Known.Uncertain(key, e.Error);
        }

        async Task<ViewSubscription> BeginAsync()
        {
            for (var began = _time.GetTimestamp(); _time.GetElapsedTime(began) < BehindMax; )
            {
                await Gate.PassAsync();
                var begun = IsAwaitingRefresh(key, store.State())
                    ? null
                    : (IsFollowed(key) ? await InPlaceAsync(Joining, store, BeginIfFollowed, cancellation) : null)
                        ?? await InPlaceAsync(Resolving, store, Begin, cancellation);
                if (begun is not null)
                {
                    return begun;
                }

                await Task.Delay(QuickRefresh, _time, cancellation);
            }

            throw ViewFamily.TookTooLong();
        }

        // The view may have been left or given up during the wait. To resolve it here would hold up all who join.
        ViewSubscription? BeginIfFollowed() => IsFollowed(key) ? Begin() : null;

        ViewSubscription? Begin() =>
            TrySubscribe(connection, store, number, key, known.Version, instance, mayWait: true);
    }

    /// <summary>Waits for one of the places. Long work gives way, as other calls do.</summary>
    private async Task<T> InPlaceAsync<T>(
        FairPlaces places,
        ConfigStore store,
        Func<T> resolve,
        CancellationToken cancellation
    )
    {
        var address = store.Call?.Address ?? "";
        await places.EnterToWorkAsync(address, cancellation);
        await Gate.PassAsync();
        return UsePlace(places, address, resolve);
    }

    /// <summary>Works in a place of <see cref="Resolving"/> that the caller has taken, and gives it back.</summary>
    /// <exception cref="StoreException">The work took too long while another address was waiting.</exception>
    public T UsePlace<T>(string address, Func<T> resolve) => UsePlace(Resolving, address, resolve);

    private T UsePlace<T>(FairPlaces places, string address, Func<T> resolve)
    {
        try
        {
            var began = _time.GetTimestamp();
            T result = default!;
            LongWork.Run(
                () => result = resolve(),
                () =>
                {
                    if (_time.GetElapsedTime(began) > ConfigCallLimiter.WorkMax && places.HasWaitingBesides(address))
                    {
                        throw ConfigCallLimiter.TookTooLong();
                    }
                }
            );
            return result;
        }
        finally
        {
            places.Leave();
        }
    }

    /// <summary>True if the views are behind and slow, and the store is about to report the release.</summary>
    private bool IsAwaitingRefresh(ViewKey key, ConfigState state)
    {
        lock (_lock)
        {
            return _families.GetValueOrDefault(key.With(Labels.Empty).Text) is { IsSlow: true } family
                && Revision < state.LastRelease().Revision
                && family.IsBehind(state);
        }
    }

    private bool IsFollowed(ViewKey key)
    {
        lock (_lock)
        {
            return _families.TryGetValue(key.With(Labels.Empty).Text, out var family) && family.Has(key.Labels);
        }
    }

    /// <summary>As <see cref="SubscribeAsync"/>, but with the present state of this member.</summary>
    /// <param name="knownVersion">What the client holds; empty for nothing.</param>
    public ViewSubscription Subscribe(
        WatchConnection connection,
        ConfigStore store,
        int number,
        ViewKey key,
        string knownVersion,
        InstanceIdentity? instance
    ) => TrySubscribe(connection, store, number, key, knownVersion, instance, mayWait: false)!;

    /// <summary>Null if the caller should wait for a refresh.</summary>
    private ViewSubscription? TrySubscribe(
        WatchConnection connection,
        ConfigStore store,
        int number,
        ViewKey key,
        string knownVersion,
        InstanceIdentity? instance,
        bool mayWait
    )
    {
        List<ViewSubscription> behind = [];
        try
        {
            var (state, isHeld) = (store.State(), knownVersion.Length > 0);
            Known.RequireView(state, key, "subscribe.view", isHeld);
            var ready = Resolve(state, key);
            lock (_lock)
            {
                if (!_connections.Contains(connection))
                {
                    // The connection ended while the store was being asked. Nobody would end this subscription.
                    throw new OperationCanceledException("The connection has ended.");
                }

                var now = store.State();
                if (mayWait && IsAwaitingRefresh(key, now))
                {
                    return null;
                }

                // Everybody waits for the lock, so this work is repeated only after a release that may change it.
                var scopes = ready?.Layers.Scopes ?? _families.GetValueOrDefault(key.With(Labels.Empty).Text)?.Scopes;
                if (scopes is null || now.HasReleaseAfter(state.LastRelease(), scopes))
                {
                    ready = null;
                    Known.RequireView(now, key, "subscribe.view", isHeld);
                }

                return Join(connection, store, now, number, key, knownVersion, instance, ready, behind);
            }
        }
        catch (Exception reason) when (reason is not (ConfigException or StoreException or OperationCanceledException))
        {
            // The other views of the connection must not end because of it.
            Failed?.Invoke(key, reason);
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Unreadable,
                    $"{key.Application}/{key.Environment} cannot be resolved.",
                    "subscribe.view",
                    "The server's log names the stored data that it cannot read."
                )
            );
        }
        finally
        {
            SignalAll(behind);
            Signal(connection);
        }
    }

    /// <summary>
    /// Resolves a view that nobody follows yet. This is done before the lock is taken, because clients may ask for any
    /// number of views and everybody else waits for the lock.
    /// </summary>
    private ResolvedView? Resolve(ConfigState state, ViewKey key)
    {
        if (IsFollowed(key))
        {
            return null;
        }

        var asked = ViewLayers.Of(state, key).AskedLabels;
        return ResolvedView.Of(state, key.With(key.Labels.Only(asked)));
    }

    /// <param name="ready">The view, if it was resolved already.</param>
    /// <param name="behind">Gets the subscriptions that need an update, because this member has read a newer state
    /// here.</param>
    private ViewSubscription Join(
        WatchConnection connection,
        ConfigStore store,
        ConfigState state,
        int number,
        ViewKey key,
        string knownVersion,
        InstanceIdentity? instance,
        ResolvedView? ready,
        List<ViewSubscription> behind
    )
    {
        var time = new RefreshTime(_time);
        if (!_families.TryGetValue(key.With(Labels.Empty).Text, out var family))
        {
            family = new(key, state, time, ready);
        }
        else if (family.Failure is not null || family.IsBehind(state))
        {
            behind.AddRange(RefreshFamily(family, state, new(_time)));
            if (family.IsEmpty)
            {
                // All its views were given up, so it may not know the present layers.
                _families.Remove(family.Key.Text);
                family = new(key, state, time, ready);
            }
            else if (family.Failure is { } reason)
            {
                ExceptionDispatchInfo.Throw(reason);
            }
        }

        var entry = family.Join(key.Labels, state, store.Call, time, ready);
        _families[family.Key.Text] = family;
        var warrant = new ViewAuthorization(store);
        var subscription = new ViewSubscription(
            connection,
            number,
            key.Labels,
            instance,
            warrant,
            _time.GetUtcNow().ToUnixTimeMilliseconds()
        )
        {
            SentVersion = knownVersion.Length > 0 ? knownVersion : null,
            Entry = entry,
        };
        entry.Subscribers.Add(subscription);
        if (warrant.Refusal(entry.Published.View) is { } refusal)
        {
            Leave(subscription);
            throw new ConfigException(refusal);
        }

        connection.Add(subscription);
        Pushes.News.Tell();
        return subscription;
    }

    public void Unsubscribe(ViewSubscription subscription)
    {
        lock (_lock)
        {
            subscription.End();
            subscription.Connection.Remove(subscription);
            Leave(subscription);
        }

        // A writer in the middle of the list may have missed the subscription that has moved up.
        Signal(subscription.Connection);
    }

    /// <summary>Ends a connection; completes when nothing is written to it any more.</summary>
    public async Task RemoveAsync(WatchConnection connection)
    {
        await Gate.PassAsync();
        lock (_lock)
        {
            _connections.Remove(connection);
            foreach (var subscription in connection.Subscriptions)
            {
                // A write may wait for the client for any time, and the views are no longer counted.
                connection.Remove(subscription);
                Leave(subscription);
            }
        }

        connection.Close();
        await connection.Completion;
    }

    public void Signal(WatchConnection connection)
    {
        if (connection.Signal())
        {
            _queue.Writer.TryWrite(connection);
        }
    }

    /// <summary>It does not sort, because all followers wait for the lock.</summary>
    public List<ViewSubscription> Find(string? application, string? environment)
    {
        lock (_lock)
        {
            return _connections
                .SelectMany(static connection => connection.Subscriptions)
                .Where(subscription =>
                    subscription.Instance is not null
                    && (application is null || subscription.Entry.Key.Application == application)
                    && (
                        environment is null
                        || subscription.Entry.Key.Environment == environment
                        || subscription.Entry.Key.Environment == EnvironmentNames.Twin(environment)
                    )
                )
                .ToList();
        }
    }

    /// <summary>
    /// Call this when rights have changed. Every connection checks whether it may still see its views.
    /// </summary>
    public void CheckAgain()
    {
        List<WatchConnection> all;
        lock (_lock)
        {
            all = [.. _connections];
        }

        foreach (var connection in all)
        {
            Signal(connection);
        }
    }

    /// <summary>The hub calls this if a view cannot be resolved, with the reason.</summary>
    public Action<ViewKey, Exception>? Failed { get; set; }

    /// <summary>Ends all connections, so that their calls can end.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopping = true;
            foreach (var connection in _connections)
            {
                connection.Close();
            }
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        _queue.Writer.TryComplete();
    }

    /// <summary>Runs one sender until the hub is disposed. Several run at the same time.</summary>
    public async Task SendAsync()
    {
        await foreach (var connection in _queue.Reader.ReadAllAsync())
        {
            // If the client is slow, the write continues without this sender.
            _ = WriteAsync(connection);
        }
    }

    /// <summary>
    /// Resolves the views that a change can affect. A view that cannot be resolved stays as it was, and is tried again
    /// with the next change. The other views are not affected.
    /// </summary>
    /// <param name="changed">Null when anything may have changed.</param>
    /// <returns>How long the next refresh should wait, so that waiting calls get their turn.</returns>
    public TimeSpan Refresh(IReadOnlySet<Scope>? changed, long revision)
    {
        var behind = new List<ViewSubscription>();
        List<(ViewKey Key, Exception Reason)> failed = [];
        TimeSpan pause;
        lock (_lock)
        {
            Gate.Close();
            try
            {
                RefreshFamilies(changed, behind, failed);
            }
            finally
            {
                pause = Gate.Open();
            }
        }

        failed.ForEach(one => Failed?.Invoke(one.Key, one.Reason));
        Volatile.Write(ref _revision, Math.Max(Revision, revision));
        SignalAll(behind);
        return pause;
    }

    private void RefreshFamilies(
        IReadOnlySet<Scope>? changed,
        List<ViewSubscription> behind,
        List<(ViewKey Key, Exception Reason)> failed
    )
    {
        var state = _store.State();
        var time = new RefreshTime(_time);
        foreach (
            var family in _families.Values.Where(family =>
                changed is null || family.Failure is not null || family.Scopes.Overlaps(changed)
            )
        )
        {
            behind.AddRange(RefreshFamily(family, state, time));
            if (family.Failure is { } reason)
            {
                failed.Add((family.Key, reason));
            }

            if (family.IsEmpty)
            {
                _families.Remove(family.Key.Text);
            }
        }
    }

    private List<ViewSubscription> RefreshFamily(ViewFamily family, ConfigState state, RefreshTime time)
    {
        var began = _time.GetTimestamp();
        var behind = family.Refresh(state, time);
        family.IsSlow |= _time.GetElapsedTime(began) > QuickRefresh;
        return behind;
    }

    private void SignalAll(List<ViewSubscription> behind)
    {
        var now = _time.GetTimestamp();
        foreach (var subscription in behind)
        {
            subscription.Changed(now);
            Signal(subscription.Connection);
        }
    }

    /// <summary>
    /// False during an outage, and for some time after an attempt without an answer: services must be able to start
    /// quickly while there is no leader.
    /// </summary>
    private bool MayCatchUp()
    {
        var (ticks, failed) = (Volatile.Read(ref _ticksWithoutLeader), Volatile.Read(ref _failedToCatchUp));
        return (ticks > 0 && _store.HasLeader())
            || (ticks < ElectionTicks && (failed == 0 || _time.GetElapsedTime(failed) > TimeSpan.FromSeconds(10)));
    }

    /// <summary>A version is a hash of the settings, so only those who may read them can test it.</summary>
    private static bool HasVersion(ConfigState state, ViewKey key, string version)
    {
        var view = ResolvedView.Of(state, key);
        return state.Rights.MayReadView(view) && view.Version == version;
    }

    /// <returns>False if this member cannot get the newest state now.</returns>
    private async Task<bool> CatchUpAsync(ConfigStore store, CancellationToken cancellation)
    {
        try
        {
            await store.ReadAsync(cancellation);
            Volatile.Write(ref _failedToCatchUp, 0);
            return true;
        }
        catch (StoreException)
        {
            // For clients that have nothing yet, the state of this member is better than nothing.
            Volatile.Write(ref _failedToCatchUp, _time.GetTimestamp());
            return false;
        }
    }

    private async Task WriteAsync(WatchConnection connection)
    {
        if (await connection.WriteAllAsync(_time))
        {
            _queue.Writer.TryWrite(connection);
        }
    }

    private void Leave(ViewSubscription subscription)
    {
        if (!subscription.Entry.Subscribers.Contains(subscription))
        {
            // The subscription was removed with its connection. By now others may follow a new view under the same key.
            return;
        }

        var family = subscription.Entry.Family;
        family.Leave(subscription);
        Pushes.News.Tell();
        if (family.IsEmpty)
        {
            _families.Remove(family.Key.Text);
        }
    }

    private void OnTick()
    {
        if (!_store.HasLeader())
        {
            Interlocked.Increment(ref _ticksWithoutLeader);
        }
        else if (Volatile.Read(ref _ticksWithoutLeader) > 0)
        {
            Volatile.Write(ref _failedToCatchUp, 0);
            Volatile.Write(ref _ticksWithoutLeader, 0);
        }

        _ = SendHeartbeatsAsync();
    }

    private async Task SendHeartbeatsAsync()
    {
        await Gate.PassAsync();
        WatchEvent.Heartbeat? heartbeat = null;
        var quiet = new List<WatchConnection>();
        lock (_lock)
        {
            foreach (var connection in _connections)
            {
                if (
                    _time.GetElapsedTime(connection.LastWrite) >= HeartbeatInterval
                    && connection.Subscriptions.Count > 0
                )
                {
                    quiet.Add(connection);
                }
            }
        }

        foreach (var connection in quiet)
        {
            connection.AskHeartbeat(heartbeat ??= new(Revision));
            Signal(connection);
        }
    }
}
