using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Registry.Expiry;

/// <summary>
/// Handles instances whose renewals have ended or whose host is dead. They become critical first and are removed later,
/// never too many of a service at once. The leader does this. Each plan is only written if the state is unchanged, so
/// two members that both think they lead do no harm.
/// </summary>
public sealed class ExpirySweeper(
    RegistryStore store,
    RegistrySignals signals,
    ExpiryRules rules,
    TimeProvider time,
    ILogger<ExpirySweeper> logger,
    HostWatch? hosts = null,
    RegistryMetrics? metrics = null
) : BackgroundService
{
    /// <summary>
    /// The number of expired instances in one transaction. Each needs two comparisons, and 128 operations are allowed.
    /// </summary>
    private const int PerTransaction = 32;

    /// <summary>An instance with a list of checks needs one comparison, and one more for each TTL check.</summary>
    private const int ListsPerTransaction = 128 / (1 + RegistryLimits.Checks);

    /// <summary>The writes of clients wait for at most so many transactions.</summary>
    private const int ServicesAtOnce = 64;

    /// <summary>How often open cases are checked if nothing new expires.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often all instances are checked, to find what a former leader has left undone.</summary>
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A lost host that the gossip group no longer knows is given up after this time, which is longer than a server
    /// needs to find the other servers.
    /// </summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The writes for many services share a flush. Otherwise thousands of expired services would delay all others. The
    /// scheduler runs one step at a time, so the fields need no lock while every await returns to it.
    /// </summary>
    private readonly TaskScheduler _sweeps = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;

    private readonly RegistryLog _log = new(logger);
    private readonly ExpiryPlan _book = new(rules);
    private readonly Dictionary<string, int> _reported = [];
    private readonly HashSet<string> _refused = [];
    private readonly Dictionary<string, TimeSpan> _unknown = [];
    private HostView _hosts = HostView.Nothing;
    private long? _lastScan;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store.Follower(time, Failed).RepeatAsync(RoundAsync, stoppingToken);

    private async Task RoundAsync(CancellationToken stopping)
    {
        await RunOnceAsync(stopping);
        await signals.Expiry.WaitAsync(time, TickInterval, stopping);
    }

    /// <summary>The next round checks all instances. A failure of the store means no leader, or a new one.</summary>
    private void Failed(Exception error)
    {
        _lastScan = null;
        if (error is not StoreException)
        {
            _log.SweepFailed(error, "all services");
        }
    }

    /// <summary>Handles new and open cases, and checks all instances now and then.</summary>
    internal async Task RunOnceAsync(CancellationToken cancellation)
    {
        var ended = signals.TakeEnded();
        if (!store.Leads())
        {
            _lastScan = null;
            _book.Clear(Clock);
            _reported.Clear();
            _refused.Clear();
            _unknown.Clear();
            return;
        }

        var view = hosts?.Look() ?? HostView.Nothing;
        var scans =
            _lastScan is not { } last || time.GetElapsedTime(last) >= ScanInterval || view.Version != _hosts.Version;
        _hosts = view;
        var services = ended.Select(static one => one.Service).Concat(_book.Open).ToHashSet();
        if (!scans && services.Count == 0)
        {
            return;
        }

        var state = await store.ReadAsync(cancellation);
        if (scans)
        {
            var all = state.InstancesFrom("");
            NoteUnknown(all);
            services.UnionWith(
                all.Where(one => one.IsExpired || IsLost(one) || IsFound(one) || IsForgotten(one))
                    .Select(static one => one.Service)
            );
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            services.UnionWith(
                all.Where(one => one.Record.IsOverdue(now) || CheckListPlanner.Lapsed(state, one).Any())
                    .Select(static one => one.Service)
            );
            _lastScan = time.GetTimestamp();
            foreach (var plan in LostServices.ForgetReturned(state))
            {
                await store.TryWriteAsync(plan, cancellation);
            }
        }

        foreach (var part in services.Chunk(ServicesAtOnce))
        {
            await Task.WhenAll(part.Select(StartAsync));
        }

        Task StartAsync(string service) =>
            Task
                .Factory.StartNew(
                    () => SweepAsync(service, state, cancellation),
                    cancellation,
                    TaskCreationOptions.None,
                    _sweeps
                )
                .Unwrap();
    }

    private TimeSpan Clock => time.GetElapsedTime(0);

    /// <summary>An error in one service must not delay the others, unless they would fail as well.</summary>
    private async Task SweepAsync(string service, RegistryState state, CancellationToken cancellation)
    {
        try
        {
            await ActAsync(service, state, cancellation);
        }
        catch (StoreException e)
            when (e.Failure is StoreFailure.NoSpace or StoreFailure.DiskFull or StoreFailure.RequestTooLarge)
        {
            if (_refused.Add(service))
            {
                _log.SweepRefused(service, e.Message);
            }
        }
        catch (Exception e) when (e is not (StoreException or OperationCanceledException))
        {
            _log.SweepFailed(e, service);
        }
    }

    private async Task ActAsync(string service, RegistryState state, CancellationToken cancellation)
    {
        var instances = state.Instances(service);
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var lapsed = instances
            .Where(one => CheckListPlanner.Lapsed(state, one).Any())
            .ToDictionary(static one => one.Id);
        var verdict = _book.Evaluate(service, instances, one => IsLost(one) || lapsed.ContainsKey(one.Id), Clock, now);
        var (critical, gone) = (0, 0);

        // Instances that get no calls anyway do not count for the share.
        var silent = verdict.Critical.Where(one => lapsed.ContainsKey(one.Id)).Concat(lapsed.Values.Where(IsOut));
        foreach (var part in silent.Chunk(ListsPerTransaction))
        {
            var turned = part.Count(static one => !IsOut(one));
            critical += await IsWrittenAsync(CheckListPlanner.Expire(state, part, now), turned) ? turned : 0;
        }

        // If an instance returns meanwhile, the plan is not written, and the next round handles the rest.
        foreach (
            var part in verdict
                .Critical.Where(one => !one.IsExpired && !lapsed.ContainsKey(one.Id))
                .Chunk(PerTransaction)
        )
        {
            critical += await IsWrittenAsync(RegistryPlanner.LoseHost(part, now, _hosts.Runs), turned: part.Length)
                ? part.Length
                : 0;
        }

        foreach (var part in verdict.Critical.Where(static one => one.IsExpired).Chunk(PerTransaction))
        {
            critical += await IsWrittenAsync(RegistryPlanner.Expire(part, [], now), turned: part.Length)
                ? part.Length
                : 0;
        }

        foreach (var plan in LostServices.Mark(state, instances, verdict.Gone))
        {
            await store.TryWriteAsync(plan, cancellation);
        }

        foreach (var part in verdict.Gone.Chunk(PerTransaction))
        {
            // Draining instances have announced their end and do not count.
            var charged = part.Count(static one => one.Record.State != InstanceState.Draining);
            gone += await IsWrittenAsync(RegistryPlanner.Expire([], part, now), removed: charged) ? part.Length : 0;
        }

        metrics?.Expired(critical, gone);
        foreach (var part in instances.Where(IsFound).Chunk(PerTransaction))
        {
            await WriteReturnAsync(RegistryPlanner.FindHost(part, now, _hosts.Runs));
        }

        foreach (var part in instances.Where(IsForgotten).Chunk(PerTransaction))
        {
            await WriteReturnAsync(RegistryPlanner.ForgetHost(part, now));
        }

        _refused.Remove(service);
        if (critical + gone > 0)
        {
            _log.Expired(service, critical, gone);
        }

        if (verdict.Held > 0 && _reported.GetValueOrDefault(service) != verdict.Held)
        {
            _log.Held(service, verdict.Held, instances.Count, rules.SharePercent);
        }

        _reported.Remove(service);
        if (verdict.Held > 0)
        {
            _reported.Add(service, verdict.Held);
        }

        async Task<bool> IsWrittenAsync(RegistryPlan plan, int turned = 0, int removed = 0)
        {
            try
            {
                if (await store.TryWriteAsync(plan, cancellation) is null)
                {
                    return false;
                }
            }
            catch (StoreException e) when (e.IsOutcomeUnknown)
            {
                // Otherwise each write that times out would expire one more share of the instances.
                _book.Charge(service, Clock, turned, removed);
                throw;
            }

            _book.Charge(service, Clock, turned, removed);
            return true;
        }

        async Task WriteReturnAsync(RegistryPlan plan)
        {
            if (await store.TryWriteAsync(plan, cancellation) is null)
            {
                // An instance has changed meanwhile. These instances are not open cases, so only a scan finds them.
                _lastScan = null;
            }
        }
    }

    private static bool IsOut(RegistryInstance one) =>
        one.Record.State is InstanceState.Critical or InstanceState.Draining;

    /// <summary>Its host is dead. Draining instances leave anyway.</summary>
    private bool IsLost(RegistryInstance one) =>
        one.Record is { Node: { } node, State: not InstanceState.Draining } && _hosts.Dead.Contains(node);

    /// <summary>Its host was lost and is back, and the instance has not expired.</summary>
    private bool IsFound(RegistryInstance one) =>
        one is { IsExpired: false, Record: { Node: { } node, OnReturn: not null } } && _hosts.Alive.Contains(node);

    private bool IsForgotten(RegistryInstance one) =>
        one is { IsExpired: false, Record: { Node: { } node, BeforeLoss: not null } }
        && _unknown.TryGetValue(node, out var since)
        && Clock - since >= ForgottenAfter;

    /// <summary>
    /// Notes lost hosts that the gossip group no longer knows. A server cannot know this if it hears no other server,
    /// or if it does not gossip while others do.
    /// </summary>
    private void NoteUnknown(IReadOnlyList<RegistryInstance> all)
    {
        var unknown =
            (hosts is null ? store.OthersGossip() : _hosts.IsCutOff)
                ? []
                : all.Where(static one => one.Record.BeforeLoss is not null)
                    .Select(static one => one.Record.Node)
                    .OfType<string>()
                    .Where(node => !_hosts.Dead.Contains(node) && !_hosts.Alive.Contains(node))
                    .ToHashSet();
        foreach (var node in _unknown.Keys.Where(node => !unknown.Contains(node)).ToList())
        {
            _unknown.Remove(node);
        }

        foreach (var node in unknown)
        {
            _unknown.TryAdd(node, Clock);
        }
    }
}
