using Concord.Client.Cache;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;
using Concord.Shared.Routing;

namespace Concord.Client.Routing;

/// <summary>
/// Follows the routing rules of one service. Invalid rules are rejected and reported to the server, and the last good
/// ones stay in use, also after a restart if they are kept on disk. Without any rules, calls go to all instances.
/// </summary>
internal sealed class RouteRulesFollower : IAsyncDisposable
{
    private readonly ConfigSubscription _subscription;
    private volatile ParsedRules _parsed = new(null, RouteRules.None);

    internal RouteRulesFollower(
        ConcordClient client,
        string service,
        string environment,
        IReadOnlyDictionary<string, string> labels,
        string? cacheDirectory
    )
    {
        Service = service;
        var view = new ConfigurationView(TrafficDocuments.RoutingApplication, environment)
        {
            Names = TrafficDocuments.NamesFor(service),
            Labels = labels,
        };
        var log = GuardedLogger.Create(client.Options.LoggerFactory, "Concord.Client.Routing");
        _subscription = client.Subscribe(
            view,
            new ConfigSubscriptionOptions
            {
                Judge = Judge,
                // Only this library validates rules, so one answer holds for all programs with its version.
                Validator = "routing",
                Cache = cacheDirectory is null ? null : new ConfigCacheFile(cacheDirectory, view, log),
                SavesInBackground = true,
            }
        );
        Ready = _subscription.Current is null ? _subscription.FirstAttempt : Task.CompletedTask;
        _subscription.Changed += _ => Changed?.Invoke(Current);
    }

    public string Service { get; }

    public RouteRules Current
    {
        get
        {
            var parsed = _parsed;
            if (_subscription.Current is { } snapshot && snapshot != parsed.Snapshot)
            {
                _parsed = parsed = new(snapshot, Read(snapshot).Rules);
            }

            return parsed.Rules;
        }
    }

    /// <summary>
    /// Raised after <see cref="Current"/> was replaced. Add the handler first, then read <see cref="Current"/>.
    /// </summary>
    public event Action<RouteRules>? Changed;

    /// <summary>
    /// Completes when there are rules to use: at once if those of an earlier run are on disk, otherwise with
    /// <see cref="FirstAttempt"/>.
    /// </summary>
    public Task Ready { get; }

    /// <summary>Completes when a server has answered, or when no server can be reached.</summary>
    public Task FirstAttempt => _subscription.FirstAttempt;

    /// <summary>Shows whether a server is connected, and the rules that were rejected.</summary>
    public ConfigSubscriptionState State => _subscription.State;

    public ValueTask DisposeAsync() => _subscription.DisposeAsync();

    private static ConfigVerdict Judge(SettingsSnapshot snapshot) =>
        Read(snapshot).Faults is { Count: > 0 } faults
            ? ConfigVerdict.Rejected(string.Join(" ", faults))
            : ConfigVerdict.Accepted;

    private static (RouteRules Rules, IReadOnlyList<DocumentFault> Faults) Read(SettingsSnapshot snapshot) =>
        TrafficDocuments.ReadRules(DocumentNode.FromSettings(snapshot.Settings));

    private sealed record ParsedRules(SettingsSnapshot? Snapshot, RouteRules Rules);
}
