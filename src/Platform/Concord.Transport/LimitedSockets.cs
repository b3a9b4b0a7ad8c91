using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Transport;

/// <summary>
/// Closes connections beyond the limit as soon as they are accepted. Each is closed before the next one is accepted, so
/// a flood takes at most one descriptor beyond the limit.
/// </summary>
public sealed class LimitedSockets(IConnectionListenerFactory inner, Func<EndPoint, ConnectionLimit> limitOf)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    /// <summary>Wraps the socket factory. Each address must use <see cref="ConnectionSlot.LeaveAtEnd"/>.</summary>
    public static void Put(IServiceCollection services, Func<IServiceProvider, EndPoint, ConnectionLimit> limitOf)
    {
        var sockets = services.Last(static service => service.ServiceType == typeof(IConnectionListenerFactory));
        services.Remove(sockets);
        services.AddSingleton<IMemoryPoolFactory<byte>>(BufferPools.OfProcess());
        services.AddSingleton<IConnectionListenerFactory>(all => new LimitedSockets(
            (IConnectionListenerFactory)ActivatorUtilities.CreateInstance(all, sockets.ImplementationType!),
            endpoint => limitOf(all, endpoint)
        ));
    }

    public bool CanBind(EndPoint endpoint) =>
        inner is not IConnectionListenerFactorySelector selector || selector.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    ) => new Listener(await inner.BindAsync(endpoint, cancellationToken), limitOf(endpoint));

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
