using System.Threading.Channels;
using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The open streams of this member, and the fan-out to them. A connection with something to send is put into a queue,
/// and a few senders take it from there. Subscriptions begin at <see cref="ConfigReader"/>.
/// </summary>
/// <remarks>
/// A publish to ten thousand subscribers costs one resolution and one encoding. Each subscriber costs a move to its new
/// group, an entry in the queue and a copy into the buffer of its connection. Streams have no waiting tasks of their
/// own. If a client is slow, its write continues without a sender.
/// </remarks>
public sealed class ConfigHub : IDisposable
{
    private const string NoGoodbye = "Its connection has ended without a goodbye.";

    /// <summary>One timer serves all connections. They began at different times, so heartbeats are spread.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromMilliseconds(20);

    private readonly TimeProvider _time;
    private readonly ViewGroups _groups;
    private readonly Lock _lock = new();
    private readonly HashSet<WatchConnection> _connections = [];
    private readonly Channel<WatchConnection> _queue = Channel.CreateUnbounded<WatchConnection>(
        new() { AllowSynchronousContinuations = false }
    );
    private readonly ITimer _timer;
    private volatile Task _refreshing = Task.CompletedTask;
    private bool _isStopping;
    private long _revision;

    public ConfigHub(ConfigStore store, TimeProvider time)
    {
        _time = time;
        StartedUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        Resolver = new(new(store.Admission.Budget(MemoryPool.ConfigViews).Open("")));
        Keys = new(store, Pushes.News);
        Questions = new(this, store, time);
        CatchUp = new(time);
        Absent = new(store, time, Pushes.News);
        Polls = new(time, ended => Remove(ended.Connection), silent => Absent.Ended(silent, "It has stopped polling."));
        Reads = new(time, _ => Pushes.News.Tell());
        _groups = new(store, Resolver, SignalChanged, (key, reason) => Failed?.Invoke(key, reason));
        _timer = time.CreateTimer(
            static hub => ((ConfigHub)hub!).OnTick(),
            this,
            time.UntilTick(TickInterval),
            TickInterval
        );
    }

    /// <summary>A connection that was silent this long gets a heartbeat.</summary>
    public static TimeSpan HeartbeatInterval { get; } = TimeSpan.FromSeconds(15);

    /// <summary>Each view has all changes up to this revision of the store, or is being refreshed.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>The number of different views that are followed. The cost of a change depends on it.</summary>
    public int ViewCount => _groups.Count;

    public int SubscriptionCount => Connections(static _ => true).Sum(static one => one.Subscriptions.Count);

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

    /// <summary>Counts what clients did with the pushed changes.</summary>
    public PushCounts Pushes { get; } = new();

    public KeyReports Keys { get; }

    public QuestionExchange Questions { get; }

    internal long StartedUnixMs { get; }

    internal ViewResolver Resolver { get; }

    internal CatchUpBreaker CatchUp { get; }

    /// <summary>The answered polls whose instances are expected back.</summary>
    internal RecentSubscribers<ViewSubscription> Polls { get; }

    internal Absences Absent { get; }

    /// <summary>The instances that read without subscribing.</summary>
    internal RecentSubscribers<ConnectedInstance> Reads { get; }

    /// <summary>Gets each view that cannot be resolved, with the reason.</summary>
    internal Action<ViewKey, Exception>? Failed { get; set; }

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

    /// <param name="isGoodbye">False if the client only tries again after a refusal.</param>
    public void Unsubscribe(ViewSubscription subscription, bool isGoodbye = true)
    {
        Absent.Ended(subscription, isGoodbye ? null : NoGoodbye);
        _groups.Leave(subscription);
        Pushes.News.Tell();

        // A writer in the middle of the list may have missed the subscription that has moved up.
        Signal(subscription.Connection);
    }

    /// <summary>Ends a connection; completes when nothing is written to it any more.</summary>
    public Task RemoveAsync(WatchConnection connection, bool isGoodbye = false)
    {
        // This comes first, so that a census finds each instance either connected or absent.
        foreach (var subscription in connection.Subscriptions)
        {
            Absent.Ended(subscription, isGoodbye ? null : NoGoodbye);
        }

        Remove(connection);
        return connection.Completion;
    }

    internal void Remove(WatchConnection connection)
    {
        lock (_lock)
        {
            _connections.Remove(connection);
        }

        // A write may wait for the client for any time, so the views are released first.
        _groups.Leave(connection);
        Pushes.News.Tell();
        connection.Close();
    }

    public void Signal(WatchConnection connection)
    {
        if (connection.Signal())
        {
            _queue.Writer.TryWrite(connection);
        }
    }

