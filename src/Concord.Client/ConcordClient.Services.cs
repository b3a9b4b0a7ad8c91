using Concord.Client.Approvals;
using Concord.Client.Audit;
using Concord.Client.Cluster;
using Concord.Client.Configs;
using Concord.Client.Connection;
using Concord.Client.Coordination;
using Concord.Client.Kv;
using Concord.Client.Leases;
using Concord.Client.Registry;
using Concord.Client.Routing;
using Concord.Client.Schemas;
using Concord.Client.Webhooks;

namespace Concord.Client;

public sealed partial class ConcordClient
{
    /// <summary>The keys and values of the store.</summary>
    public KvClient Kv => field ??= new KvClient(Invoker, _watchStream);

    /// <summary>Leases, and keys that are deleted when their lease ends.</summary>
    public LeasesClient Leases => field ??= new LeasesClient(Invoker, _leaseStream);

    /// <summary>Locks, read-write locks and semaphores between processes.</summary>
    public LocksClient Locks => field ??= new LocksClient(Turns);

    /// <summary>Elections of a leader among processes.</summary>
    public ElectionsClient Elections => field ??= new ElectionsClient(Turns);

    /// <summary>Barriers between processes.</summary>
    public BarriersClient Barriers => field ??= new BarriersClient(Turns.Calls);

    /// <summary>Counters that processes share.</summary>
    public CountersClient Counters => field ??= new CountersClient(Turns.Calls);

    private TurnQueue Turns => new(new CoordinationCalls(_invoker, Kv, Leases, Options));

    /// <summary>Policies, reviews and scheduled releases.</summary>
    public ApprovalsClient Approvals => field ??= new(Invoker);

    /// <summary>Notifications of releases, rollouts and reviews.</summary>
    public WebhooksClient Webhooks => field ??= new(Invoker);

    /// <summary>Writing, publishing and inspecting configurations.</summary>
    public ConfigsClient Configs => field ??= new ConfigsClient(Invoker);

    /// <summary>Pruning and pinning releases.</summary>
    public HistoryClient History => field ??= new HistoryClient(Invoker);

    /// <summary>Shares applications with their importers.</summary>
    public SharingClient Sharing => field ??= new SharingClient(Invoker);

    /// <summary>The schemas that releases are checked against.</summary>
    public SchemasClient Schemas => field ??= new SchemasClient(Invoker);

    /// <summary>Services and their instances: register, find and follow them.</summary>
    public RegistryClient Registry => field ??= new RegistryClient((FailoverInvoker)Invoker, Options);

    /// <summary>Follows the routing rules of a service: traffic split, failover, maintenance.</summary>
    /// <param name="environment">The environment of the configuration, such as <c>prod</c>.</param>
    /// <param name="labels">Labels of the caller, for overlays; null: none.</param>
    /// <param name="cacheDirectory">The directory for the last good rules. With them, a process can start while no
    /// server is available. Null: they are not stored. Other users must not be able to write there.</param>
    internal RouteRulesFollower FollowRouting(
        string service,
        string environment,
        IReadOnlyDictionary<string, string>? labels = null,
        string? cacheDirectory = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(service);
        ArgumentException.ThrowIfNullOrEmpty(environment);
        return new(this, service, environment, labels ?? new Dictionary<string, string>(), cacheDirectory);
    }

    /// <summary>Values that several clusters share.</summary>
    public RegionsClient Regions => field ??= new RegionsClient(Invoker);

    /// <summary>Publishing in steps, and what instances have done with a release.</summary>
    public RolloutsClient Rollouts => field ??= new RolloutsClient(Invoker);

    /// <summary>The audit log: who has changed what.</summary>
    public AuditClient Audit => field ??= new AuditClient(Invoker);
}
