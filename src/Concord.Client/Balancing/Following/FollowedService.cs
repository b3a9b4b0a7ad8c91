using Concord.Client.Cache;
using Concord.Client.Connection;
using Concord.Client.Registry;
using Concord.Client.Routing;
using Concord.Shared.Routing;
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

    private readonly Lock _gate = new();
    private readonly string _service;
    private readonly InstanceFilter _filter;
    private readonly Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> _watch;
    private readonly ConcordClientOptions _options;
    private readonly InstanceCacheFile? _cache;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<PoolTarget, (EndpointPool Pool, Task Ready)> _pools = [];
    private readonly List<EndpointPool> _fed = [];
    private readonly Func<RouteRulesFollower>? _follow;
    private readonly CacheSaver _saver;
    private readonly ITimer _save;
    private readonly Task _running;
    private ServiceView? _view;
    private ServiceView? _unsaved;

    /// <summary>A saved view without a healthy instance. It serves only if no server answers.</summary>
    private ServiceView? _lastResort;
    private RouteRulesFollower? _rules;
    private bool _isTooLarge;

    public FollowedService(
        string service,
        string environment,
        Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> watch,
        ConcordClientOptions options,
        string? cacheDirectory,
        Func<RouteRulesFollower>? follow = null
    )
    {
        _service = service;
        _filter = new() { Service = service, Environment = environment };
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
        if (cacheDirectory is not null)
        {
            _cache = new InstanceCacheFile(cacheDirectory, service, _log, environment);
            if (_cache.TryLoad(out var known))
            {
                // The file may be from the moment when the last instance drained. Its successors may be running.
                var isUsable = known.Instances.Any(static one =>
                    one is { Weight: > 0, State: InstanceState.Passing or InstanceState.Warning }
                );
                (_view, _lastResort) = isUsable ? (known, null) : ((ServiceView?)null, known);
                ClientLog.Loaded(_log, service, known.Instances.Count, _cache.Path);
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
            if (_view is not null)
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
            return _fed.Remove(pool) && _fed.Count == 0 && _pools.Count == 0;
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
                        TakeLastResort();
                    }
                    else if (ViewOf(news) is { } view)
                    {
                        Take(view);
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

            TakeLastResort();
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
            Take(_lastResort ?? new([], [], 0));
        }

        _isTooLarge = true;
    }

    private void TakeLastResort()
    {
        if (_lastResort is { } saved)
        {
            Take(saved);
        }
    }

    private void Take(ServiceView view)
    {
        List<EndpointPool> pools;
        lock (_gate)
        {
            (_view, _lastResort, _isTooLarge) = (view, null, false);
            pools = [.. _pools.Values.Select(one => one.Pool), .. _fed];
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
