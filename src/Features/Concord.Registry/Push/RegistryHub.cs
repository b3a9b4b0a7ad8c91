using Concord.Admission;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Registry.Push;

/// <summary>
/// The views that are followed. When the store changes, each view that the change can affect is resolved once, however
/// many clients follow it. Its followers are woken only if it looks different. Followers have no queues. Each knows its
/// revision, and takes the difference to the newest version when it is ready. So a slow follower falls behind, but
/// delays nobody.
/// </summary>
/// <remarks>
/// The cost of a change with ten thousand followers: one resolution, one encoding, and for each follower a
/// compare-and-swap, an entry in the queue of wake-ups and a copy into its response buffer. There is no timer, task or
/// thread pool item for each follower. The queue is bounded by the number of followers, since each is in it at most
/// once.
/// </remarks>
public sealed class RegistryHub : IDisposable
{
    private readonly RegistryStore _store;

    /// <summary>The number of recent refreshes that are remembered. They cover more than a second.</summary>
    private const int RoundsMax = 64;

    private readonly Lock _lock = new();

    /// <summary>
    /// The recent refreshes: the revision that each was made from, and the services that had changed.
    /// </summary>
    private readonly Queue<(long Revision, IReadOnlySet<string>? Services)> _rounds = new();

    /// <summary>The revision of the last refresh that is not remembered any more.</summary>
    private long _forgotten;
    private readonly Dictionary<InstanceQuery, InstancesEntry> _entries = [];

    // These count views instead of bytes. Addresses share them like the memory of calls.

    /// <summary>The followers of a view share one message. More threads would only wait until it is made.</summary>
    private readonly CompletionPump<FollowerSignal> _pump = new(
        static signal => signal.Complete(),
        isBrief: static _ => true
    );
    private readonly List<FollowerSignal> _taken = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly ITimer _timer;
    private readonly long _heartbeatTicks;
    private long _revision;

    public RegistryHub(RegistryStore store, TimeProvider time)
    {
        _store = store;
        Time = time;
        Stopping = _stopping.Token;
        _heartbeatTicks = (long)(HeartbeatInterval.TotalSeconds * time.TimestampFrequency);
        _timer = time.CreateTimer(
            static hub => ((RegistryHub)hub!).OnTick(),
            this,
            time.UntilTick(TickInterval),
            TickInterval
        );
    }

