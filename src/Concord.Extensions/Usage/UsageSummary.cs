using Concord.Client.Subscriptions;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;

namespace Concord.Extensions.Usage;

/// <summary>Makes a report from the tracked reads.</summary>
internal static class UsageSummary
{
    /// <summary>
    /// Hosts ask for hundreds of optional keys here. Listed as missing, they would hide the service's own.
    /// </summary>
    private static readonly HashSet<string> HostKeys = new(
        (
            "Concord Logging Metrics Kestrel Authentication AllowedHosts DataProtection applicationName environment "
            + "contentRoot webroot urls http_ports https_ports https_port ANCM_HTTPS_PORT preferHostingUrls "
            + "startupAssembly detailedErrors captureStartupErrors preventHostingStartup suppressStatusMessages "
            + "hostingStartupAssemblies hostingStartupExcludeAssemblies shutdownTimeoutSeconds startupTimeoutSeconds "
            + "servicesStartConcurrently servicesStopConcurrently ForwardedHeaders_Enabled staticWebAssets hostBuilder"
        ).Split(' '),
        StringComparer.OrdinalIgnoreCase
    );

    /// <param name="first">The settings that the service has started with.</param>
    /// <param name="configuration">All sources of the service.</param>
    public static KeyUsageReport Of(
        KeyTracker tracker,
        KeyMapping mapping,
        FollowedData first,
        FollowedData now,
        IConfiguration configuration
    )
    {
        var onServer = mapping.Reverse(now.Snapshot, first.Snapshot);
        var tracked = tracker.Keys.ToArray();
        var groups = tracked
            .Select(static one => one.Key)
            .Concat(now.Values.Keys)
            .SelectMany(GroupsOf)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);

        // After the start, the name of an unset key may be made from a request, and contain a token.
        var read = tracked
            .Where(one =>
                now.Values.ContainsKey(one.Key)
                || !(one.Value.WasSet || one.Value.FirstPeriod > 1 || groups.Contains(one.Key) || IsOfHost(one.Key))
            )
            .ToList();
        var withFixed = tracked
            .Where(static one => one.Value.IsFixed)
            .SelectMany(static one => GroupsOf(one.Key))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var changed = now.DifferenceTo(first);
        var outdated = tracked.Where(one =>
            one.Value.IsFixed
            && one.Value.FixedValue != now.Values.GetValueOrDefault(one.Key)
            && !IsDropped(one.Key, one.Value)
        );
        return new()
        {
            Live = Named(read.Where(static one => !one.Value.IsFixed).Select(static one => one.Key)),
            AtStart = Named(read.Where(static one => one.Value.IsFixed).Select(static one => one.Key)),
            Missing = KeyTracker.Look(() =>
                Named(
                    read.Select(static one => one.Key)
                        .Where(key => !now.Values.ContainsKey(key) && configuration[key] is null)
                )
            ),
            Changed = Named(changed),
            Outdated = Named(outdated.Select(static one => one.Key).Union(changed.Where(IsNewInListedGroup))),
        };

        List<string> Named(IEnumerable<string> keys) =>
            [.. keys.Select(onServer).OfType<string>().Order(StringComparer.Ordinal)];

        // It may be a new item of a list or a dictionary that was bound once. A service also lists a group to see
        // whether it exists, so if options follow the key, the group counts only if some of its values are fixed too.
        bool IsNewInListedGroup(string key) =>
            !first.Values.ContainsKey(key)
            && tracker.Keys.GetValueOrDefault(key) is var own and (null or { FirstPeriod: 0 })
            && ListingOf(key) is { IsFixed: true }
            && (own is null || GroupsOf(key).Any(withFixed.Contains));

        // Whoever lists a group again notices a removal without reading the key.
        bool IsDropped(string key, TrackedKey one) =>
            !one.IsKept
            && !now.Values.ContainsKey(key)
            && GroupsOf(key).Any(group => tracker.Listed.GetValueOrDefault(group) is { IsReadAgain: true });

        TrackedKey? ListingOf(string key) =>
            GroupsOf(key)
                .Select(group => tracker.Listed.GetValueOrDefault(group))
                .FirstOrDefault(static one => one is not null);
    }

    private static bool IsOfHost(string key) =>
        HostKeys.Contains(key.Split(':')[0])
        || key.StartsWith("OTEL_", StringComparison.Ordinal)
        || key.Equals("ConnectionStrings:concord", StringComparison.OrdinalIgnoreCase);

    /// <summary>The nearest comes first.</summary>
    private static IEnumerable<string> GroupsOf(string key)
    {
        for (
            var group = ConfigurationPath.GetParentPath(key);
            group is not null;
            group = ConfigurationPath.GetParentPath(group)
        )
        {
            yield return group;
        }
    }
}
