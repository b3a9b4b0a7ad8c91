using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Client.Routing;
using Concord.Gateway.Hosting;
using Concord.Shared.Routing;

namespace Concord.Gateway.Backends;

/// <summary>
/// All backends of the routes in use. A backend that two versions of the routes have in common is kept, with everything
/// it has learned.
/// </summary>
internal sealed class BackendSet(
    ConcordClient client,
    ServiceDirectory services,
    GatewaySettings settings,
    TimeProvider time,
    ILoggerFactory loggers
) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BackendKey, Backend> _backends = [];
    private readonly Dictionary<string, RouteRulesFollower> _rules = [];
    private volatile Backend[] _all = [];
    private bool _isDisposed;

    /// <summary>Takes no lock, because a new backend reads its files within it, and the disk may hang.</summary>
    public IReadOnlyList<Backend> All => _all;

    /// <summary>Returns the backend, and creates it if there is none yet.</summary>
    public Backend Get(BackendKey key)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_backends.TryGetValue(key, out var backend))
            {
                return backend;
            }

            if (!_rules.TryGetValue(key.Service, out var rules))
            {
                _rules[key.Service] = rules = new(
                    client,
                    key.Service,
                    settings.Environment,
                    settings.Labels,
                    settings.ServicesDirectory
                );
            }

            _backends[key] = backend = new Backend(
                key,
                services,
                rules,
                new CallerPlace(settings.Zone, settings.Region),
                time,
                loggers
            );
            _all = [.. _all, backend];
            return backend;
        }
    }

    /// <summary>Removes all other backends. Requests in flight to them end normally.</summary>
    public async Task KeepAsync(IReadOnlySet<BackendKey> used)
    {
        // The backends end before the rules that they use.
        List<IAsyncDisposable> ended = [];
        lock (_gate)
        {
            foreach (var (key, backend) in _backends.Where(one => !used.Contains(one.Key)).ToList())
            {
                _backends.Remove(key);
                ended.Add(backend);
            }

            _all = [.. _backends.Values];
            var needed = _backends.Keys.Select(key => key.Service).ToHashSet();
            foreach (var (service, rules) in _rules.Where(one => !needed.Contains(one.Key)).ToList())
            {
                _rules.Remove(service);
                ended.Add(rules);
            }
        }

        foreach (var one in ended)
        {
            await one.DisposeAsync().ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        await KeepAsync(new HashSet<BackendKey>()).ConfigureAwait(false);
    }
}