    /// <summary>The subscriptions, in no order. Null is any application or environment.</summary>
    public List<ViewSubscription> Find(string? application, string? environment)
    {
        List<ViewSubscription> all;

        // Without the lock, a poll and its successor could both be missed.
        lock (_lock)
        {
            all = new(_connections.Count);
            foreach (var connection in _connections)
            {
                all.AddRange(connection.Subscriptions);
            }
        }

        all.RemoveAll(one => !IsWanted(one));
        return all;

        bool IsWanted(ViewSubscription one) =>
            (application is null || one.Key.Application == application)
            && (
                environment is null
                || one.Key.Environment == environment
                || one.Key.Environment == EnvironmentNames.Twin(environment)
            );
    }

    /// <summary>The releases that subscribers have asked for by number, with or without an identity.</summary>
    public IReadOnlyList<long> FixedReleases() => _groups.FixedReleases();

    /// <summary>Ends all connections, so that their calls can end.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopping = true;
        }

        Connections(static _ => true).ForEach(static connection => connection.Close());
    }

    public void Dispose()
    {
        _timer.Dispose();
        _queue.Writer.TryComplete();
    }

    /// <summary>Adds a subscriber that is authorized for the view, and sends its first event.</summary>
    internal ViewSubscription Join(
        WatchConnection connection,
        int number,
        ConfigQuery query,
        string knownVersion,
        CachedView view,
        ConfigStore caller
    )
    {
        var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var subscription = new ViewSubscription(connection, number, query, new(caller), now)
        {
            SentVersion = knownVersion.Length > 0 ? knownVersion : null,
        };
        _groups.Join(subscription, view, caller.Context);
        if (query.Instance is { } instance)
        {
            Absent.Returned(new(caller.User, instance.Id, query.Key));
        }

        Pushes.News.Tell();
        Signal(connection);
        return subscription;
    }

    /// <summary>Refreshes the views that a change has outdated. The next change need not wait for the task.</summary>
    internal Task RefreshAsync(ConfigChange change)
    {
        var refreshing = _refreshing = _groups.RefreshAsync(change);
        Volatile.Write(ref _revision, Math.Max(Revision, change.Revision));
        return refreshing;
    }

    /// <summary>Lets other work wait until the senders are idle, so that it does not take their processors.</summary>
    internal async Task WhenSentAsync(long revision, TimeSpan limit)
    {
        var since = _time.GetTimestamp();
        using var timer = new PeriodicTimer(IdleCheckInterval, _time);
        while (IsBusy() && _time.GetElapsedTime(since) < limit)
        {
            await timer.WaitForNextTickAsync();
        }

        bool IsBusy() => Revision < revision || !_refreshing.IsCompleted || _queue.Reader.TryPeek(out _);
    }

    /// <summary>Asks the processes of these workloads to stop, if they need a restart and allow it.</summary>
    internal void Restart(IReadOnlySet<string> workloads)
    {
        foreach (var one in Find(null, null).Where(static one => one.AwaitsRestart))
        {
            if (one.Instance.WorkloadIn(one.Query.Key) is { } workload && workloads.Contains(workload))
            {
                one.TellOfRestart(new WatchEvent.Restart());
                Signal(one.Connection);
            }
        }
    }

    /// <summary>After a change of rights, every connection checks whether it may still see its views.</summary>
    internal void Reauthorize() => Connections(static _ => true).ForEach(Signal);

    /// <summary>Runs one sender until the hub is disposed. Several run at the same time.</summary>
    internal async Task SendAsync()
    {
        await foreach (var connection in _queue.Reader.ReadAllAsync())
        {
            // If the client is slow, the write continues without this sender.
            _ = WriteAsync(connection);
        }
    }

    private async Task WriteAsync(WatchConnection connection)
    {
        if (await connection.WriteAllAsync(_time))
        {
            _queue.Writer.TryWrite(connection);
        }
    }

    private void SignalChanged(List<ViewSubscription> changed)
    {
        var now = _time.GetTimestamp();
        foreach (var subscription in changed)
        {
            subscription.Changed(now);
            Signal(subscription.Connection);
        }
    }

    private void OnTick()
    {
        Polls.Expire();
        Reads.Expire();
        Absent.Expire();
        WatchEvent.Heartbeat? heartbeat = null;
        var now = _time.GetTimestamp();
        foreach (var connection in Connections(IsQuiet))
        {
            connection.AskHeartbeat(heartbeat ??= new(Revision));
            Signal(connection);
        }

        bool IsQuiet(WatchConnection connection) =>
            _time.GetElapsedTime(connection.LastWrite, now) >= HeartbeatInterval && connection.Subscriptions.Count > 0;
    }

    private List<WatchConnection> Connections(Func<WatchConnection, bool> filter)
    {
        lock (_lock)
        {
            return [.. _connections.Where(filter)];
        }
    }
}
