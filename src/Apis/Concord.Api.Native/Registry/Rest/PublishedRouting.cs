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
internal sealed partial class PublishedRouting(ConfigReader reader, TimeProvider time, ILogger<PublishedRouting> logger)
{
    /// <summary>For callers that name no environment, as in .NET and the gateway.</summary>
    private const string DefaultEnvironment = "prod";

    /// <summary>Each poll meets the same unusable rules again.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<ResolvedView, Parsed> _parsed = [];
    private long _nextWarning;

    public async Task<Version> ReadAsync(string service, string environment, CancellationToken cancellation)
    {
        if (QueryOf(service, environment) is not { } query)
        {
            return new(null, "", RouteRules.None);
        }

        try
        {
            return Of(query, await reader.GetAsync(query, cancellation));
        }
        catch (ConfigException e)
        {
            return Unreadable(query, e);
        }
    }

    /// <summary>Waits for other rules. Null if the wait has ended without them, because the server stops.</summary>
    public async Task<Version?> NextAsync(Version known, CancellationToken cancellation)
    {
        if (known.Query is not { } query)
        {
            await Task.Delay(Timeout.Infinite, cancellation);
            return null;
        }

        try
        {
            var next = Of(query, await reader.WaitForChangeAsync(query, new(0, known.Hash), cancellation));
            return next.Hash == known.Hash ? null : next;
        }
        catch (ConfigException e)
        {
            return Unreadable(query, e);
        }
    }

    /// <summary>Null if no configuration can have these names.</summary>
    private static ConfigQuery? QueryOf(string service, string environment)
    {
        try
        {
            return new(
                ViewKey.From(
                    TrafficDocuments.RoutingApplication,
                    environment.Length > 0 ? environment : DefaultEnvironment,
                    TrafficDocuments.NamesFor(service),
                    [],
                    "service"
                )
            );
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    private Version Of(ConfigQuery query, ResolvedView view)
    {
        var (rules, fault) = _parsed.GetValue(view, Parse);
        if (fault is not null)
        {
            Warn(query, fault);
        }

        return new(query, view.Version, rules);
    }

    private static Parsed Parse(ResolvedView view)
    {
        var settings = view.Settings.Select(static one => KeyValuePair.Create(one.Key, one.Value));
        var (rules, faults) = TrafficDocuments.ReadRules(DocumentNode.FromSettings(settings));

        // A message quotes values, and the log must have no secret.
        return faults.Count == 0
            ? new(rules, null)
            : new(RouteRules.None, view.Secrets.Count == 0 ? faults[0].Message : "They are invalid.");
    }

    private Version Unreadable(ConfigQuery query, ConfigException error)
    {
        Warn(query, error.Error.Message);
        return new(null, "", RouteRules.None);
    }

    private void Warn(ConfigQuery query, string reason)
    {
        var now = time.GetUtcNow().UtcTicks;
        if (now >= Volatile.Read(ref _nextWarning))
        {
            Volatile.Write(ref _nextWarning, now + WarningInterval.Ticks);
            LogUnusable(logger, query.Key.Environment, query.Key.Names[^1], reason);
        }
    }

    [LoggerMessage(
        1306,
        LogLevel.Warning,
        "The rules routing/{Environment}/{Service} cannot be used, so routed lists ignore them. {Reason}"
    )]
    private static partial void LogUnusable(ILogger logger, string environment, string service, string reason);

    /// <summary>The rules of one service at one time.</summary>
    /// <param name="Query">Null if they cannot be followed.</param>
    internal sealed record Version(ConfigQuery? Query, string Hash, RouteRules Rules);

    private sealed record Parsed(RouteRules Rules, string? Fault);
}
