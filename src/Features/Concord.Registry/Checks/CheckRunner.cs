using System.Text;
using Concord.Checks;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Kernel;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Store;

namespace Concord.Registry.Checks;

/// <summary>
/// Runs this member's share of the servers' health checks. Each member that runs checks has a key with a lease in the
/// store. When a member dies its lease ends, and the others take over its instances. Nothing is written while there is
/// nothing to check. Checks that agents run are left to them.
/// </summary>
public sealed class CheckRunner(
    RegistryStore store,
    RegistrySignals signals,
    AgentCheckIndex board,
    HealthProbes probes,
    TimeProvider time,
    ILogger<CheckRunner> logger,
    HostWatch? hosts = null,
    RegistryMetrics? metrics = null
) : BackgroundService
{
    /// <summary>How long the instances of a dead member may stay unchecked, roughly.</summary>
    private const int PresenceTtlSeconds = 5;

    /// <summary>The presence is renewed this often. Most background work has the same ticks.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly RegistryLog _log = new(logger);
    private readonly RegistryWriter _writer = new(store, time);
    private readonly CheckOwnership _hosts = new(hosts, time, (node, user) => store.State().AgentsOf(node, user));
    private readonly CheckSchedule _pace = new(store.Admission, time, new RegistryLog(logger).ChecksFailed);
    private readonly Dictionary<
        (string Service, string Id),
        (AgentCheckEntry Entry, CancellationTokenSource Stop)
    > _running = [];
    private Dictionary<(string Service, string Id), AgentCheckEntry> _checked = [];
    private IReadOnlyList<string> _members = [];
    private LeaseId _presence;
    private bool _scans = true;

    /// <summary>The users and rights of the last round: an agent checks what its user may register.</summary>
    private AuthState? _auth;

    /// <summary>The number of instances that this member checks.</summary>
    internal int RunningCount => _running.Count;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await store.Follower(time, Failed).RepeatAsync(RoundAsync, stoppingToken);
        foreach (var key in _running.Keys.ToList())
        {
            Stop(key);
        }

        async Task RoundAsync(CancellationToken stopping)
        {
            await RunOnceAsync(stopping);
            await signals.Checks.WaitAsync(time, TickInterval, stopping);
        }

        void Failed(Exception error)
        {
            // The signals may be handled only in part, so the next round checks everything.
            _scans = true;
            if (error is not StoreException)
            {
                _log.ChecksFailed(error);
            }
        }
    }

    private async Task RunOnceAsync(CancellationToken stop)
    {
        var (membership, changed) = signals.TakeChanged();
        _scans |= membership;
        var state = store.State();
        var isOther =
            signals.TakeAgentsChanged() | _hosts.Refresh() | _scans | !ReferenceEquals(_auth, state.Store.Auth);
        _auth = state.Store.Auth;
        if (_scans)
        {
            board.Set(state.InstancesFrom(""));
        }
        else
        {
            foreach (var (service, id) in changed)
            {
                isOther |= board.Note(service, id, state.Instance(service, id));
            }
        }

        if (isOther)
        {
            var all = board.Entries();
            _hosts.Forget(all.Select(static one => one.Key).ToHashSet());
            _checked = all.Where(one => _hosts.IsServers(one.Key, one.Value.Node, EnvironmentOf(one.Key)))
                .ToDictionary();
        }

        _scans = false;

        // A stalled member cannot store results. It lets its lease end, so that the others take over its checks.
        IReadOnlyList<string> members = [];
        if (!store.IsStalled())
        {
            await AnnounceAsync(stop);
            members = store.State().Checkers();
        }

        if (isOther || !members.SequenceEqual(_members))
        {
            _members = members;
            Share(members, stop);
        }

        string EnvironmentOf((string Service, string Id) key) => state.Instance(key.Service, key.Id)?.Environment ?? "";
    }

    /// <summary>Announces that this member runs checks, as long as there are any.</summary>
    private async Task AnnounceAsync(CancellationToken cancellation)
    {
        if (_checked.Count == 0)
        {
            if (!_presence.IsNone)
            {
                await store.RevokeAsync(_presence, cancellation);
                _presence = LeaseId.None;
            }

            return;
        }

        if (
            !_presence.IsNone
            && await store.KeepAlive(_presence, cancellation) > 0
            && store.View().LeaseKeys(_presence).Count > 0
        )
        {
            return;
        }

        // This must also work in a full store. Otherwise nobody would run checks after a restart.
        var lease = await store.GrantAsync(PresenceTtlSeconds, cancellation, isForKnown: true);
        var plan = RegistryPlan.Of(
            [],
            [new PutOperation(RegistryKeys.Checker(store.Member()), default) { Lease = lease }],
            []
        );
        await store.TryWriteAsync(plan with { IsAboutKnown = true }, cancellation);
        _presence = lease;
    }

    /// <summary>Starts the checks that belong to this member now, and stops the others.</summary>
    private void Share(IReadOnlyList<string> members, CancellationToken stop)
    {
        var own = _checked
            .Where(one => CheckDistribution.Of(one.Key.Service, one.Key.Id, members) == store.Member())
            .ToDictionary();
        foreach (var (key, running) in _running.ToList())
        {
            if (own.GetValueOrDefault(key) != running.Entry)
            {
                Stop(key);
            }
        }

        foreach (var (key, entry) in own)
        {
            if (!_running.ContainsKey(key))
            {
                var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
                _running.Add(key, (entry, ending));
                foreach (var (checkId, spec) in entry.Checks)
                {
                    var run = new Run(key.Service, key.Id, entry, checkId, spec, new(spec));
                    _ = _pace.RunAsync(
                        key.Service,
                        spec,
                        cancel => probes.RunAsync(spec, RequestOf(run), cancel),
                        (found, cancel) => TakeAsync(run, found, cancel),
                        ending.Token
                    );
                }
            }
        }
    }

    /// <summary>The headers of a later generation may be meant for another target.</summary>
    private ProbeRequest RequestOf(Run run) =>
        run is { CheckId: { } checkId, Spec.Kind: not CheckKind.Tcp }
        && store.State() is var state
        && state.Instance(run.Service, run.Id)?.Record.Generation == run.Entry.Generation
        && state.CheckRequests(run.Service, run.Id).TryGetValue(checkId, out var request)
            ? request.ToProbe()
            : ProbeRequest.Get;

    private void Stop((string Service, string Id) key)
    {
        if (_running.Remove(key, out var running))
        {
            running.Stop.Cancel();
            running.Stop.Dispose();
        }
    }

    private async Task TakeAsync(Run run, ProbeResult found, CancellationToken stop)
    {
        var (service, id, entry, checkId, spec, count) = run;
        metrics?.Looked((HealthCheckKind)spec.Kind, InstanceStates.Of(found.State));
        if (store.State().Instance(service, id) is not { } known || known.Record.Generation != entry.Generation)
        {
            return;
        }

        // A member without a leader may be cut off from the instance too. Its write would wait for the network to
        // return, and then overrule the members that have taken over the check.
        if (found.State == CheckState.Critical && !store.HasLeader())
        {
            return;
        }

        var listed = known.Record.Checks?.FirstOrDefault(one => one.Id == checkId);
        if (count.Next((listed?.State ?? known.Record.State) == InstanceState.Critical, found.State) is not { } state)
        {
            return;
        }

        // Writes nothing if the state is unchanged or a check cannot decide it. For an instance with a lost host, the
        // state that it would get back is compared.
        var next = InstanceStates.Of(state);
        var isForgotten = store.Leads() && _hosts.IsForgotten(entry.Node, store.OthersGossip());
        var before = known.Record.BeforeLoss ?? known.Record.State;
        if (
            listed is not null
                ? next == listed.State && CheckListPlanner.IsSettled(known.Record)
                : (next == before && !(isForgotten && known.Record.BeforeLoss is not null))
                    || known.Record.State == InstanceState.Draining
                    || (next != InstanceState.Critical && _hosts.IsDead(entry.Node))
        )
        {
            return;
        }

        try
        {
            var write = checkId is null
                ? _writer.CheckedAsync(service, id, entry.Generation, next, found.Reason, isForgotten, stop)
                : _writer.CheckedOneAsync(service, id, entry.Generation, checkId, next, found.Reason, stop);
            if (await write is not null)
            {
                metrics?.Turned((HealthCheckKind)spec.Kind, next);
                _log.Checked(service, checkId is null ? id : $"{id}/{checkId}", next.Word(), found.Reason);
            }
        }
        catch (Exception e) when (e is StoreException or RegistryException)
        {
            _log.ResultNotWritten(e, service, id);
        }
    }

    /// <summary>One check that this member runs.</summary>
    private sealed record Run(
        string Service,
        string Id,
        AgentCheckEntry Entry,
        string? CheckId,
        CheckSpec Spec,
        CheckThreshold Count
    );
}

