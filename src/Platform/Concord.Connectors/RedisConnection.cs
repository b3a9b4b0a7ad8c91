using Concord.Resp;

namespace Concord.Connectors;

/// <summary>
/// A connection to the master of one hash slot, wherever Sentinels or a cluster move it. A step runs on one node, and
/// begins again after a redirection. So all its keys must be in that slot, and only its last command may write.
/// </summary>
internal sealed class RedisConnection : IAsyncDisposable
{
    /// <summary>Together with the pause, this ends before a request of an engine times out.</summary>
    private const int RedirectsMax = 40;

    private static readonly TimeSpan RedirectPause = TimeSpan.FromMilliseconds(50);

    private readonly RedisAddress _address;
    private readonly RedisLocator _locator;
    private readonly StoreConnection<Route> _connection;

    /// <param name="learnsPeers">See <see cref="RedisSeeds"/>.</param>
    public RedisConnection(RedisAddress address, bool learnsPeers = true, TimeSpan? stepLimit = null)
    {
        _address = address;
        _locator = address.Master is null ? new RedisSeeds(address, learnsPeers) : new RedisSentinels(address);
        _connection = new(
            "redis",
            address.ToString(),
            async stop => new(await _locator.ConnectAsync(stop).ConfigureAwait(false)),
            error =>
                error is RespProtocolException
                    ? new($"{address} does not speak Redis' protocol.", "Check the port.", error)
                    : null,
            stepLimit
        );
    }

    /// <inheritdoc cref="StoreConnection{TClient}.ReadAsync"/>
    public Task<T> ReadAsync<T>(Func<RespClient, CancellationToken, Task<T>> step, CancellationToken cancellation) =>
        _connection.ReadAsync((route, stop) => FollowAsync(route, step, stop), cancellation);

    /// <summary>Runs a step that writes. It is never repeated if its answer is lost.</summary>
    /// <exception cref="MirrorException">The step could not be done.</exception>
    public Task<T> RunAsync<T>(Func<RespClient, CancellationToken, Task<T>> step, CancellationToken cancellation) =>
        _connection.RunAsync((route, stop) => FollowAsync(route, step, stop), cancellation);

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private async Task<T> FollowAsync<T>(
        Route route,
        Func<RespClient, CancellationToken, Task<T>> step,
        CancellationToken stop
    )
    {
        if (await _locator.IsReplacedAsync(route.Owner.Node, stop).ConfigureAwait(false))
        {
            await route.DisposeAsync().ConfigureAwait(false);
            route.Owner = await _locator.ConnectAsync(stop).ConfigureAwait(false);
        }

        // During a migration, only the owner knows which keys it has handed over. So each step begins there.
        var client = route.Owner;
        for (var redirects = 0; ; redirects++)
        {
            try
            {
                return await step(client, stop).ConfigureAwait(false);
            }
            catch (RedisRedirectException redirect) when (redirects < RedirectsMax)
            {
                // MOVED and then ASK are usual. After more, the nodes need time to finish the migration.
                await Task.Delay(redirects < 2 ? TimeSpan.Zero : RedirectPause, stop).ConfigureAwait(false);
                client = await RedirectAsync(route, redirect, stop).ConfigureAwait(false);
            }
            catch (RedisRedirectException redirect)
            {
                throw new MirrorException(
                    $"{_address} has not finished moving the keys to another node.",
                    "If a resharding was interrupted, run 'redis-cli --cluster fix'. A restricted user needs +asking.",
                    redirect
                )
                {
                    IsTransient = true,
                };
            }
            catch (MirrorException refusal) when (refusal.IsTransient)
            {
                _locator.Advance();
                throw;
            }
        }
    }

    private async Task<RespClient> RedirectAsync(Route route, RedisRedirectException redirect, CancellationToken stop)
    {
        if (redirect.Target is not { } target || target == route.Owner.Node)
        {
            return route.Owner;
        }

        if (redirect.IsPermanent)
        {
            await route.DisposeAsync().ConfigureAwait(false);
            return route.Owner = await RedisLogin.ConnectAsync(_address, target, stop).ConfigureAwait(false);
        }

        if (route.Importer is null || route.Importer.Node != target)
        {
            await route.CloseImporterAsync().ConfigureAwait(false);
            route.Importer = await RedisLogin.ConnectAsync(_address, target, stop).ConfigureAwait(false);
            route.Importer.IsAsking = true;
        }

        return route.Importer;
    }

    /// <summary>The connections to the node that owns the slot, and to the one that it migrates to.</summary>
    private sealed class Route(RespClient owner) : IAsyncDisposable
    {
        public RespClient Owner { get; set; } = owner;

        public RespClient? Importer { get; set; }

        public ValueTask CloseImporterAsync()
        {
            var importer = Importer;
            Importer = null;
            return importer?.DisposeAsync() ?? default;
        }

        public async ValueTask DisposeAsync()
        {
            await Owner.DisposeAsync().ConfigureAwait(false);
            await CloseImporterAsync().ConfigureAwait(false);
        }
    }
}
