using Concord.Client.Cache;
using Concord.Client.Connection;
using Concord.Client.Registry;
using Concord.Client.Routing;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Balancing.Following;

/// <summary>
/// Follows one service and updates its pools. While no server can be reached, the last view stays in use, and the pools
/// notice by themselves which instances do not answer. It never fails; if a server refuses, it asks again.
/// </summary>
internal sealed class FollowedService : IAsyncDisposable
{
    /// <summary>A rolling restart causes dozens of changes. One write covers all changes within this time.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromSeconds(1);

    /// <summary>How often an empty service checks whether its pools have dropped the former instances.</summary>
    private static readonly TimeSpan FreeInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly string _service;
    private readonly InstanceFilter _filter;
    private readonly Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> _watch;
    private readonly ConcordClientOptions _options;
    private readonly InstanceCacheFile? _cache;
    private readonly InstanceRoom _room;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<PoolTarget, (EndpointPool Pool, Task Ready)> _pools = [];
    private readonly List<EndpointPool> _fed = [];

    /// <summary>The pools of callers that got no instances, because there is no room for their endpoints.</summary>
    private readonly HashSet<EndpointPool> _unfed = [];
    private readonly Func<RouteRulesFollower>? _follow;
    private readonly CacheSaver _saver;
    private readonly ITimer _save;
    private readonly ITimer _free;
    private readonly Task _running;
    private ServiceView? _view;

    /// <summary>The view that counts in the room. After an empty view, pools keep it for their grace time.</summary>
    private ServiceView? _counted;
    private ServiceView? _unsaved;
    private RouteRulesFollower? _rules;
    private bool _isTooLarge;
    private bool _isDisposed;