/// <summary>
/// Decides whether the agent or the servers check an instance. The agent checks it if some server sends it the instance
/// (<see cref="AgentPresence"/>), which depends on the rights of its user. The user in its gossip counts in the same
/// way, because the agent keeps checking while it reaches no server. Gossip without a user counts only while access
/// control is off. If the agent is missing, the servers wait for a while, because it may be restarting, and this server
/// may have started a moment ago. Without gossip, they wait only for agents that were there before. Not thread-safe,
/// except <see cref="IsDead"/>.
/// </summary>
/// <param name="agentsOf">Returns the rights of the streams of a host, and of the user that its agent names.</param>
public sealed class CheckOwnership(
    HostWatch? hosts,
    TimeProvider time,
    Func<string, string?, IReadOnlyList<RegistryRights>> agentsOf
)
{
    /// <summary>
    /// This is about as long as the gossip group takes to notice a dead host. A restart of an agent is shorter.
    /// </summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The entries are by instance, not by host. A client may falsely claim to be a host's agent for one instance, and
    /// that must not delay the other instances.
    /// </summary>
    private readonly Dictionary<(string Service, string Id), (long Since, bool IsOver)> _missing = [];
    private readonly HashSet<(string Service, string Id)> _seen = [];

    /// <summary>By host, since the last check.</summary>
    private readonly Dictionary<string, IReadOnlyList<RegistryRights>> _agents = [];
    private HostView _view = HostView.Nothing;

    /// <summary>
    /// Reads the states of hosts again. True if the set of instances that the servers check may have changed.
    /// </summary>
    public bool Refresh()
    {
        _agents.Clear();
        var before = _view;
        _view = hosts?.Look() ?? HostView.Nothing;
        return _view.Version != before.Version
            || _missing.Values.Any(one => !one.IsOver && time.GetElapsedTime(one.Since) >= TimeLimit);
    }

    /// <summary>Whether the servers have to check this instance.</summary>
    /// <param name="node">Its host.</param>
    public bool IsServers((string Service, string Id) instance, string? node, string environment = "")
    {
        if (node is null)
        {
            return true;
        }

        if (IsAgents(instance, node, environment))
        {
            _missing.Remove(instance);
            _seen.Add(instance);
            return false;
        }

        if (hosts is null && !_seen.Contains(instance))
        {
            return true;
        }

        if (!_missing.TryGetValue(instance, out var missing))
        {
            missing = (time.GetTimestamp(), false);
        }

        _missing[instance] = missing = missing with { IsOver = time.GetElapsedTime(missing.Since) >= TimeLimit };
        return missing.IsOver;
    }

    private bool IsAgents((string Service, string Id) instance, string node, string environment)
    {
        if (!_agents.TryGetValue(node, out var agents))
        {
            var announced = _view.Checking.Contains(node) ? _view.Users.GetValueOrDefault(node, "") : null;
            _agents.Add(node, agents = agentsOf(node, announced));
        }

        return !_view.Dead.Contains(node)
            && agents.Any(may => may.MayRegister(instance.Service, instance.Id, environment));
    }

    /// <summary>
    /// Whether the gossip group has found the host dead. Then no check can make its instances passing.
    /// </summary>
    public bool IsDead(string? node) => node is not null && hosts?.Look().Dead.Contains(node) == true;

    /// <summary>
    /// Whether the gossip group no longer knows the host, so that only checks decide the state of its instances. The
    /// leader decides this.
    /// </summary>
    /// <param name="othersGossip">
    /// Other members gossip. Then a member that does not gossip cannot know the answer.
    /// </param>
    public bool IsForgotten(string? node, bool othersGossip) =>
        node is null
        || (hosts is null ? !othersGossip : hosts.Look() is { IsCutOff: false } view && !view.Dead.Contains(node));

    /// <summary>Drops instances that no longer exist.</summary>
    public void Forget(IReadOnlySet<(string Service, string Id)> present)
    {
        foreach (var gone in _missing.Keys.Where(instance => !present.Contains(instance)).ToList())
        {
            _missing.Remove(gone);
        }

        _seen.IntersectWith(present);
    }
}

/// <summary>
/// Decides which member checks an instance: the one with the highest hash of member and instance (rendezvous hashing;
/// Thaler and Ravishankar, 1998). All members get the same result without communication, and when one leaves, only its
/// own instances move.
/// </summary>
public static class CheckDistribution
{
    /// <summary>The member that checks the instance, or null if no member runs checks.</summary>
    public static string? Of(string service, string id, IReadOnlyList<string> members)
    {
        string? best = null;
        ulong highest = 0;
        foreach (var member in members)
        {
            var hash = Hash($"{member}/{service}/{id}");
            if (best is null || hash > highest || (hash == highest && string.CompareOrdinal(member, best) > 0))
            {
                (best, highest) = (member, hash);
            }
        }

        return best;
    }

    /// <summary>
    /// FNV-1a with a final mixing step, because the upper bits of FNV-1a hardly depend on the last letters.
    /// </summary>
    private static ulong Hash(string text)
    {
        var hash = 14695981039346656037UL;
        foreach (var one in Encoding.UTF8.GetBytes(text))
        {
            hash = (hash ^ one) * 1099511628211UL;
        }

        return SplitMix.Mix(hash);
    }
}
