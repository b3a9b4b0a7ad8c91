using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;
using Concord.Client.Configs;
using Concord.Extensions.Following;

namespace Concord.Extensions.Balancing;

/// <summary>How this process calls other services. Defaults: <see cref="EndpointPoolOptions"/>.</summary>
public sealed class ConcordBalancingOptions
{
    private readonly List<(string? Service, Func<EndpointPoolOptions, EndpointPoolOptions> Change)> _changes = [];

    /// <summary>
    /// The zone of this process, as instances name their zone. Calls go to instances in the same zone first. Default:
    /// the environment variable CONCORD_ZONE. Empty: zones do not matter.
    /// </summary>
    public string Zone { get; set; } = System.Environment.GetEnvironmentVariable("CONCORD_ZONE") ?? "";

    /// <summary>
    /// The region of this process, for failover orders in the routing rules. Default: the environment variable
    /// CONCORD_REGION. Empty: the region is not known.
    /// </summary>
    public string Region { get; set; } = System.Environment.GetEnvironmentVariable("CONCORD_REGION") ?? "";

    /// <summary>
    /// Whether calls follow the rules that operators publish in the application <c>routing</c>: traffic splits,
    /// failover orders, and zones in maintenance. Default: true. If the servers check access, the user needs the right
    /// to read these rules. Without it, the refusal is logged and calls go to all instances. A pool with its own
    /// <see cref="EndpointPoolOptions.Routing"/> (<see cref="For"/>, <see cref="ForAll"/>) uses that instead.
    /// </summary>
    public bool FollowRouting { get; set; } = true;

    /// <summary>
    /// The environment of the instances and routing rules. Default: that of <c>builder.AddConcord()</c>, else
    /// Concord:Environment, else the host's in the same form.
    /// </summary>
    public string? Environment { get; set; }

    /// <summary>
    /// The labels of this process, for overlays of the rules. Default: the labels of <c>builder.AddConcord()</c>, else
    /// the settings Concord:Labels.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Labels { get; set; }

    /// <summary>How long the first call to a service waits for the list of its instances.</summary>
    public TimeSpan FirstAnswer { get; set; } = new ServiceDirectoryOptions().FirstAnswer;

    /// <summary>
    /// The folder for the last known instances and rules, with which a process can start without servers. Null: they
    /// are not kept. Other users must not have write access to it.
    /// </summary>
    public string? CacheDirectory { get; set; } = ServiceDirectoryOptions.DefaultCacheDirectory;

    /// <summary>For calls to all services. Later settings override earlier ones.</summary>
    public void ForAll(Func<EndpointPoolOptions, EndpointPoolOptions> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        _changes.Add((null, change));
    }

    /// <summary>For calls to one service.</summary>
    public void For(string service, Func<EndpointPoolOptions, EndpointPoolOptions> change)
    {
        ArgumentException.ThrowIfNullOrEmpty(service);
        ArgumentNullException.ThrowIfNull(change);
        _changes.Add((service, change));
    }

    internal ServiceDirectoryOptions ToDirectoryOptions(ConfiguredEnvironment place) =>
        new()
        {
            Environment = ServerNames.OrNone(Environment ?? place.Environment),
            Routing = FollowRouting ? Rules(place) : null,
            CacheDirectory = CacheDirectory,
            FirstAnswer = FirstAnswer,
            PoolOptions = service =>
                _changes
                    .Where(one =>
                        one.Service is null || one.Service.Equals(service, StringComparison.OrdinalIgnoreCase)
                    )
                    .Aggregate(new EndpointPoolOptions { Zone = Zone }, (options, one) => one.Change(options)),
        };

    private ServiceRoutingOptions Rules(ConfiguredEnvironment place)
    {
        var wanted = Environment ?? place.Environment;
        var environment = wanted.ToLowerInvariant();
        return ConfigurationView.IsName(environment)
            ? new()
            {
                Environment = environment,
                Region = Region,
                Labels = Labels ?? place.Labels,
            }
            : throw new ArgumentException(
                $"{nameof(ConcordBalancingOptions)}.{nameof(Environment)} is '{wanted}', which is not a name on the "
                    + $"server: use letters a-z, digits, '.', '_' and '-', or set {nameof(FollowRouting)} to false."
            );
    }
}
