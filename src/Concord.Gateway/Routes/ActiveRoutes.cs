using System.Globalization;
using System.Runtime.CompilerServices;
using Concord.Gateway.Backends;
using Concord.Shared.Routing.Gateway;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Configuration;

namespace Concord.Gateway.Routes;

/// <summary>
/// The routes in use, for the proxy and for the requests. A new document replaces them in one step. The proxy does not
/// know the instances: each request asks its backend for one.
/// </summary>
internal sealed class ActiveRoutes : IProxyConfigProvider, IConfigChangeListener, IDisposable
{
    private readonly BackendSet _backends;
    private readonly ILogger<ActiveRoutes> _log;
    private readonly IDisposable? _registration;
    private readonly Lock _gate = new();

    /// <summary>
    /// The entries by the proxy's own objects for routes. The proxy uses the former routes for a moment longer, and a
    /// name may belong to another service by then.
    /// </summary>
    private readonly ConditionalWeakTable<RouteConfig, RouteEntry> _entries = [];

    /// <summary>An unchanged rate limit keeps its count when the routes change.</summary>
    private Dictionary<(string Route, GatewayRateLimit Limit), RateWindow> _rates = [];
    private int _version;
    private bool _hasChanged;
    private volatile Page _page;

    public ActiveRoutes(IOptionsMonitor<RouteDocument> options, BackendSet backends, ILogger<ActiveRoutes> log)
    {
        _backends = backends;
        _log = log;
        _page = Write(GatewayRoutes.None);
        // The handler comes first. A change between the two steps is then applied twice rather than never.
        _registration = options.OnChange(changed => Apply(changed.Routes, isChange: true));
        try
        {
            Apply(options.CurrentValue.Routes, isChange: false);
        }
        catch (OptionsValidationException error)
        {
            // There are no earlier routes yet. The corrected release is used as soon as it is published.
            lock (_gate)
            {
                AreRefused = !_hasChanged;
            }

            GatewayLog.RoutesRefused(log, string.Join(' ', error.Failures));
        }
    }

    /// <summary>Raised with the new routes when they have replaced others.</summary>
    public event Action<GatewayRoutes>? Changed;

    public int Count => _page.Routes.Count;

    /// <summary>The routes that were found at the start are invalid, and there are no other ones.</summary>
    public bool AreRefused { get; private set; }

    public IProxyConfig GetConfig() => _page;

    /// <param name="route">The route that a request was matched with, even if there are newer ones since.</param>
    public RouteEntry Find(RouteConfig route) =>
        _entries.TryGetValue(route, out var entry)
            ? entry
            : throw new InvalidOperationException($"The route '{route.RouteId}' is not one of the gateway's.");

    public void ConfigurationLoadingFailed(IProxyConfigProvider configProvider, Exception exception) =>
        GatewayLog.RoutesNotApplied(_log, exception);

    public void ConfigurationLoaded(IReadOnlyList<IProxyConfig> proxyConfigs) { }

    public void ConfigurationApplyingFailed(IReadOnlyList<IProxyConfig> proxyConfigs, Exception exception) =>
        GatewayLog.RoutesNotApplied(_log, exception);

    public void ConfigurationApplied(IReadOnlyList<IProxyConfig> proxyConfigs) => GatewayLog.RoutesApplied(_log, Count);

    public void Dispose()
    {
        _registration?.Dispose();
        _page.Dispose();
    }

    /// <param name="isChange">False: these are the routes at the start, which must not replace a change.</param>
    private void Apply(GatewayRoutes routes, bool isChange)
    {
        lock (_gate)
        {
            if (!isChange && _hasChanged)
            {
                return;
            }

            _hasChanged |= isChange;
            AreRefused = false;
            var before = _page;
            _page = Write(routes);
            before.Expire();
            Changed?.Invoke(routes);
            _ = _backends
                .KeepAsync(_page.Backends)
                .ContinueWith(
                    failed => GatewayLog.RoutesNotApplied(_log, failed.Exception!),
                    CancellationToken.None,
                    TaskContinuationOptions.OnlyOnFaulted,
                    TaskScheduler.Default
                );
        }
    }

    private Page Write(GatewayRoutes routes)
    {
        var named = routes.Routes.ToDictionary(route => route.Name, StringComparer.OrdinalIgnoreCase);
        var version = (++_version).ToString(CultureInfo.InvariantCulture);
        var backends = new HashSet<BackendKey>();
        Dictionary<(string, GatewayRateLimit), RateWindow> rates = [];
        List<RouteConfig> configs = [];
        foreach (var translated in RouteTranslation.RoutesOf(routes.Routes))
        {
            // The version makes each route differ from its predecessor. Otherwise the proxy would keep the former
            // object.
            var config = translated with
            {
                Metadata = new Dictionary<string, string>(translated.Metadata!) { ["Version"] = version },
            };
            var route = named[config.RouteId];
            var backend = _backends.Get(BackendKey.Of(route));
            backends.Add(backend.Key);
            RateWindow? rate = null;
            if (route.RateLimit is { } limit)
            {
                var key = (route.Name.ToLowerInvariant(), limit);
                rates[key] = rate = _rates.GetValueOrDefault(key) ?? new(limit);
            }

            _entries.Add(config, new RouteEntry(route, backend, rate));
            configs.Add(config);
        }

        _rates = rates;
        return new(configs, RouteTranslation.ClustersOf(routes.Routes), backends);
    }

    private sealed class Page(
        IReadOnlyList<RouteConfig> routes,
        IReadOnlyList<ClusterConfig> clusters,
        IReadOnlySet<BackendKey> backends
    ) : IProxyConfig, IDisposable
    {
        private readonly CancellationTokenSource _expired = new();

        public IReadOnlySet<BackendKey> Backends { get; } = backends;

        public IReadOnlyList<RouteConfig> Routes { get; } = routes;

        public IReadOnlyList<ClusterConfig> Clusters { get; } = clusters;

        public IChangeToken ChangeToken => new CancellationChangeToken(_expired.Token);

        /// <summary>
        /// The source is not disposed of, because the proxy may still use its token. Without a timer there is nothing
        /// to free.
        /// </summary>
        public void Expire() => _expired.Cancel();

        public void Dispose() => _expired.Dispose();
    }
}
