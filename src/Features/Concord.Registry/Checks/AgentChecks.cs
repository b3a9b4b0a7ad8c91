using Concord.Admission;
using Concord.Checks;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Registry.Views;
using Concord.Store;
using Grpc.Core;

namespace Concord.Registry.Checks;

/// <summary>
/// Sends one agent its list of checks: the whole list first, then changes. It waits independently and delays nobody
/// else.
/// </summary>
/// <param name="node">The agent.</param>
/// <param name="store">The store with the permissions of the agent.</param>
/// <param name="agents">This is notified while the agent has something to check.</param>
public sealed class AgentChecks(
    string node,
    AgentCheckIndex board,
    RegistryStore store,
    TimeProvider time,
    AgentPresence? agents = null
)
{
    /// <summary>Instances in one message: some hundred kilobytes.</summary>
    private const int PageInstances = 500;

    /// <summary>A message with so many bytes gets no further instance. A URL can take 18 KB.</summary>
    private const int PageBytes = 256 << 10;

    /// <summary>The places of an instance in the tables of one stream.</summary>
    private const long ToldBytes = 128;

    /// <summary>The objects of an instance in a message, without its texts.</summary>
    private const long NewsBytes = 512;

    private readonly Dictionary<(string Service, string Id), long> _told = [];

    /// <summary>
    /// The instances that the next messages bring. Only one message is made at a time. Otherwise a caller could name
    /// this host in so many long checks that its list would never have room.
    /// </summary>
    private readonly Queue<(string Service, string Id)> _due = [];
    private int _hidden;

    /// <exception cref="RegistryException">The caller is not accepted, or is no longer accepted.</exception>
    /// <exception cref="StoreException">This member has no leader.</exception>
    public async Task RunAsync(IServerStreamWriter<WatchChecksResponse> output, CancellationToken cancellation)
    {
        await board.Ready.WaitAsync(cancellation);
        if (!(await store.ReadIfKnownAsync(cancellation)).IsNewest)
        {
            // The agent has its last list, and an older one would end the checks of newer instances.
            throw StoreFailures.LeaderLost();
        }

        using var following = board.Follow(node);
        using var presence = agents?.Begin(node, store.User);
        for (var isFirst = true; ; isFirst = false)
        {
            var rights = store.AuthChange();
            var (instances, changed) = following.Look();

            // Any caller may name any host, so a stream without room must end before it has read the instances.
            Hold(0);
            if (await TellAsync())
            {
                await Task.Delay(RegistryFollower.Window, time, cancellation);
            }

            Hold(0);

            // Only instances that the caller may register count. Otherwise a user without permissions could fill the
            // history with keys, by opening and closing streams.
            presence?.Looks(_told.Count > 0);

            // WhenAny stays registered with its tasks until one of them completes. Without the third one, each
            // heartbeat would take memory until the next change, which may be months away.
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var heartbeat = Task.Delay(RegistryHub.HeartbeatInterval, time, waiting.Token);
            var first = await Task.WhenAny(changed, rights, heartbeat);
            await waiting.CancelAsync();
            cancellation.ThrowIfCancellationRequested();
            if (first == heartbeat)
            {
                await output.WriteAsync(new() { Hidden = _hidden }, cancellation);
            }

            // The stream keeps no message while it waits for the next change.
            async Task<bool> TellAsync()
            {
                var news = await store.Lists.RunAsync(
                    store,
                    _ => instances.Count,
                    state => Counted(state, News(state, instances)),
                    cancellation
                );
                if (!isFirst && news.Set.Count + news.Removed.Count == 0 && news.Hidden == _hidden)
                {
                    return false;
                }

                (news.Full, _hidden) = (isFirst, news.Hidden);
                await output.WriteAsync(news, cancellation);
                while (_due.Count > 0)
                {
                    news = await store.Lists.RunAsync(
                        store,
                        _ => Math.Min(_due.Count, PageInstances),
                        state => Counted(state, new() { Hidden = _hidden }),
                        cancellation
                    );
                    await output.WriteAsync(news, cancellation);
                }

                _due.TrimExcess();
                return true;
            }

            WatchChecksResponse Counted(RegistryState state, WatchChecksResponse made)
            {
                Fill(state, made);
                Hold((NewsBytes * made.Set.Count) + (sizeof(char) * (long)made.CalculateSize()));
                return made;
            }

            void Hold(long newsBytes)
            {
                if (
                    store.Context?.Memory?.TryResize(
                        (ToldBytes * Math.Max(instances.Count, _told.Capacity / 2)) + newsBytes
                    ) == false
                )
                {
                    throw ViewMemory.NoRoom();
                }
            }
        }
    }

    private WatchChecksResponse News(RegistryState state, IReadOnlyList<(string Service, string Id)> instances)
    {
        var news = new WatchChecksResponse();
        var gone = _told.Keys.ToHashSet();
        foreach (var (service, id) in instances)
        {
            if (Find(state, service, id) is not { } one)
            {
                // It has just changed; the board will report it in a moment.
                continue;
            }

            if (!state.Rights.MayRegister(service, id, one.Environment))
            {
                // Only agents that may see the service learn the number of hidden instances.
                news.Hidden += state.Rights.MaySee(one) ? 1 : 0;
                continue;
            }

            gone.Remove((service, id));
            if (_told.GetValueOrDefault((service, id)) != one.Revision)
            {
                _due.Enqueue((service, id));
            }
        }

        foreach (var (service, id) in gone)
        {
            _told.Remove((service, id));
            news.Removed.Add(new WatchChecksResponse.Types.Removed { Service = service, Id = id });
        }

        return news;
    }

    /// <summary>Adds the next instances. The next round handles those that have left the list meanwhile.</summary>
    private void Fill(RegistryState state, WatchChecksResponse page)
    {
        var bytes = 0;
        while (page.Set.Count < PageInstances && bytes < PageBytes && _due.TryDequeue(out var key))
        {
            if (
                Find(state, key.Service, key.Id) is { } one
                && state.Rights.MayRegister(key.Service, key.Id, one.Environment)
            )
            {
                _told[key] = one.Revision;
                page.Set.Add(RegistryMessages.Assigned(one));
                bytes += page.Set[^1].CalculateSize();
            }
        }

        page.More = _due.Count > 0;
    }

    private RegistryInstance? Find(RegistryState state, string service, string id) =>
        state.Instance(service, id) is { Record: { Persistent: true, Check.Spec: not null } record } one
        && record.Node == node
            ? one
            : null;
}