    public FollowedService(
        string service,
        string environment,
        Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> watch,
        ConcordClientOptions options,
        string? cacheDirectory,
        InstanceRoom room,
        Func<RouteRulesFollower>? follow = null
    )
    {
        _service = service;
        _filter = new() { Service = service, Environment = environment };
        _room = room;
        _follow = follow;
        _watch = watch;
        _options = options;
        _log = GuardedLogger.Create(options.LoggerFactory, "Concord.Balancing");
        _saver = new(Save, _log);
        _save = options.TimeProvider.CreateTimer(
            _ => _saver.Request(),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _free = options.TimeProvider.CreateTimer(_ => Free(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (cacheDirectory is not null)
        {
            _cache = new InstanceCacheFile(cacheDirectory, service, _log, environment);
            if (_cache.TryLoad(out var known) && room.TrySet(_service, InstanceRoom.BytesOf(known)))
            {
                _view = _counted = known;
                ClientLog.Loaded(_log, service, _view.Instances.Count, _cache.Path);
            }
        }

        _running = Task.Run(RunAsync);
    }

    /// <summary>
    /// The pool for this target, made on first use, and a task that completes when its instances and routing rules are
    /// known.
    /// </summary>
    public (EndpointPool Pool, Task Ready) Pool(PoolTarget target, Func<EndpointPoolOptions> options, string region)
    {
        lock (_gate)
        {
            if (_pools.TryGetValue(target, out var known))
            {
                return known;
            }

            var made = options();
            var rules = Task.CompletedTask;
            // The routing policy listens to changes until the rules are disposed of, together with the pools.
            if (made.Routing is null && _follow is not null)
            {
                made = made with
                {
                    Routing = new RuleRouting(_rules ??= _follow(), new CallerPlace(made.Zone, region)),
                };
                rules = _rules.Ready;
            }

            var pool = new EndpointPool(target.Service, made);
            _pools.Add(target, known = (pool, Task.WhenAll(pool.Filled, rules)));
            if (_view is not null)
            {
                pool.Update(_view);
            }

            return known;
        }
    }

    /// <summary>Adds a pool that the caller made; <see cref="Fill"/> gives it the present view.</summary>
    public void Join(EndpointPool pool)
    {
        lock (_gate)
        {
            _fed.Add(pool);
        }
    }

    public void Fill(EndpointPool pool)
    {
        lock (_gate)
        {
            Refill_NeedsGate();
            if (_view is not null && !_unfed.Contains(pool))
            {
                pool.Update(_view);
            }
        }
    }

    /// <summary>True if no pool is left.</summary>
    public bool Leave(EndpointPool pool)
    {
        lock (_gate)
        {
            var wasFed = _fed.Remove(pool);
            _unfed.Remove(pool);
            Refill_NeedsGate();
            return wasFed && _fed.Count == 0 && _pools.Count == 0;
        }
    }

    public IReadOnlyList<PoolStatus> GetStatus()
    {
        lock (_gate)
        {
            return [.. _pools.Values.Select(one => one.Pool).Concat(_fed).Select(pool => pool.GetStatus())];
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await _save.DisposeAsync().ConfigureAwait(false);
        lock (_gate)
        {
            // A timer that has already fired must not change the room any more.
            _isDisposed = true;
            _free.Dispose();
        }

        _room.TrySet(_service, 0);
        if (Volatile.Read(ref _unsaved) is not null)
        {
            _saver.Request();
        }

        await _saver.FlushAsync().ConfigureAwait(false);
        RouteRulesFollower? rules;
        lock (_gate)
        {
            foreach (var (pool, _) in _pools.Values)
            {
                pool.Dispose();
            }

            rules = _rules;
        }

        if (rules is not null)
        {
            await rules.DisposeAsync().ConfigureAwait(false);
        }

        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        var failures = 0;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await foreach (var news in _watch(_filter, _stop.Token).ConfigureAwait(false))
                {
                    if (news is ServiceWatchEvent.Interrupted interrupted)
                    {
                        ClientLog.Interrupted(
                            _log,
                            failures++ == 0 ? LogLevel.Information : LogLevel.Debug,
                            _service,
                            interrupted.Reason.Message
                        );
                    }
                    else if (ViewOf(news) is { } view)
                    {
                        if (!TryTake(view))
                        {
                            // The watch ends, because it keeps the view too.
                            KeepFormerView();
                            break;
                        }

                        failures = news is ServiceWatchEvent.Full ? 0 : failures;
                    }
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (ConcordServerException error) when (error.IsTooLong)
            {
                KeepFormerView();
            }
            catch (ConcordException error)
            {
                // The missing permission may be granted later. Only the first refusal is a warning.
                ClientLog.Refused(_log, failures == 0 ? LogLevel.Warning : LogLevel.Debug, _service, error.Message);
            }
            catch (Exception error)
            {
                ClientLog.Fault(_log, error, _service);
            }

            var wait = Backoff.Wait(++failures, 1, _options.BackoffMin, _options.BackoffMax);
            await Task.Delay(wait, _options.TimeProvider, _stop.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static ServiceView? ViewOf(ServiceWatchEvent news) =>
        (news as ServiceWatchEvent.Full)?.View ?? (news as ServiceWatchEvent.Changed)?.View;

    /// <summary>Without a former view, the pools become empty. Otherwise this process would never be ready.</summary>
    private void KeepFormerView()
    {
        ClientLog.TooLarge(_log, _isTooLarge ? LogLevel.Debug : LogLevel.Warning, _service);
        if (_view is null)
        {
            _room.TrySet(_service, 0);
            TryTake(new([], [], 0));
        }

        _isTooLarge = true;
    }

    /// <summary>False if there is no room for the view.</summary>
    private bool TryTake(ServiceView view)
    {
        List<EndpointPool> pools;
        lock (_gate)
        {
            if (view.Instances.Count == 0)
            {
                _free.Change(FreeInterval, Timeout.InfiniteTimeSpan);
            }
            else if (_room.TrySet(_service, InstanceRoom.BytesOf(view)))
            {
                _counted = view;
            }
            else
            {
                return false;
            }

            (_view, _isTooLarge) = (view, false);
            pools = [.. _pools.Values.Select(one => one.Pool), .. Fit_NeedsGate()];
            _unfed.ExceptWith(pools);
            // A file without instances would be of no use.
            if (_cache is not null && view.Instances.Count > 0)
            {
                if (_unsaved is null)
                {
                    _save.Change(SaveDelay, Timeout.InfiniteTimeSpan);
                }

                _unsaved = view;
            }
        }

        foreach (var pool in pools)
        {
            pool.Update(view);
        }

        return true;
    }

    /// <summary>Frees the room of an empty service as soon as no pool uses its former instances.</summary>
    private void Free()
    {
        lock (_gate)
        {
            // A list that was refused may have reserved room too, so it does not matter whether a view counts.
            if (_isDisposed || _view is not { Instances.Count: 0 })
            {
                return;
            }

            if (_pools.Values.Select(one => one.Pool).Concat(_fed).Any(pool => pool.Endpoints.Count > 0))
            {
                _free.Change(FreeInterval, Timeout.InfiniteTimeSpan);
                return;
            }

            _counted = null;
            _room.TrySet(_service, 0);
            Refill_NeedsGate();
        }
    }

    /// <summary>
    /// Returns the oldest pools of callers that have room, and empties the others. A gateway has a pool for each way to
    /// balance a service, and only the first one counts with the instances.
    /// </summary>
    private List<EndpointPool> Fit_NeedsGate()
    {
        var poolBytes = _fed.Count > 1 && _counted is not null ? InstanceRoom.PoolBytesOf(_counted) : 0;
        var fitting = _fed.Count;
        while (!_room.TrySet(this, Math.Max(0, fitting - 1) * poolBytes))
        {
            fitting--;
        }

        foreach (var pool in _fed.Skip(fitting))
        {
            if (_unfed.Add(pool))
            {
                ClientLog.TooLarge(_log, LogLevel.Warning, _service);
                pool.Clear();
            }
        }

        return _fed[..fitting];
    }

    private void Refill_NeedsGate()
    {
        foreach (var pool in Fit_NeedsGate())
        {
            if (_unfed.Remove(pool))
            {
                pool.Update(_view!);
            }
        }
    }

    private void Save()
    {
        ServiceView? view;
        lock (_gate)
        {
            view = _unsaved;
            _unsaved = null;
        }

        if (view is not null)
        {
            _cache!.Save(view);
        }
    }
}
