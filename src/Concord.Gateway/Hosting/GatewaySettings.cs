using System.Net;
using Concord.Admission;
using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Gateway.Admission;
using Concord.Shared.Routing;

namespace Concord.Gateway.Hosting;

/// <summary>
/// The settings for the start of a gateway. The routes are configuration and can change while it runs. These settings
/// cannot.
/// </summary>
internal sealed record GatewaySettings
{
    /// <summary>
    /// If it is empty, the endpoints come from the environment, as for every service that uses Concord.
    /// </summary>
    public IReadOnlyList<Uri> Endpoints { get; init; } = [];

    /// <summary>HTTP/1.1 without TLS, HTTP/1.1 and HTTP/2 with TLS.</summary>
    public IReadOnlyList<Uri> ListenUrls { get; init; } = [new("http://localhost:8080")];

    /// <summary>
    /// HTTP/2 without TLS, as gRPC clients in a closed network use it. Without TLS, a port can serve only one HTTP
    /// version.
    /// </summary>
    public IReadOnlyList<Uri> ListenHttp2Urls { get; init; } = [];

    /// <summary>
    /// The address for health and metrics. It is separate from the traffic, so that no route can hide or expose them.
    /// </summary>
    public Uri AdminUrl { get; init; } = new("http://localhost:8081");

    /// <summary>
    /// Load balancers in front of the gateway. Their headers for the user's address, scheme and host are trusted. Those
    /// of all other senders are replaced.
    /// </summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The networks that instances may be in. Empty: all, except the metadata services of clouds.</summary>
    public IReadOnlyList<IPNetwork> InstanceNetworks { get; init; } = [];

    /// <summary>Instances get the session cookies of the console. A route to the console needs that.</summary>
    public bool PassesConsoleSessions { get; init; }

    /// <summary>The PEM files for the addresses that are https.</summary>
    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    public string Application { get; init; } = TrafficDocuments.GatewayApplication;

    public string Environment { get; init; } = "prod";

    public string Zone { get; init; } = "";

    public string Region { get; init; } = "";

    /// <summary>For overlays of the routes and of the routing.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>The name under which the gateway registers itself. Empty: it does not register.</summary>
    public string Register { get; init; } = "";

    /// <summary>
    /// The folder for the last valid routes. A subfolder has the last instances and rules of their services. With them
    /// the gateway can start without a server. Null: a folder of the user.
    /// </summary>
    public string? CacheDirectory { get; init; }

    public string ServicesDirectory =>
        CacheDirectory is null
            ? ServiceDirectoryOptions.DefaultCacheDirectory
            : Path.Combine(CacheDirectory, "services");

    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    public Capacity Capacity { get; init; } = Capacity.Of(ProcessLimits.MemoryBytes, ProcessLimits.Descriptors);

    /// <summary>For tests: how the servers are reached.</summary>
    public Func<ConcordClientOptions, ConcordClientOptions>? ConfigureClient { get; init; }
}
