using System.Net;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Replica.Peers;
using Concord.Settings;
using Concord.Transport;

namespace Concord.Server.Hosting;

/// <summary>
/// Sets the server's limits of connections. The addresses that serve only metrics and health have their own, so they
/// answer even when clients have taken all other places.
/// </summary>
internal static class ServerConnectionLimits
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
                : ResourceLimits.Connections(
                    ProcessLimits.MemoryBytes,
                    ProcessLimits.Descriptors
                        - (options.HasPeerPort ? PeerListener.ConnectionsMax : 0)
                        - (options.GossipListen is null ? 0 : GossipStreams),
                    options.ListenClientUrls.Any(static url => url.Scheme == Uri.UriSchemeHttps)
                );
        var log = new ConnectionsLog(logging.CreateLogger<ConnectionLimit>());

        // With the reserve, an operator can connect while services hold all other connections.
        var limit = new ConnectionLimit(most, TimeProvider.System, log) { Reserve = Math.Min(OperatorsMax, most / 64) };
        var operators = new ConnectionLimit(OperatorsMax, TimeProvider.System, log);
        var ports = options
            .ListenMetricsUrls.Select(static url => url.Port)
            .Where(static port => port != 0)
            .ToHashSet();
        services.AddSingleton(limit);
        LimitedSockets.Put(services, (_, endpoint) =>
            endpoint is IPEndPoint { Port: var port } && ports.Contains(port) ? operators : limit
        );
    }
}
