namespace Concord.Shared.Routing;

/// <summary>Spreads calls over splits, and over tiers like Envoy's priority levels.</summary>
internal static class RouteShares
{
    /// <summary>
    /// The share of each tier. The sum is 1. Null if the healthy instances cannot carry all calls and are fewer than
    /// the panic threshold: then all instances must be used. All shares are 0 if no instance is healthy and there is no
    /// threshold.
    /// </summary>
    /// <example>The factor is 1.4, and two tiers of 10 instances have 5 and 10 healthy ones. The first tier can carry
    /// 1.4 × 0.5 = 0.7 of the calls, and the second one gets 0.3.</example>
    public static double[]? Of(IReadOnlyList<(int Healthy, int All)> tiers, double overprovisioning, int panicPercent)
    {
        var capacity = new double[tiers.Count];
        for (var i = 0; i < capacity.Length; i++)
        {
            capacity[i] = tiers[i].All == 0 ? 0 : Math.Min(1, overprovisioning * tiers[i].Healthy / tiers[i].All);
        }

        var total = capacity.Sum();
        if (total < 1 && 100.0 * tiers.Sum(tier => tier.Healthy) < panicPercent * (double)tiers.Sum(tier => tier.All))
        {
            return null;
        }

        var rest = 1.0;
        for (var i = 0; i < capacity.Length; i++)
        {
            // If the tiers can carry all calls together, the upper ones take as many as they can. Otherwise each tier
            // gets calls in proportion to its capacity.
            capacity[i] =
                total >= 1 ? Math.Min(rest, capacity[i])
                : total > 0 ? capacity[i] / total
                : 0;
            rest -= capacity[i];
        }

        return capacity;
    }

    /// <summary>
    /// The share of each split that has a usable instance. The share of a split without healthy instances goes to the
    /// splits that have some, if there are any. The sum is 1, unless no split has a share.
    /// </summary>
    public static double[] OfSplits(IReadOnlyList<(double Share, bool HasHealthy)> splits)
    {
        var anyHealthy = splits.Any(static one => one.Share > 0 && one.HasHealthy);
        var shares = splits.Select(one => one.Share > 0 && (one.HasHealthy || !anyHealthy) ? one.Share : 0).ToList();
        var total = shares.Sum();
        return [.. shares.Select(share => share > 0 ? share / total : 0)];
    }
}
