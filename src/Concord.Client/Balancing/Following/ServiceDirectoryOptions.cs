using Concord.Client.Cache;

namespace Concord.Client.Balancing.Following;

/// <summary>How services are followed for their callers.</summary>
public sealed record ServiceDirectoryOptions
{
    /// <summary>
    /// The options for the pools of a service, by the name of the service. The directory adds the endpoint and the
    /// schemes of the target, and the client's clock and log.
    /// </summary>
    public Func<string, EndpointPoolOptions> PoolOptions { get; init; } = _ => new();

    /// <summary>
    /// Makes the pools follow the rules that operators publish: traffic splits, failover orders, zones in maintenance.
    /// A pool whose options have their own <see cref="EndpointPoolOptions.Routing"/> uses that one instead. Null:
    /// published rules are ignored.
    /// </summary>
    public ServiceRoutingOptions? Routing { get; init; }

    /// <summary>
    /// The environment of this process; see <see cref="Registry.InstanceFilter.Environment"/>. Null: that of
    /// <see cref="Routing"/>, if there is one.
    /// </summary>
    public string? Environment { get; init; }

    /// <summary>
    /// The directory for the last known instances and rules of each service. With these files, a process can start
    /// while no server is available. Null: they are not stored. Other users must not be able to write there, because
    /// these files decide where calls go.
    /// </summary>
    public string? CacheDirectory { get; init; } = DefaultCacheDirectory;

    /// <summary>
    /// How long the first call to a service waits for its instances and rules. In this time the client can try two
    /// servers.
    /// </summary>
    public TimeSpan FirstAnswer { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A directory inside the one for configurations, see <see cref="ConfigCacheFile.DefaultDirectory"/>.
    /// </summary>
    public static string DefaultCacheDirectory => Path.Combine(ConfigCacheFile.DefaultDirectory, "services");
}
