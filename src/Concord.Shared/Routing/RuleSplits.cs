namespace Concord.Shared.Routing;

/// <summary>The instances of one share.</summary>
/// <param name="Share">Its part of the calls, in relation to the other splits.</param>
/// <param name="Tiers">One for each step of the failover order.</param>
internal sealed record RuleSplit<T>(string Name, double Share, IReadOnlyList<IReadOnlyList<T>> Tiers);

/// <summary>
/// Sorts instances into the shares and failover steps of the rules, and leaves out zones in maintenance. Health does
/// not matter here: see <see cref="RouteShares"/>.
/// </summary>
internal static class RuleSplits
{
    /// <summary>Applies the rules to these instances, as seen from a place.</summary>
    public static IReadOnlyList<RuleSplit<T>> Of<T>(
        RouteRules rules,
        CallerPlace place,
        IEnumerable<T> instances,
        Func<T, RouteCandidate> describe
    )
    {
        var open = instances.Where(instance => !rules.Maintenance.ContainsKey(describe(instance).Zone)).ToList();
        return rules.Split.Count == 0
            ? [new("", 1, Tiers(rules, place, open, describe))]
            :
            [
                .. Divide(rules, open, describe)
                    .Select(share => new RuleSplit<T>(
                        share.Rule.Name,
                        share.Rule.BasisPoints,
                        Tiers(rules, place, share.Instances, describe)
                    )),
            ];
    }

    /// <summary>The factor for <see cref="RouteShares.Of"/>.</summary>
    public static double Overprovisioning(RouteRules rules) => 100.0 / rules.FailoverBelow;

    private static List<(RouteShare Rule, List<T> Instances)> Divide<T>(
        RouteRules rules,
        List<T> instances,
        Func<T, RouteCandidate> describe
    )
    {
        var shares = rules.Split.Select(rule => (Rule: rule, Instances: new List<T>())).ToList();
        var most = instances.Select(describe).Select(static one => one.Tags.Count + one.Metadata.Count);
        var finder = new ShareFinder(rules.Split, most.DefaultIfEmpty().Max());
        foreach (var instance in instances)
        {
            if (finder.Find(describe(instance)) is >= 0 and var index)
            {
                shares[index].Instances.Add(instance);
            }
        }

        return shares;
    }

    /// <summary>An instance belongs to the first step that matches it. If none matches, it is in no tier.</summary>
    private static List<IReadOnlyList<T>> Tiers<T>(
        RouteRules rules,
        CallerPlace place,
        List<T> instances,
        Func<T, RouteCandidate> describe
    )
    {
        if (rules.Failover.Count == 0)
        {
            return [instances];
        }

        var rest = instances;
        var tiers = new List<IReadOnlyList<T>>(rules.Failover.Count);
        foreach (var step in rules.Failover)
        {
            var here = rest.ToLookup(instance => IsIn(describe(instance), step, place));
            tiers.Add([.. here[true]]);
            rest = [.. here[false]];
        }

        return tiers;
    }

    private static bool IsIn(RouteCandidate instance, FailoverStep step, CallerPlace place) =>
        step.Kind switch
        {
            FailoverKind.OwnZone => place.Zone.Length > 0 && instance.Zone == place.Zone,
            FailoverKind.OwnRegion => place.Region.Length > 0 && instance.Region == place.Region,
            FailoverKind.Zone => instance.Zone == step.Name,
            FailoverKind.Region => instance.Region == step.Name,
            FailoverKind.Any => true,
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
