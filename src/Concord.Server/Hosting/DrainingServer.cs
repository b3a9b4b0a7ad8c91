using Concord.Api;
using Concord.Server.Hosting.Logging;
using Concord.Transport;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Server.Hosting;

/// <summary>
/// The web server, with a short stop for a large fleet. Ending thousands of streams one by one takes seconds, in which
/// their clients retry and back off. The end of the process closes them all at once.
/// docs/design/0041-coming-back.md.
/// </summary>
/// <param name="connections">Returns the number of open connections.</param>
/// <param name="hasWork">True while a call other than a subscription is open, or a response may be unsent.</param>
internal sealed class DrainingServer(
    IServer inner,
    Func<int> connections,
    Func<bool> hasWork,
    TimeProvider time,
    HostLog log
) : IServer
{
    /// <summary>The streams of so many connections end in less than half a second.</summary>
    internal const int EndedConnectionsMax = 1000;

    /// <summary>The first interval lets the calls arrive that were sent before the stop.</summary>
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    private volatile bool _leavesConnections;

    /// <summary>Otherwise nothing would close the connections that a stop leaves open.</summary>
    public bool EndsWithProcess { get; set; }

    public IFeatureCollection Features => inner.Features;

    /// <summary>Wraps the web server of the services.</summary>
    /// <param name="pendingCalls">Asks the replica, which is still loading when the web server is created.</param>
    public static void Put(IServiceCollection services, Func<IServiceProvider, int> pendingCalls)
    {
        var kestrel = services.Single(static service => service.ServiceType == typeof(IServer));
        services.Remove(kestrel);
        services.AddSingleton<IServer>(all =>
        {
            var (limit, calls) = (
                all.GetRequiredService<ConnectionLimit>(),
                all.GetRequiredService<AdmissionMiddleware>()
            );

            // Only the replica counts the calls that bypass the middleware. A response then passes the thread pool.
            return new DrainingServer(
                (IServer)ActivatorUtilities.CreateInstance(all, kestrel.ImplementationType!),
                () => limit.Open,
                () => calls.OpenCalls > 0 || pendingCalls(all) > 0 || ThreadPool.PendingWorkItemCount > 0,
                TimeProvider.System,
                new(all.GetRequiredService<ILoggerFactory>().CreateLogger("Concord.Server"))
            );
        });
    }

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull => inner.StartAsync(application, cancellationToken);

    /// <summary>Call this before <see cref="StopAsync"/>. It ends the streams, unless they are too many.</summary>
    public void BeginStop(Action endStreams)
    {
        var open = connections();
        _leavesConnections = EndsWithProcess && open > EndedConnectionsMax;
        if (_leavesConnections)
        {
            log.LeavingConnections(open);
        }
        else
        {
            endStreams();
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!_leavesConnections)
        {
            await inner.StopAsync(cancellationToken);
            return;
        }

        // This closes the listeners and sends GOAWAY. A cancellation would make it abort each connection.
        var closing = inner.StopAsync(CancellationToken.None);
        do
        {
            await Task.Delay(CheckInterval, time, CancellationToken.None);
        } while (!closing.IsCompleted && hasWork() && !cancellationToken.IsCancellationRequested);

        if (closing.IsCompleted)
        {
            await closing;
        }
    }

    /// <summary>Disposing the web server waits for its connections.</summary>
    public void Dispose()
    {
        if (!_leavesConnections)
        {
            inner.Dispose();
        }
    }
}
