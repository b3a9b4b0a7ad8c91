using Concord.Client.Registry;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Concord.Extensions.AspNetCore;

/// <summary>
/// How a web application is found in the registry. What is not set comes from the section "Concord:Registration" with
/// the keys of the same names (as environment variables: <c>Concord__Registration__Zone</c>), then from the host.
/// </summary>
public sealed class ConcordRegistrationOptions
{
    /// <summary>False starts the application without registering it. Default: true.</summary>
    public bool? Enabled { get; set; }

    /// <summary>
    /// Default: the application name of the host in lower case, with '-' for every character that a name may not have.
    /// "Shop.Orders" becomes "shop-orders".
    /// </summary>
    public string? Service { get; set; }

    /// <summary>
    /// Unique within the service. Default: the machine's name and the first port, so that a restarted process replaces
    /// its former registration.
    /// </summary>
    public string? Id { get; set; }

    /// <summary>
    /// The environment whose callers get this instance; "default" serves all. Default: the environment of
    /// <c>builder.AddConcord()</c>, else the host's.
    /// </summary>
    public string? Environment { get; set; }

    public string? Zone { get; set; }

    public string? Region { get; set; }

    /// <summary>Default: the informational version of the entry assembly, up to a '+'.</summary>
    public string? Version { get; set; }

    /// <summary>Its share among the instances, 0 to 10000. Default: 100.</summary>
    public int? Weight { get; set; }

    public IList<string> Tags { get; } = [];

    public IDictionary<string, string> Metadata { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The host name or address where others reach the ports of the server. Default: the address that the server is
    /// bound to. If the server listens on every address of the machine, the default is the address from which the
    /// machine reaches the registry. Behind an agent it is the address of the default route.
    /// </summary>
    public string? AdvertisedHost { get; set; }

    /// <summary>
    /// The endpoints to register instead of the addresses that the server is bound to, for example behind a port
    /// mapping.
    /// </summary>
    public IList<ServiceEndpoint> Endpoints { get; } = [];

    /// <summary>
    /// Changes the endpoints before they are registered. It gets the addresses in the order in which they are bound.
    /// The first one is the default.
    /// </summary>
    public Func<IReadOnlyList<ServiceEndpoint>, IReadOnlyList<ServiceEndpoint>>? MapEndpoints { get; set; }

    /// <summary>How long the instance outlives a broken connection, 2 s to 1 h. Default: 10 s.</summary>
    public TimeSpan? TimeToLive { get; set; }

    /// <summary>
    /// The time between "draining" and the end of the server when the host stops. In this time callers learn of the
    /// state and send no more requests. Default: 5 s, which is enough for gateways and clients that follow the
    /// registry. A client that polls needs the time between two polls. The value must be below the shutdown time-out of
    /// the host.
    /// </summary>
    public TimeSpan? DrainTime { get; set; }

    /// <summary>The interval between two runs of the health checks. Default: 5 s.</summary>
    public TimeSpan? HealthPeriod { get; set; }

    /// <summary>Which of the host's health checks count, such as those with the tag "ready". Default: all.</summary>
    public Func<HealthCheckRegistration, bool>? HealthPredicate { get; set; }
}
