using Concord.Client.Balancing.Health;
using Concord.Client.Balancing.Routing;
using Concord.Client.Registry;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Balancing;

/// <summary>
/// The instances of one service as one caller uses them. It gets the registry's view and the outcome of every call, and
/// chooses an instance for each call. Draining and critical instances and those in maintenance are left out. Instances
/// whose calls fail are ejected for a while, and new ones get their share slowly. A routing policy splits and ranks the
/// instances, a balancing policy chooses among them.
/// </summary>
/// <remarks>
/// A pick takes no lock and allocates nothing: it reads one immutable table. The table is built again, under a lock,
/// when the view, an ejection, a slow start or a route changes. The pool does not call the registry; <see
/// cref="Following.ServiceDirectory"/> does, and passes the views on.
/// A large table can take long. So calls and readers of the status never wait for the lock, and only one tick does.
/// </remarks>
public sealed class EndpointPool : IDisposable
{
    /// <summary>How often ejections and slow starts are checked. Both last tens of seconds.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>The registry's default. It is used for views without a summary.</summary>
    private const int PanicPercentDefault = 30;

    /// <summary>
    /// How long an instance must be critical before calls that wait for it are sent elsewhere. An instance that only
    /// lost its connection to a server is critical for just a moment.
    /// </summary>
    private static readonly TimeSpan GivenUpAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly EndpointPoolOptions _options;
    private readonly IBalancingPolicy _policy;
    private readonly RouteBuilder _builder;
    private readonly BalancingRandom _random;
    private readonly ILogger _log;
    private readonly Ejector _ejector;
    private readonly long _origin;
    private readonly ITimer _timer;
    private readonly Dictionary<InstanceKey, PoolEndpoint> _endpoints = [];

    /// <summary>
    /// The critical endpoints that calls may still wait for, with the time since when they are critical. Instances that
    /// the registry has removed since then are included.
    /// </summary>
    private readonly Dictionary<PoolEndpoint, TimeSpan> _critical = [];

    private readonly TaskCompletionSource _filled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RouteTable _table = RouteTable.Empty;
    private ServiceView? _view;
    private ServiceView? _held;
    private TimeSpan _heldUntil;
    private bool _disposed;
    private int _isTicking;

    /// <exception cref="ArgumentException">An option is invalid; the message names all that are.</exception>
    internal EndpointPool(string service, EndpointPoolOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(service);

        // The registry accepts a name with upper-case letters, but answers in lower case.
        Service = service.ToLowerInvariant();
        _options = options ?? new();
        _options.Validate();
        _policy = _options.CreatePolicy();
        _builder = new RouteBuilder(_policy, _options);
        _random = _options.Seed is { } seed ? new(StableHash.Mix(seed)) : new();
        _log = GuardedLogger.Create(_options.LoggerFactory, "Concord.Balancing");
        _origin = _options.TimeProvider.GetTimestamp();
        _ejector = new(Service, _options, _log);
        RetryBudget = new RetryBudget(_options.RetryBudget, () => Now);
        if (_options.Routing is { } routing)
        {
            routing.Changed += OnRoutingChanged;
        }

        _timer = _options.TimeProvider.CreateTimer(_ => TickAlone(), null, TickInterval, TickInterval);
    }

    /// <summary>
    /// Raised when <see cref="Endpoints"/> or <see cref="Callable"/> have changed, on the thread that made the change.
    /// </summary>
    public event Action? Changed;

    public string Service { get; }

    /// <summary>All endpoints that calls may go to, including ejected and critical ones.</summary>
    public IReadOnlyList<PoolEndpoint> Endpoints => Volatile.Read(ref _table).Candidates;

    /// <summary>The endpoints that calls go to at present, considering health and routes.</summary>
    internal IReadOnlyList<PoolEndpoint> Callable => Volatile.Read(ref _table).Callable;

    /// <summary>The policy that splits and ranks the instances; null: none.</summary>
    internal IRoutingPolicy? Routing => _options.Routing;

    /// <summary>Limits retries and hedged calls.</summary>
    internal RetryBudget RetryBudget { get; }

    /// <summary>Completes when the pool has got its first view, even if that has no instances.</summary>
    internal Task Filled => _filled.Task;