    /// <summary>A follower that got no message for this long gets a heartbeat.</summary>
    public static TimeSpan HeartbeatInterval { get; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// One timer for all followers. Heartbeats are spread by themselves, because the followers began to wait at
    /// different times.
    /// </summary>
    private static TimeSpan TickInterval { get; } = TimeSpan.FromSeconds(1);

    public TimeProvider Time { get; }

    /// <summary>Changes up to this revision of the store were applied to the views.</summary>
    public long Revision => Volatile.Read(ref _revision);

    public CancellationToken Stopping { get; }

    /// <summary>The number of distinct views that are followed, which determines the cost of a change.</summary>
    public int ViewCount
    {
        get
        {
            lock (_lock)
            {
                return _entries.Count;
            }
        }
    }

    public int FollowerCount
    {
        get
        {
            lock (_lock)
            {
                return _entries.Values.Sum(static entry => entry.Followers.Count);
            }
        }
    }

    /// <summary>Begins to follow a view; <see cref="Leave"/> ends it.</summary>
    /// <param name="request">The call on whose behalf the view is kept.</param>
    /// <param name="known">
    /// The revision of the follower's own view. If the shared view is older, it is refreshed.
    /// </param>
    /// <exception cref="StoreException">There is no memory for another view.</exception>
    public InstancesEntry Join(InstanceQuery query, FollowerSignal signal, RequestContext? request, long known = 0)
    {
        // Views are resolved outside of the lock, because clients may ask for any number of them and everybody else
        // waits for the lock.
        InstancesEntry? entry;
        ResolvedInstances? ready = null;
        while ((entry = TryEnter(query, signal, request, ready)) is null)
        {
            ready = ResolvedInstances.Of(_store.State(), query);
        }

        if (IsBehind(entry, known))
        {
            // One attempt is enough, because the view is in the hub now and gets all later changes.
            Refresh(entry, _store.State);
        }

        return entry;
    }

    /// <summary>True if a follower with this revision (0: none) can begin without reading instances.</summary>
    public bool IsReadyFor(InstanceQuery query, long known)
    {
        lock (_lock)
        {
            return _entries.TryGetValue(query, out var entry)
                && !IsBehind(entry, known)
                && (known == 0 || entry.Published.Remembers(known));
        }
    }

    public void Leave(InstancesEntry entry, FollowerSignal signal)
    {
        lock (_lock)
        {
            var wasThere = entry.Followers.Remove(signal);
            entry.Followers.Shrink();
            if (wasThere && entry.Followers.Count == 0 && _entries.GetValueOrDefault(entry.Query) == entry)
            {
                Remove(entry);
            }
        }
    }

    /// <summary>
    /// Updates the views after a change. If a view cannot be resolved, only its own followers are affected: their
    /// watches end.
    /// </summary>
    /// <param name="services">The services that changed; null: any service may have changed.</param>
    /// <returns>The views that could not be resolved, and why.</returns>
    public IReadOnlyList<(InstanceQuery Query, Exception Failure)> Refresh(
        IReadOnlySet<string>? services,
        long revision
    )
    {
        RegistryState state;
        List<InstancesEntry> affected;
        lock (_lock)
        {
            state = _store.State();
            _rounds.Enqueue((state.Revision, services));
            if (_rounds.Count > RoundsMax)
            {
                _forgotten = _rounds.Dequeue().Revision;
            }

            string[]? sorted = null;
            affected = _entries
                .Values.Where(entry =>
                    services is null
                    || (
                        entry.Query.Service.Length > 0
                            ? services.Contains(entry.Query.Service)
                            : HasNameFor(entry.Query, sorted ??= [.. services.Order(StringComparer.Ordinal)])
                    )
                )
                // Views that select from the same instances are resolved one after another, and share the
                // instances.
                .GroupBy(static entry => (entry.Query.Service, entry.Query.Prefix))
                .SelectMany(static entries => entries)
                .ToList();
        }

        List<(InstanceQuery, Exception)> failed = [];
        foreach (var entry in affected)
        {
            if (Refresh(entry, () => state) is { } failure)
            {
                failed.Add((entry.Query, failure));
            }
        }

        Volatile.Write(ref _revision, Math.Max(Revision, revision));
        return failed;
    }

    /// <summary>Wakes all followers, because permissions have changed or the hub stops.</summary>
    public void WakeAll()
    {
        lock (_lock)
        {
            foreach (var entry in _entries.Values)
            {
                Wake(entry.Followers);
            }
        }
    }

    public void Wake(FollowerSignal signal)
    {
        if (signal.TryTake())
        {
            _pump.Complete(signal);
        }
    }

    /// <summary>The time of the next heartbeat for a follower that gets no message from now on.</summary>
    public long HeartbeatDue() => Time.GetTimestamp() + _heartbeatTicks;

    public bool IsDue(FollowerSignal signal) => Time.GetTimestamp() >= signal.Due;

    /// <summary>
    /// The state of the store at a revision; null if the revision is compacted or belongs to another store.
    /// </summary>
    public RegistryState? History(long revision)
    {
        var view = _store.View();
        return revision > view.Revision || revision < view.CompactedRevision
            ? null
            : new(view, RegistryRights.Everything, revision);
    }

    /// <summary>Ends all watches, so that their calls can end.</summary>
    public void Stop()
    {
        _stopping.Cancel();
        WakeAll();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Thousands of views with a prefix must not each examine thousands of changed services.</summary>
    private static bool HasNameFor(InstanceQuery query, string[] sorted)
    {
        var at = Array.BinarySearch(sorted, query.Prefix, StringComparer.Ordinal);
        return at >= 0 || (~at < sorted.Length && query.Concerns(sorted[~at]));
    }

    private void OnTick()
    {
        lock (_lock)
        {
            foreach (var entry in _entries.Values)
            {
                Wake(entry.Followers.Where(IsDue));
            }
        }
    }

    /// <summary>Adds a follower. Null if nobody follows the view yet and it is not resolved.</summary>
    private InstancesEntry? TryEnter(
        InstanceQuery query,
        FollowerSignal signal,
        RequestContext? request,
        ResolvedInstances? ready
    )
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(query, out var entry))
            {
                if (ready is null)
                {
                    return null;
                }

                var memory = request?.RetainView();
                memory?.Begin(InstancesEntry.BytesOf(ready));
                entry = new(query, PublishedInstances.First(ready), memory)
                {
                    Missed = HasChanged(query, ready.Revision) ? _rounds.Last().Revision : 0,
                };
                Charge(entry);
                _entries.Add(query, entry);
            }

            entry.Followers.Add(signal);
            return entry;
        }
    }

    /// <summary>No follower may use the view as long as this is true for it.</summary>
    private bool IsBehind(InstancesEntry entry, long known)
    {
        lock (_lock)
        {
            return entry.Checked < entry.Missed || known > Math.Max(Revision, entry.Checked);
        }
    }

    /// <summary>
    /// There is one view for each whole service, but any number of partial views. Clients that follow many partial
    /// views must not keep others from following whole services.
    /// </summary>
    private MemoryBudget BudgetFor(InstanceQuery query) =>
        _store.Admission.Budget(query.IsWholeService ? MemoryPool.ServiceViews : MemoryPool.FilteredViews);

    private void Charge(InstancesEntry entry)
    {
        var budget = BudgetFor(entry.Query);
        if (!budget.TryTake(entry.Memory?.Address ?? "", MemoryPool.ViewEntryBytes))
        {
            entry.End();
            var (used, limit) = (budget.Used / MemoryPool.ViewEntryBytes, budget.Limit / MemoryPool.ViewEntryBytes);
            throw new RegistryException(
                RegistryErrorCode.TooMany,
                $"{used} of at most {limit} different views of this kind are followed here. "
                    + "A client address may follow only as many as stay free.",
                "filter",
                entry.Query.IsWholeService
                    ? "Follow the services by a prefix, or ask another member."
                    : "Watch whole services, and filter their instances in the client."
            );
        }
    }

    /// <summary>Called under the lock.</summary>
    private void Remove(InstancesEntry entry)
    {
        _entries.Remove(entry.Query);
        BudgetFor(entry.Query).Give(entry.Memory?.Address ?? "", MemoryPool.ViewEntryBytes);
        entry.End();
    }

    /// <summary>
    /// Called under the lock. True if a refresh since this revision may have affected the view, which was not in the
    /// hub yet.
    /// </summary>
    private bool HasChanged(InstanceQuery query, long revision) =>
        revision < _forgotten
        || _rounds.Any(round =>
            round.Revision > revision && (round.Services is null || round.Services.Any(query.Concerns))
        );

    /// <summary>
    /// Takes the lock only after the view is resolved. Each follower that comes or goes meanwhile would block a thread.
    /// </summary>
    /// <returns>Why the view could not be resolved.</returns>
    private Exception? Refresh(InstancesEntry entry, Func<RegistryState> state)
    {
        try
        {
            Publish(entry, ResolvedInstances.Of(state(), entry.Query));
            return null;
        }
        catch (Exception e)
        {
            lock (_lock)
            {
                if (_entries.GetValueOrDefault(entry.Query) != entry)
                {
                    // Its followers have left, or have got another failure.
                    return null;
                }

                entry.Fail(e);
                Remove(entry);
                Wake(entry.Followers);
                return e;
            }
        }
    }

    /// <summary>The view may have ended or got a newer state while this one was resolved.</summary>
    private void Publish(InstancesEntry entry, ResolvedInstances view)
    {
        lock (_lock)
        {
            if (
                _entries.GetValueOrDefault(entry.Query) == entry
                && view.Revision >= entry.Checked
                && entry.Refresh(view)
            )
            {
                Wake(entry.Followers);
            }
        }
    }

    /// <summary>Called under the lock. Followers that are not waiting will check by themselves.</summary>
    private void Wake(IEnumerable<FollowerSignal> signals)
    {
        foreach (var signal in signals)
        {
            if (signal.TryTake())
            {
                _taken.Add(signal);
            }
        }

        _pump.Complete(_taken);
        _taken.Clear();
    }
}

