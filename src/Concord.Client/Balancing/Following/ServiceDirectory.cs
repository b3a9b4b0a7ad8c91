using Concord.Client.Configs;
using Concord.Client.Registry;
using Concord.Client.Routing;

namespace Concord.Client.Balancing.Following;

/// <summary>
/// The services that this process calls. Each service is followed once, from its first use on, also if several callers
/// use it in different ways. Create one directory per process, and dispose it before the client.
/// </summary>
/// <example>
/// <code>
/// await using var services = new ServiceDirectory(client);
/// var pool = await services.GetFilledAsync(new("orders", Schemes: "http"), cancellationToken);
/// if (pool.TryPick(default, out var pick))
/// {
///     // … call pick.Endpoint.Uri …
///     pick.Complete(CallOutcome.Success);
/// }
/// </code>
/// </example>
public sealed class ServiceDirectory : IAsyncDisposable
{
    /// <summary>
    /// A process calls dozens of services. The names may come from addresses that somebody else has chosen, and must
    /// not fill the memory.
    /// </summary>
    private const int ServicesMax = 1_000;

    private readonly Lock _gate = new();
    private readonly Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> _watch;
    private readonly ConcordClientOptions _clientOptions;
    private readonly ServiceDirectoryOptions _options;
    private readonly Func<string, RouteRulesFollower>? _rules;
    private readonly Dictionary<string, FollowedService> _services = [];
    private bool _disposed;

    public ServiceDirectory(ConcordClient client, ServiceDirectoryOptions? options = null)
        : this(
            (client ?? throw new ArgumentNullException(nameof(client))).Registry.WatchAsync,
            client.Options,
            options ?? new()
        )
    {
        if (_options.Routing is { } routing)
        {
            _rules = service =>
                client.FollowRouting(service, routing.Environment, routing.Labels, _options.CacheDirectory);
        }
    }

    internal ServiceDirectory(
        Func<InstanceFilter, CancellationToken, IAsyncEnumerable<ServiceWatchEvent>> watch,
        ConcordClientOptions clientOptions,
        ServiceDirectoryOptions options
    ) => (_watch, _clientOptions, _options) = (watch, clientOptions, options);

    /// <summary>
    /// The pool for calls to this target. It is returned at once and has no instances at first: see
    /// <see cref="GetFilledAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">This process already follows a thousand services.</exception>
    public EndpointPool Get(PoolTarget target) => Find(target).Pool;

    /// <summary>
    /// The pool for calls to this target, when its instances are known. Waits no longer than
    /// <see cref="ServiceDirectoryOptions.FirstAnswer"/>.
    /// </summary>
    public ValueTask<EndpointPool> GetFilledAsync(PoolTarget target, CancellationToken cancellationToken = default)
    {
        var (pool, ready) = Find(target);
        return ready.IsCompleted ? new(pool) : WaitAsync(pool, ready, cancellationToken);
    }

    /// <summary>
    /// Updates a pool that the caller has made with its own options, until the result is disposed. The pool and its
    /// routing policy still belong to the caller. One watch of the service serves all its pools. It ends with the last
    /// of them, unless somebody has called <see cref="Get"/> for this service.
    /// </summary>
    /// <exception cref="InvalidOperationException">This process already follows two thousand services.</exception>
    internal IAsyncDisposable Feed(EndpointPool pool)
    {
        ArgumentNullException.ThrowIfNull(pool);
        FollowedService followed;
        lock (_gate)
        {
            // A gateway makes the pools of its new routes before it removes the former ones.
            followed = Follow_NeedsGate(pool.Service, 2 * ServicesMax);
            followed.Join(pool);
        }

        followed.Fill(pool);
        return new Feeding(this, followed, pool);
    }

    /// <summary>The state of all pools, in the order of the services.</summary>
    public IReadOnlyList<PoolStatus> GetStatus()
    {
        List<FollowedService> all;
        lock (_gate)
        {
            all = [.. _services.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => one.Value)];
        }

        return [.. all.SelectMany(one => one.GetStatus())];
    }

    public async ValueTask DisposeAsync()
    {
        List<FollowedService> all;
        lock (_gate)
        {
            _disposed = true;
            all = [.. _services.Values];
            _services.Clear();
        }

        foreach (var one in all)
        {
            await one.DisposeAsync().ConfigureAwait(false);
        }
    }

    private (EndpointPool Pool, Task Ready) Find(PoolTarget target)
    {
        ArgumentNullException.ThrowIfNull(target);
        // This must be one step. Otherwise the watch of the service could end in between, when its last pool is
        // removed.
        lock (_gate)
        {
            return Follow_NeedsGate(target.Service.ToLowerInvariant(), ServicesMax)
                .Pool(target, Options, _options.Routing?.Region ?? "");
        }

        EndpointPoolOptions Options() =>
            _options.PoolOptions(target.Service) with
            {
                EndpointName = target.EndpointName,
                Schemes = target.Schemes.Split('+', StringSplitOptions.RemoveEmptyEntries),
                LoggerFactory = _clientOptions.LoggerFactory,
                TimeProvider = _clientOptions.TimeProvider,
            };
    }

    private FollowedService Follow_NeedsGate(string service, int most)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_services.TryGetValue(service, out var followed))
        {
            return followed;
        }

        if (_services.Count >= most)
        {
            throw new InvalidOperationException(
                $"This process already follows {most} services, so '{service}' is refused. "
                    + $"Check that the names of services do not come from untrusted input."
            );
        }
        // An invalid service name has no rules and no instances.
        var rules =
            _rules is not null && ConfigurationView.IsName(service)
                ? () => _rules(service)
                : (Func<RouteRulesFollower>?)null;
        var environment = _options.Environment ?? _options.Routing?.Environment ?? "";
        followed = new FollowedService(service, environment, _watch, _clientOptions, _options.CacheDirectory, rules);
        _services.Add(service, followed);
        return followed;
    }

    private async ValueTask EndAsync(FollowedService followed, EndpointPool pool)
    {
        lock (_gate)
        {
            if (!followed.Leave(pool) || _services.GetValueOrDefault(pool.Service) != followed)
            {
                return;
            }

            _services.Remove(pool.Service);
        }

        await followed.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask<EndpointPool> WaitAsync(EndpointPool pool, Task ready, CancellationToken cancellationToken)
    {
        try
        {
            await ready
                .WaitAsync(LongTimes.ForTimer(_options.FirstAnswer), _clientOptions.TimeProvider, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The pool is empty. Its user sees that and can report its own error.
        }

        return pool;
    }

    private sealed class Feeding(ServiceDirectory directory, FollowedService followed, EndpointPool pool)
        : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => directory.EndAsync(followed, pool);
    }
}
