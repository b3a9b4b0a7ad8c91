using System.Net;
using Concord.Replica.Peers;
using Concord.Server.Settings;
using Microsoft.AspNetCore.Connections;

namespace Concord.Server.Calls;

/// <summary>
/// Closes connections beyond the limit as soon as they are accepted. Each is closed before the next one is accepted, so
/// a flood takes at most one descriptor beyond the limit.
/// </summary>
/// <param name="operators">
/// The limit for the addresses that serve only metrics and health. They answer even when clients have taken all other
/// places.
/// </param>
/// <param name="operatorPorts">The ports of those addresses.</param>
internal sealed class LimitedListenerFactory(
    IConnectionListenerFactory inner,
    ConnectionLimit clients,
    ConnectionLimit operators,
    IReadOnlySet<int> operatorPorts
) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>Enough for several scrapers and probes of every kind.</summary>
    private const int OperatorsMax = 32;

    /// <summary>Gossip accepts 128 streams and opens 64.</summary>
    private const int GossipStreams = 192;

    /// <summary>Wraps the factory that listens on sockets.</summary>
    public static void Put(IServiceCollection services, ServerOptions options, ILoggerFactory logging)
    {
        var most =
            options.MaxConnections > 0
                ? options.MaxConnections
                : MemoryShare.Connections(
                    ProcessLimits.MemoryBytes,
                    ProcessLimits.Descriptors
                        - (options.HasPeerPort ? PeerListener.ConnectionsMax : 0)
                        - (options.GossipListen is null ? 0 : GossipStreams)
                );
        var limit = new ConnectionLimit(most, TimeProvider.System, logging.CreateLogger<ConnectionLimit>());
        var sockets = services.Last(static service => service.ServiceType == typeof(IConnectionListenerFactory));
        services.Remove(sockets);
        var operators = new ConnectionLimit(OperatorsMax, TimeProvider.System, logging.CreateLogger<ConnectionLimit>());
        var ports = options
            .ListenMetricsUrls.Select(static url => url.Port)
            .Where(static port => port != 0)
            .ToHashSet();
        services.AddSingleton(limit);
        services.AddSingleton<IConnectionListenerFactory>(all => new LimitedListenerFactory(
            (IConnectionListenerFactory)ActivatorUtilities.CreateInstance(all, sockets.ImplementationType!),
            limit,
            operators,
            ports
        ));
    }

    public bool CanBind(EndPoint endpoint) =>
        inner is not IConnectionListenerFactorySelector selector || selector.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    ) =>
        new Listener(
            await inner.BindAsync(endpoint, cancellationToken),
            endpoint is IPEndPoint { Port: var port } && operatorPorts.Contains(port) ? operators : clients
        );

    private sealed class Listener(IConnectionListener inner, ConnectionLimit limit) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                if (limit.TryAdmit(connection))
                {
                    return connection;
                }

                connection.Abort(new ConnectionAbortedException("Too many connections are open."));
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