/// <summary>
/// Follows the registry's keys in the store, and signals changes to the hub, the expiry and the checks.
/// </summary>
/// <remarks>
/// A single change is passed on at once. With many changes, one round handles all changes that came within
/// <see cref="Window"/>, so the cost of resolving and encoding does not grow with their rate.
/// </remarks>
public sealed class RegistryFollower(
    RegistryStore store,
    RegistryHub hub,
    RegistrySignals signals,
    TimeProvider time,
    ILogger<RegistryFollower> logger
) : BackgroundService
{
    /// <summary>The shortest time between two rounds: forty a second. People do not notice the delay.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMilliseconds(25);

    private readonly RegistryLog _log = new(logger);
    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _some = new(0, 1);
    private HashSet<string>? _services = [];
    private long _revision;

    public override void Dispose()
    {
        _some.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stopping = stoppingToken.Register(hub.Stop);
        var rounds = RunRoundsAsync(stoppingToken);
        var changes = store.Follower(time, _log.FollowFailed);

        // Followers that lose their permission learn it at once, not with the next change of the view.
        var checking = changes.FollowAuthAsync(hub.WakeAll, stoppingToken);
        await changes.FollowAsync([new(RegistryKeys.All, ProgressNotify: true)], Take, stoppingToken);
        hub.Stop();
        await Task.WhenAll(rounds, checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Take(WatchNotice notice)
    {
        switch (notice)
        {
            case WatchNotice.Created:
                Add(null, notice.Revision);
                signals.MembershipChanged();
                break;
            case WatchNotice.Events events:
                Take(events.Changes);
                break;
            case WatchNotice.Progress:
                Add([], notice.Revision);
                break;
        }
    }

    private void Take(IReadOnlyList<KeyVersion> changes)
    {
        HashSet<string>? services = [];
        foreach (var change in changes.Where(static one => !RegistryKeys.IsTooLong(one)))
        {
            if (RegistryKeys.IsUnder(change, RegistryKeys.BeatsPrefix))
            {
                var (service, id) = RegistryKeys.NameOf(change, RegistryKeys.BeatsPrefix);
                services?.Add(service);
                signals.OnBeatChanged(service, id);
                if (change.IsTombstone)
                {
                    signals.BeatEnded(service, id);
                }
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.InstancesPrefix))
            {
                var (service, id) = RegistryKeys.NameOf(change, RegistryKeys.InstancesPrefix);
                services?.Add(service);
                signals.InstanceChanged(service, id);
                RecordCache.ForgetBefore(change);
                if (!change.IsTombstone && RecordCache.Instance(change) is null)
                {
                    _log.NoInstance(service, id);
                }
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.InstanceMaintenancePrefix))
            {
                services?.Add(RegistryKeys.NameOf(change, RegistryKeys.InstanceMaintenancePrefix).Service);
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.ServicesPrefix))
            {
                services?.Add(RegistryKeys.Tail(change, RegistryKeys.ServicesPrefix));
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.EnvironmentsPrefix))
            {
                // These keys concern only rights, and no view.
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.CheckersPrefix))
            {
                signals.MembershipChanged();
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.AgentsPrefix))
            {
                signals.AgentsChanged();
            }
            else
            {
                // A zone has changed, and any service may have instances there.
                services = null;
            }
        }

        Add(services, changes[^1].ModRevision);
    }

    private void Add(HashSet<string>? services, long revision)
    {
        lock (_lock)
        {
            if (services is null)
            {
                _services = null;
            }
            else
            {
                _services?.UnionWith(services);
            }

            _revision = revision;
            if (_some.CurrentCount == 0)
            {
                _some.Release();
            }
        }
    }

    private async Task RunRoundsAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _some.WaitAsync(cancellation);
            HashSet<string>? services;
            long revision;
            lock (_lock)
            {
                (services, revision) = (_services, _revision);
                _services = [];
            }

            try
            {
                foreach (var (query, failure) in hub.Refresh(services, revision))
                {
                    _log.ViewFailed(failure, query.Text);
                }
            }
            catch (Exception e)
            {
                // After a failure, the next change refreshes all views.
                _log.FollowFailed(e);
                lock (_lock)
                {
                    _services = null;
                }
            }

            await Task.Delay(Window, time, cancellation);
        }
    }
}
