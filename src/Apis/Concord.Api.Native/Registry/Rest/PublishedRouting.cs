using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Api.Native.Registry.Rest;

/// <summary>
/// Reads routing rules with the server's own rights. All callers of a service share one resolved view, and its parsed
/// rules. Rules that cannot be used count as none, because a mistake in a rule must not stop a service.
/// </summary>
/// <remarks>It follows the feed. A subscription would be listed as an instance, and count in rollouts.</remarks>
internal sealed partial class PublishedRouting(ConfigReader reader, TimeProvider time, ILogger<PublishedRouting> logger)
    : BackgroundService
{
    /// <summary>For callers that name no environment, as in .NET and the gateway.</summary>
    private const string DefaultEnvironment = "prod";

    /// <summary>Each poll meets the same unusable rules again.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<ResolvedView, Parsed> _parsed = [];

    /// <summary>The applications that rules have come from, also by imports. Other releases wake no poll.</summary>
    private readonly ConcurrentDictionary<string, bool> _sources = new()
    {
        [TrafficDocuments.RoutingApplication] = true,
    };
    private TaskCompletionSource _nextRelease = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _nextWarning;

    /// <summary>Reads from this member's present state.</summary>
    /// <returns>The rules, and a task that completes when they may have changed.</returns>
    public async Task<(RouteRules Rules, Task Outdated)> ReadAsync(
        string service,
        string environment,
        CancellationToken cancellation
    )
    {
        var (outdated, sources) = (Volatile.Read(ref _nextRelease).Task, _sources.Count);
        if (KeyOf(service, environment) is not { } key)
        {
            return (RouteRules.None, outdated);
        }

        try
        {
            var view = await reader.GetLocalAsync(new(key), cancellation);
            var (rules, fault) = _parsed.GetValue(view, Parse);
            if (fault is not null)
            {
                Warn(key, fault);
            }

            // The feed may have passed over a release of a source that was not known yet.
            return (rules, _sources.Count == sources ? outdated : Task.CompletedTask);
        }
        catch (ConfigException e)
        {
            Warn(key, e.Error.Message);
            return (RouteRules.None, outdated);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        reader.Feed.FollowAsync(Take, error => LogFollowFailed(logger, error), stoppingToken);

    private Task Take(ConfigChange change)
    {
        if (change.IsReset || change.Applications.Concat(change.RolloutApplications).Any(_sources.ContainsKey))
        {
            Interlocked.Exchange(ref _nextRelease, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }

        return Task.CompletedTask;
    }

    /// <summary>Null if no configuration can have these names.</summary>
    private static ViewKey? KeyOf(string service, string environment)
    {
        try
        {
            return ViewKey.From(
                TrafficDocuments.RoutingApplication,
                environment.Length > 0 ? environment : DefaultEnvironment,
                TrafficDocuments.NamesFor(service),
                [],
                "service"
            );
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    private Parsed Parse(ResolvedView view)
    {
        foreach (var scope in view.Layers.Scopes)
        {
            _sources.TryAdd(scope.Application, true);
        }

        var settings = view.Settings.Select(static one => KeyValuePair.Create(one.Key, one.Value));
        var (rules, faults) = TrafficDocuments.ReadRules(DocumentNode.FromSettings(settings));

        // A message quotes values, and the log must have no secret.
        return faults.Count == 0
            ? new(rules, null)
            : new(RouteRules.None, view.Secrets.Count == 0 ? faults[0].Message : "They are invalid.");
    }

    private void Warn(ViewKey key, string reason)
    {
        var now = time.GetUtcNow().UtcTicks;
        if (now >= Volatile.Read(ref _nextWarning))
        {
            Volatile.Write(ref _nextWarning, now + WarningInterval.Ticks);
            LogUnusable(logger, key.Environment, key.Names[^1], reason);
        }
    }

    [LoggerMessage(
        1920,
        LogLevel.Warning,
        "The rules routing/{Environment}/{Service} cannot be used, so routed lists ignore them. {Reason}"
    )]
    private static partial void LogUnusable(ILogger logger, string environment, string service, string reason);

    [LoggerMessage(1921, LogLevel.Error, "Following the releases of routing rules failed")]
    private static partial void LogFollowFailed(ILogger logger, Exception error);

    private sealed record Parsed(RouteRules Rules, string? Fault);
}