/// <summary>The checks of one registration that need a probe.</summary>
/// <param name="Checks">The id is null unless the check is part of a list.</param>
/// <param name="Node">The agent through which it was registered. Null if there is none.</param>
public sealed record AgentCheckEntry(long Generation, IReadOnlyList<(string? Id, CheckSpec Spec)> Checks, string? Node)
{
    /// <summary>Null if nothing needs a probe.</summary>
    public static AgentCheckEntry? Of(InstanceRecord? record) =>
        record switch
        {
            { Persistent: true, Check.Spec: { } spec } => new(record.Generation, [(null, spec)], record.Node),
            { Persistent: true, Checks: { } all } when all.Any(IsProbed) => new(
                record.Generation,
                [.. all.Where(IsProbed).Select(static one => (one.Id, one.Check.Spec!))],
                null
            ),
            _ => null,
        };

    public bool Equals(AgentCheckEntry? other) =>
        other is not null && (Generation, Node) == (other.Generation, other.Node) && Checks.SequenceEqual(other.Checks);

    public override int GetHashCode() => HashCode.Combine(Generation, Node);

    private static bool IsProbed(InstanceCheck one) => one.Check.Kind != HealthCheckKind.Ttl;
}

/// <summary>
/// The instances with checks, grouped by the agent through which they were registered. <see cref="CheckRunner"/> writes
/// it, and the streams of agents read it. So the cost of an agent depends on its own instances, not on all.
/// Thread-safe.
/// </summary>
public sealed class AgentCheckIndex
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Service, string Id), AgentCheckEntry> _all = [];
    private readonly Dictionary<string, Host> _hosts = [];
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when all instances that existed at the start are entered.</summary>
    public Task Ready => _ready.Task;

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _all.Count;
            }
        }
    }

    /// <summary>Replaces all entries.</summary>
    public void Set(IEnumerable<RegistryInstance> instances)
    {
        lock (_lock)
        {
            var gone = _all.Keys.ToHashSet();
            foreach (var one in instances)
            {
                Note(one.Service, one.Id, one);
                gone.Remove((one.Service, one.Id));
            }

            foreach (var (service, id) in gone)
            {
                Note(service, id, null);
            }
        }

        _ready.TrySetResult();
    }

    /// <summary>An instance has changed or was removed. True if its check has changed.</summary>
    public bool Note(string service, string id, RegistryInstance? one)
    {
        lock (_lock)
        {
            var before = _all.GetValueOrDefault((service, id));
            var now = AgentCheckEntry.Of(one?.Record);
            if (now is null)
            {
                _all.Remove((service, id));
            }
            else
            {
                _all[(service, id)] = now;
            }

            if (before?.Node is { } old && old != now?.Node && _hosts.TryGetValue(old, out var left))
            {
                left.Instances.Remove((service, id));
                left.Instances.Shrink();
                Tell(old, left);
            }

            if (now?.Node is { } node)
            {
                var host = HostOf(node);
                host.Instances.Add((service, id));
                Tell(node, host);
            }

            return before != now;
        }
    }

    public IReadOnlyList<KeyValuePair<(string Service, string Id), AgentCheckEntry>> Entries()
    {
        lock (_lock)
        {
            return [.. _all];
        }
    }

    /// <summary>Follows the instances of one host until the result is disposed.</summary>
    public Following Follow(string node)
    {
        lock (_lock)
        {
            HostOf(node).Followers++;
            return new(this, node);
        }
    }

    private Host HostOf(string node)
    {
        if (!_hosts.TryGetValue(node, out var host))
        {
            _hosts.Add(node, host = new());
        }

        return host;
    }

    private void Tell(string node, Host host)
    {
        host.Changed.TrySetResult();
        host.Changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Tidy(node, host);
    }

    private void Tidy(string node, Host host)
    {
        if (host is { Followers: 0, Instances.Count: 0 })
        {
            _hosts.Remove(node);
        }
    }

    private sealed class Host
    {
        public HashSet<(string Service, string Id)> Instances { get; } = [];

        public int Followers { get; set; }

        public TaskCompletionSource Changed { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public sealed class Following(AgentCheckIndex board, string node) : IDisposable
    {
        private bool _isOver;

        /// <summary>The host's instances, and a task that completes when one of them or the list changes.</summary>
        public (IReadOnlyList<(string Service, string Id)> Instances, Task Changed) Look()
        {
            lock (board._lock)
            {
                var host = board.HostOf(node);
                return ([.. host.Instances], host.Changed.Task);
            }
        }

        public void Dispose()
        {
            lock (board._lock)
            {
                if (!_isOver)
                {
                    _isOver = true;
                    var host = board.HostOf(node);
                    host.Followers--;
                    board.Tidy(node, host);
                }
            }
        }
    }
}

/// <summary>
/// Tells all servers which agents run their checks, because this server sends them the list. Gossip says the same, but
/// does not reach all servers at all times: some may not gossip yet, or have another key than the agent. Those servers
/// would run the checks too, perhaps from a place where the instance cannot be reached. Their results would alternate
/// with those of the agent. There is one key for each agent and user that has something to check, all on one lease.
/// </summary>
public sealed class AgentPresence(
    RegistryStore store,
    TimeProvider time,
    ILogger<AgentPresence> logger,
    HostWatch? hosts = null
) : BackgroundService
{
    /// <summary>How long the entries of a dead server stay, at most. Its agents find another server sooner.</summary>
    private const int TtlSeconds = 10;

    /// <summary>This is rounded to whole seconds, so that it falls on the ticks of other background work.</summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(TtlSeconds / 3);

    private readonly RegistryLog _log = new(logger);
    private readonly Lock _lock = new();
    private readonly Dictionary<Agent, int> _looking = [];
    private readonly WakeUp _news = new();

    /// <summary>The keys that may be on the lease. A write that has failed may have been applied.</summary>
    private readonly HashSet<Agent> _written = [];
    private LeaseId _lease;

    /// <param name="User">Empty for nobody in particular.</param>
    public readonly record struct Agent(string Node, string User)
    {
        public ReadOnlyMemory<byte> Key => RegistryKeys.Agent(Node, User);
    }

    /// <summary>
    /// Notes the stream of an agent. The agent counts as checking from the moment when this is reported until the
    /// result is disposed.
    /// </summary>
    public Stream Begin(string node, string user) => new(this, new(node, user));

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store.Follower(time, Failed).RepeatAsync(RoundAsync, stoppingToken);

    private async Task RoundAsync(CancellationToken stopping)
    {
        await WriteAsync(stopping);
        await _news.WaitAsync(time, RenewalInterval, stopping);
    }

    private void Failed(Exception error)
    {
        if (error is not StoreException)
        {
            _log.ChecksFailed(error);
        }
    }

    /// <summary>Updates the keys to match the streams.</summary>
    private async Task WriteAsync(CancellationToken cancellation)
    {
        // After a power failure, a host's stream stays open for a long time.
        var dead = hosts?.Look().Dead;
        HashSet<Agent> looking;
        lock (_lock)
        {
            looking = [.. _looking.Keys.Where(agent => dead?.Contains(agent.Node) != true)];
        }

        if (looking.Count == 0)
        {
            if (!_lease.IsNone)
            {
                // This deletes the keys, except those that another server has written since.
                await store.RevokeAsync(_lease, cancellation);
                _lease = LeaseId.None;
                _written.Clear();
            }

            return;
        }

        var renewed = time.GetTimestamp();
        if (_lease.IsNone || await store.KeepAlive(_lease, cancellation) == 0)
        {
            _written.Clear();
            _lease = await store.GrantAsync(TtlSeconds, cancellation, isForKnown: true);
        }

        // An agent that moved to another server and back may have lost its key with the other server's stream.
        var view = store.View();
        foreach (var agent in looking)
        {
            var key = agent.Key;
            if (_written.Contains(agent) && view.Get(key.Span) is not null)
            {
                continue;
            }

            var plan = RegistryPlan.Of([], [new PutOperation(key, default) { Lease = _lease }], []);
            _written.Add(agent);
            await WriteAndRenewAsync(plan with { IsAboutKnown = true });
        }

        foreach (var agent in _written.Where(agent => !looking.Contains(agent)).ToList())
        {
            // The key belongs to another server if the agent moved there.
            var key = agent.Key;
            if (store.View().Get(key.Span) is { } present && present.Lease == _lease)
            {
                var plan = RegistryPlan.Of(
                    [RegistryPlan.At(key, present.ModRevision)],
                    [new DeleteOperation(KeyRange.Single(key))],
                    []
                );
                await WriteAndRenewAsync(plan);
            }

            _written.Remove(agent);
        }

        // With many hosts or a slow disk, a round takes longer than the lease lasts. The pause after a round also
        // comes without a renewal, so a renewal is due after half of the interval.
        async Task WriteAndRenewAsync(RegistryPlan plan)
        {
            await store.TryWriteAsync(plan, cancellation);
            if (time.GetElapsedTime(renewed) >= RenewalInterval / 2)
            {
                renewed = time.GetTimestamp();
                await store.KeepAlive(_lease, cancellation);
            }
        }
    }

    private void Count(Agent agent, int change)
    {
        lock (_lock)
        {
            var count = _looking.GetValueOrDefault(agent) + change;
            _looking[agent] = count;
            if (count == 0)
            {
                _looking.Remove(agent);
            }

            _news.Signal();
        }
    }

    /// <summary>The stream of one agent. Not to be used concurrently.</summary>
    public sealed class Stream(AgentPresence agents, Agent agent) : IDisposable
    {
        private bool _looks;

        /// <param name="looks">The host has instances that the user of the stream may check.</param>
        public void Looks(bool looks)
        {
            if (looks != _looks)
            {
                _looks = looks;
                agents.Count(agent, looks ? 1 : -1);
            }
        }

        public void Dispose() => Looks(false);
    }
}
