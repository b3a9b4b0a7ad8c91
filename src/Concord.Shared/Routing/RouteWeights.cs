namespace Concord.Shared.Routing;

/// <summary>
/// Turns splits and tiers into one weight for each instance. A caller that picks at random by these weights spreads its
/// calls as a balancer that follows the rules itself.
/// </summary>
internal static class RouteWeights
{
    /// <summary>The sum of the weights, before rounding. The smallest share, 0.01 %, still gets 100.</summary>
    public const int Total = 1_000_000;

    /// <summary>
    /// The instances that get calls. They keep their own weights if all of them are in one tier of one split.
    /// </summary>
    /// <param name="splits">Of the instances that may be called, including the critical ones.</param>
    /// <param name="weightOf">The instance's own weight, above 0.</param>
    public static IReadOnlyList<(T Instance, int Weight)> Of<T>(
        IReadOnlyList<RuleSplit<T>> splits,
        Func<T, int> weightOf,
        Func<T, bool> isHealthy,
        double overprovisioning,
        int panicPercent
    )
    {
        var usable = splits
            .Select(split => (Split: split, Groups: Groups(split, isHealthy, overprovisioning, panicPercent)))
            .Where(static one => one.Groups.Count > 0)
            .ToList();
        var shares = RouteShares.OfSplits([
            .. usable.Select(one => (one.Split.Share, one.Split.Tiers.Any(tier => tier.Any(isHealthy)))),
        ]);
        var groups = usable
            .SelectMany((one, i) => one.Groups.Select(group => (group.Instances, Share: shares[i] * group.Share)))
            .Where(static group => group.Share > 0)
            .ToList();
        var weights = new List<(T, int)>();
        foreach (var (instances, share) in groups)
        {
            var scale = groups.Count == 1 ? 1 : Total * share / instances.Sum(one => (long)weightOf(one));
            weights.AddRange(instances.Select(one => (one, Math.Max(1, (int)Math.Round(scale * weightOf(one))))));
        }

        return weights;
    }

    /// <summary>The healthy instances of each tier that gets calls. In panic mode, one group of all.</summary>
    private static List<(List<T> Instances, double Share)> Groups<T>(
        RuleSplit<T> split,
        Func<T, bool> isHealthy,
        double overprovisioning,
        int panicPercent
    )
    {
        var healthy = split.Tiers.Select(tier => tier.Where(isHealthy).ToList()).ToList();
        var counts = split.Tiers.Zip(healthy, static (all, some) => (some.Count, all.Count));
        return RouteShares.Of([.. counts], overprovisioning, panicPercent) is { } shares
            ? [.. healthy.Zip(shares).Where(static tier => tier.Second > 0)]
            : [([.. split.Tiers.SelectMany(static tier => tier)], 1)];
    }
}