    /// <summary>The number of healthy endpoints.</summary>
    internal int Healthy => Volatile.Read(ref _table).Healthy;

    /// <summary>The time since the pool began.</summary>
    private TimeSpan Now => _options.TimeProvider.GetElapsedTime(_origin);

    /// <summary>Chooses the endpoint for a call. False if there is none that may be called.</summary>
    public bool TryPick(in SelectionContext context, out EndpointPick pick)
    {
        var now = Now;
        if (Volatile.Read(ref _table).SelectForAttempt(context with { Now = now }, _random) is { } endpoint)
        {
            pick = Begin(endpoint, now);
            return true;
        }

        pick = default;
        return false;
    }

    /// <summary>
    /// Chooses an endpoint without counting a call, for callers that may still decide otherwise; they call <see
    /// cref="Begin(PoolEndpoint)"/> afterwards. Null if there is none.
    /// </summary>
    internal PoolEndpoint? Peek(in SelectionContext context) =>
        Volatile.Read(ref _table).Select(context with { Now = Now }, _random);

    /// <summary>Counts a call to this endpoint as in flight.</summary>
    internal EndpointPick Begin(PoolEndpoint endpoint)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return Begin(endpoint, Now);
    }

    private EndpointPick Begin(PoolEndpoint endpoint, TimeSpan now)
    {
        endpoint.Enter();
        _policy.Started(endpoint);
        return new EndpointPick(this, endpoint, now);
    }

    internal void Withdraw(PoolEndpoint endpoint) => Complete(endpoint, Now, CallOutcome.Abandoned);

    internal void Complete(PoolEndpoint endpoint, TimeSpan started, CallOutcome outcome)
    {
        endpoint.Leave();
        var now = Now;
        var latency = now - started;
        _policy.Completed(endpoint, latency, outcome, now);
        var isFailure = outcome is CallOutcome.Failure or CallOutcome.ConnectionFailure;
        if (outcome == CallOutcome.Abandoned)
        {
            if (latency < _options.Outliers.AbandonedAfter)
            {
                return;
            }

            isFailure = true;
        }

        if (
            endpoint.Health.Count(isFailure, outcome == CallOutcome.ConnectionFailure, now, _options.Outliers)
                is { } reason
            && !endpoint.IsEjected
            && !endpoint.Health.IsKept
        )
        {
            Eject(endpoint, reason);
        }
    }

    /// <summary>Takes the registry's view of the service; other services in it are ignored.</summary>
    internal void Update(ServiceView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        var before = Volatile.Read(ref _table);
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            if (view.Instances.Any(one => one.Service == Service) || !Holds_NeedsGate(view))
            {
                _held = null;
                Apply_NeedsGate(view);
            }
        }

        _filled.TrySetResult();
        AnnounceSince(before);
    }

    /// <summary>The present state of the pool.</summary>
    public PoolStatus GetStatus()
    {
        var (table, now) = (Volatile.Read(ref _table), Now);
        return new(
            Service,
            _policy.Name,
            table.Healthy,
            table.IsPanic,
            Volatile.Read(ref _held) is not null,
            [
                .. table.Candidates.Select(one => new EndpointStatus(
                    one.Instance.Id,
                    one.Uri,
                    one.Instance.Zone,
                    one.Instance.Weight,
                    one.Instance.State,
                    one.IsEjected,
                    one.Active,
                    Ramp(one, now),
                    TimeSpan.FromSeconds(one.LatencySeconds(now, Policies.PeakEwmaPolicy.DecayDefault))
                )),
            ]
        );
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
        }

        if (_options.Routing is { } routing)
        {
            routing.Changed -= OnRoutingChanged;
        }

        _timer.Dispose();
        _filled.TrySetResult();
    }

    /// <summary>The timer also fires while the last tick runs, and each further one would block a thread.</summary>
    private void TickAlone()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        try
        {
            Tick();
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }

    /// <summary>
    /// Does what depends on time alone: ends ejections and slow starts, compares success rates, and accepts an empty
    /// view after the grace time.
    /// </summary>
    private void Tick()
    {
        var before = Volatile.Read(ref _table);
        List<PoolEndpoint> givenUp = [];
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            var now = Now;
            var rebuild = _ejector.Tick(_table, now);
            if (_held is { } empty && now >= _heldUntil)
            {
                _held = null;
                Apply_NeedsGate(empty);
            }
            else if (rebuild)
            {
                Rebuild_NeedsGate(now);
            }

            if (_critical.Count > 0 && _table is { Healthy: > 0, IsPanic: false })
            {
                givenUp.AddRange(_critical.Where(one => now - one.Value >= GivenUpAfter).Select(one => one.Key));

                // New calls may still go to this endpoint, for example in panic mode. A removed instance is dropped
                // with its last waiting call.
                foreach (var one in givenUp)
                {
                    _critical[one] = now;
                    if (IsUnused_NeedsGate(one))
                    {
                        _critical.Remove(one);
                    }
                }
            }
        }

        foreach (var one in givenUp)
        {
            _ = one.GiveUpAsync();
        }

        AnnounceSince(before);
    }

    /// <summary>True if the view has lost all instances at once and is not accepted yet.</summary>
    private bool Holds_NeedsGate(ServiceView view)
    {
        if (_held is null && (_table.Candidates.Count == 0 || _options.EmptyGrace == TimeSpan.Zero))
        {
            return false;
        }

        if (_held is null)
        {
            _heldUntil = LongTimes.After(Now, _options.EmptyGrace);
            ClientLog.EmptyHeld(_log, Service, _options.EmptyGrace);
        }

        _held = view;
        return true;
    }

    private void Apply_NeedsGate(ServiceView view)
    {
        var now = Now;
        var isFirst = _view is null;
        _view = view;
        var seen = new HashSet<InstanceKey>();
        foreach (var instance in view.Instances)
        {
            if (instance.Service != Service || !MayBeCalled(instance) || AddressOf(instance) is not { } address)
            {
                continue;
            }

            seen.Add(instance.Key);
            if (
                !_endpoints.TryGetValue(instance.Key, out var endpoint)
                || endpoint.Instance.Generation != instance.Generation
                || endpoint.Address != address
            )
            {
                // This is another process, or the same process at another address. What was learned about it no longer
                // applies.
                _endpoints[instance.Key] = endpoint = new PoolEndpoint(instance, address);
                if (!isFirst)
                {
                    _ejector.StartSlowly(endpoint, now);
                }

                // In panic mode, calls also go to critical instances.
                if (instance.State == InstanceState.Critical)
                {
                    _critical[endpoint] = now;
                }

                continue;
            }

            var wasCritical = endpoint.Instance.State == InstanceState.Critical;
            endpoint.Update(instance);
            if (instance.State != InstanceState.Critical)
            {
                _critical.Remove(endpoint);
            }
            else if (!wasCritical)
            {
                _critical[endpoint] = now;
            }

            if (wasCritical && instance.State != InstanceState.Critical)
            {
                _ejector.Recovered(endpoint, now);
            }
        }

        foreach (var gone in _endpoints.Keys.Where(key => !seen.Contains(key)).ToList())
        {
            _endpoints.Remove(gone);
        }

        if (_endpoints.Count == 0)
        {
            _endpoints.TrimExcess();
        }

        Rebuild_NeedsGate(now);

        // Ticks drop these only while other instances are healthy, and a service can stay critical for days.
        // Calls could still pick them from the former table until now.
        foreach (var unused in _critical.Keys.Where(IsUnused_NeedsGate).ToList())
        {
            _critical.Remove(unused);
        }
    }

    /// <summary>The endpoint was removed or replaced, and no call waits for it.</summary>
    private bool IsUnused_NeedsGate(PoolEndpoint endpoint) =>
        endpoint.Active == 0 && _endpoints.GetValueOrDefault(endpoint.Instance.Key) != endpoint;

    /// <summary>
    /// Starting instances are not ready, draining ones take no new calls, and maintenance is an operator's decision.
    /// These are not called even in panic mode.
    /// </summary>
    private static bool MayBeCalled(ServiceInstance instance) =>
        instance.Weight > 0
        && instance.State is InstanceState.Passing or InstanceState.Warning or InstanceState.Critical;

    private ServiceEndpoint? AddressOf(ServiceInstance instance)
    {
        // The registry accepts schemes that are invalid in a URL. Such an endpoint cannot be called by URL.
        var named = instance.Endpoints.Where(one =>
            (_options.EndpointName is null || one.Name == _options.EndpointName)
            && Uri.TryCreate(one.Url, UriKind.Absolute, out _)
        );
        return _options.Schemes.Count == 0
            ? named.FirstOrDefault()
            : _options
                .Schemes.Select(scheme => named.FirstOrDefault(one => one.Scheme == scheme))
                .FirstOrDefault(one => one is not null);
    }

    private double Ramp(PoolEndpoint endpoint, TimeSpan now) =>
        endpoint.Health.RampSince is { } since ? _options.SlowStart.Ramp(now - since) : 1;

    private void Eject(PoolEndpoint endpoint, string reason)
    {
        var before = Volatile.Read(ref _table);
        _ejector.Request(endpoint, reason);
        if (!_gate.TryEnter())
        {
            // The next ejection or tick does it. Thousands of instances can fail at once, and one table covers them.
            return;
        }

        try
        {
            var now = Now;
            if (!_disposed && _ejector.EjectRequested(_table.Candidates, now))
            {
                Rebuild_NeedsGate(now);
            }
        }
        finally
        {
            _gate.Exit();
        }

        AnnounceSince(before);
    }

    private void Rebuild_NeedsGate(TimeSpan now)
    {
        if (_view is null)
        {
            return;
        }

        // Whether an endpoint may be ejected depends on the others, so it is decided again.
        foreach (var endpoint in _endpoints.Values)
        {
            (endpoint.Health.IsKept, endpoint.Health.IsNeeded) = (false, false);
        }

        List<PoolEndpoint> candidates = [.. _endpoints.OrderBy(one => one.Key).Select(one => one.Value)];
        var panicPercent = _options.PanicPercent
            ?? _view.Services.FirstOrDefault(one => one.Name == Service)?.PanicPercent
            ?? PanicPercentDefault;
        var before = _table;
        var plan = Plan(candidates);
        var after = Build();
        if (Ejector.Needed(after, now) is { Count: > 0 } needed)
        {
            needed.ForEach(static one => one.Health.IsNeeded = true);
            after = Build();
        }

        Volatile.Write(ref _table, after);
        if (after.IsPanic && !before.IsPanic)
        {
            ClientLog.PanicBegins(_log, Service, after.Healthy, candidates.Count);
        }
        else if (before.IsPanic && !after.IsPanic)
        {
            ClientLog.PanicEnds(_log, Service, after.Healthy, candidates.Count);
        }

        RouteTable Build() =>
            _builder.Build(
                plan,
                candidates,
                key => _endpoints.GetValueOrDefault(key),
                one => Ramp(one, now),
                panicPercent,
                before
            );
    }

    private RoutingPlan Plan(List<PoolEndpoint> candidates)
    {
        List<ServiceInstance> instances = [.. candidates.Select(one => one.Instance)];
        try
        {
            return _options.Routing?.Route(new(Service, instances, _options.Zone)) ?? RoutingPlan.Of(instances);
        }
        catch (Exception error)
        {
            ClientLog.RoutingFailed(_log, error, Service);
            return RoutingPlan.Of(instances);
        }
    }

    private void OnRoutingChanged()
    {
        var before = Volatile.Read(ref _table);
        lock (_gate)
        {
            if (!_disposed)
            {
                Rebuild_NeedsGate(Now);
            }
        }

        AnnounceSince(before);
    }

    /// <summary>This runs outside the lock, because listeners may use the pool.</summary>
    private void AnnounceSince(RouteTable before)
    {
        var after = Volatile.Read(ref _table);
        if (before.Candidates.SequenceEqual(after.Candidates) && before.Callable.SequenceEqual(after.Callable))
        {
            return;
        }

        foreach (var listener in Changed?.GetInvocationList() ?? [])
        {
            try
            {
                ((Action)listener)();
            }
            catch (Exception error)
            {
                ClientLog.ListenerFailed(_log, error, Service);
            }
        }
    }
}
