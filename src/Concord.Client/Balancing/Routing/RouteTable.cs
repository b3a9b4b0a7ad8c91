using Concord.Client.Registry;
using Concord.Shared.Routing;

namespace Concord.Client.Balancing.Routing;

/// <summary>Spreads calls over the endpoints. The table is immutable and replaced as a whole.</summary>
/// <param name="Candidates">All endpoints that calls may go to, healthy or not, in the order of their ids.</param>
/// <param name="Callable">The endpoints that calls go to at present, in the same order.</param>
/// <param name="Healthy">The number of healthy candidates.</param>
/// <param name="Draws">The splits with a share, each with its upper bound in [0, 1).</param>
/// <param name="Named">All splits that have an endpoint.</param>
internal sealed record RouteTable(
    IReadOnlyList<PoolEndpoint> Candidates,
    IReadOnlyList<PoolEndpoint> Callable,
    int Healthy,
    bool IsPanic,
    RouteTable.Draw[] Draws,
    RouteTable.Split[] Named
)
{
    public static RouteTable Empty { get; } = new([], [], 0, false, [], []);

    /// <param name="Tiers">The tiers, each with its upper bound in [0, 1). Tiers without calls come last and have the
    /// bound 1.</param>
    public sealed record Split(string Name, Tier[] Tiers, bool IsPanic);

    public sealed record Tier(int Number, IEndpointSelector Selector, double Bound);

    public readonly record struct Draw(Split Split, double Bound);

    /// <summary>The endpoint for a call; null if there is none.</summary>
    public PoolEndpoint? Select(in SelectionContext context, BalancingRandom random)
    {
        if (Find(context, random) is not { } split)
        {
            return null;
        }

        var chosen = Select(split, context, random);
        if (!context.Avoids(chosen) || context.Split == split.Name)
        {
            return chosen;
        }

        // A small share often has one instance. If the call has tried it, another share is better than the same
        // instance again.
        foreach (var draw in Draws)
        {
            if (
                !ReferenceEquals(draw.Split, split)
                && Select(draw.Split, context, random) is var other
                && !context.Avoids(other)
            )
            {
                return other;
            }
        }

        return chosen;
    }

    /// <summary>
    /// The endpoint for an attempt of a call. If two attempts have failed on one host, the whole host is probably down.
    /// The next one then goes to a healthy instance on another host, because a call has only a few attempts.
    /// </summary>
    public PoolEndpoint? SelectForAttempt(in SelectionContext context, BalancingRandom random)
    {
        var elsewhere = context with { AvoidsHosts = true };
        var chosen = Select(context, random);
        if (chosen is null || context.Avoids(chosen) || !elsewhere.Avoids(chosen))
        {
            return chosen;
        }

        return Select(elsewhere, random) is { } other && !elsewhere.Avoids(other) && RouteBuilder.IsHealthy(other)
            ? other
            : chosen;
    }

    private static PoolEndpoint Select(Split split, in SelectionContext context, BalancingRandom random)
    {
        var start = split.Tiers.Length == 1 ? 0 : Place(split.Tiers, Coin(context, random, 2));
        var chosen = split.Tiers[start].Selector.Select(context);
        // Another tier is better than the same endpoint again.
        for (var i = 0; i < split.Tiers.Length && context.Avoids(chosen); i++)
        {
            if (i != start && split.Tiers[i].Selector.Select(context) is var other && !context.Avoids(other))
            {
                return other;
            }
        }

        return chosen;
    }

    public IEndpointSelector? FindSelector(string split, int tier)
    {
        foreach (var one in Named)
        {
            if (one.Name == split)
            {
                return Array.Find(one.Tiers, candidate => candidate.Number == tier)?.Selector;
            }
        }

        return null;
    }

    private Split? Find(in SelectionContext context, BalancingRandom random)
    {
        if (context.Split is { } name)
        {
            foreach (var split in Named)
            {
                if (split.Name == name)
                {
                    return split;
                }
            }
        }

        if (Draws.Length <= 1)
        {
            return Draws.Length == 1 ? Draws[0].Split : null;
        }

        var coin = Coin(context, random, 1);
        foreach (var draw in Draws)
        {
            if (coin < draw.Bound)
            {
                return draw.Split;
            }
        }

        return Draws[^1].Split;
    }

    private static int Place(Tier[] tiers, double coin)
    {
        for (var i = 0; i < tiers.Length; i++)
        {
            if (coin < tiers[i].Bound)
            {
                return i;
            }
        }

        return tiers.Length - 1;
    }

    /// <summary>
    /// A number in [0, 1). It is the same for calls with the same key, so that a user stays with one version and one
    /// instance.
    /// </summary>
    private static double Coin(in SelectionContext context, BalancingRandom random, ulong purpose)
    {
        var number = context.Key is { } key ? StableHash.Mix(key ^ (purpose * StableHash.Golden)) : random.Next();
        return (number >> 11) * (1.0 / (1UL << 53));
    }
}

/// <summary>Creates a table from a plan and the health of the endpoints.</summary>
internal sealed class RouteBuilder(IBalancingPolicy policy, EndpointPoolOptions options)
{
    /// <param name="find">Returns the endpoint of an instance, or null if it must not be called.</param>
    /// <param name="ramp">Returns the part of its share that an endpoint gets at present.</param>
    public RouteTable Build(
        RoutingPlan plan,
        IReadOnlyList<PoolEndpoint> candidates,
        Func<InstanceKey, PoolEndpoint?> find,
        Func<PoolEndpoint, double> ramp,
        int panicPercent,
        RouteTable before
    )
    {
        var overprovisioning = Math.Max(1, plan.Overprovisioning ?? options.Overprovisioning);
        var splits = plan
            .Splits.Select(split =>
                (
                    split.Share,
                    Split: Split(
                        split,
                        find,
                        ramp,
                        overprovisioning,
                        panicPercent,
                        before,
                        out var used,
                        out var healthy
                    ),
                    Callable: used,
                    Healthy: healthy
                )
            )
            .Where(one => one.Split is not null)
            .ToList();
        var shares = RouteShares.OfSplits([.. splits.Select(one => (one.Share, one.Healthy > 0))]);
        var able = splits.Select((one, i) => one with { Share = shares[i] }).Where(one => one.Share > 0).ToList();

        // A split that gets no share has no callable endpoints, and its panic mode does not affect the other calls.
        var callable = able.SelectMany(one => one.Callable).ToHashSet();
        var bound = 0.0;
        RouteTable.Draw[] draws = [.. able.Select(one => new RouteTable.Draw(one.Split!, bound += one.Share))];
        return new(
            candidates,
            [.. candidates.Where(callable.Contains)],
            candidates.Count(IsHealthy),
            able.Exists(one => one.Split!.IsPanic),
            draws,
            [.. splits.Select(one => one.Split!)]
        );
    }

    public static bool IsHealthy(PoolEndpoint endpoint) =>
        endpoint.Instance.State != InstanceState.Critical && (!endpoint.IsEjected || endpoint.Health.IsNeeded);

    /// <summary>Null if the split has no usable endpoint.</summary>
    private RouteTable.Split? Split(
        RoutingSplit split,
        Func<InstanceKey, PoolEndpoint?> find,
        Func<PoolEndpoint, double> ramp,
        double overprovisioning,
        int panicPercent,
        RouteTable before,
        out HashSet<PoolEndpoint> callable,
        out int healthy
    )
    {
        callable = [];
        var tiers = split.Tiers.Select(tier => Members(tier, find, ramp)).ToList();
        List<List<WeightedEndpoint>> well =
        [
            .. tiers.Select(tier => tier.Where(one => IsHealthy(one.Endpoint)).ToList()),
        ];
        healthy = well.Sum(tier => tier.Count);
        if (
            RouteShares.Of([.. tiers.Zip(well, (all, some) => (some.Count, all.Count))], overprovisioning, panicPercent)
            is not { } shares
        )
        {
            callable.UnionWith(tiers.SelectMany(tier => tier).Select(one => one.Endpoint));
            List<WeightedEndpoint> everybody =
            [
                .. tiers.SelectMany(tier => tier).OrderBy(one => one.Endpoint.Instance.Key),
            ];
            return new(split.Name, [new(0, policy.Build(everybody, before.FindSelector(split.Name, 0)), 1)], true);
        }

        var bound = 0.0;
        var used = new List<RouteTable.Tier>();
        for (var i = 0; i < well.Count; i++)
        {
            bound += shares[i];
            // A tier with a share of 0 is kept for calls that have tried all other endpoints.
            if (well[i].Count == 0)
            {
                continue;
            }

            callable.UnionWith(well[i].Where(_ => shares[i] > 0).Select(one => one.Endpoint));
            used.Add(new(i, policy.Build(well[i], before.FindSelector(split.Name, i)), shares[i] == 0 ? 0 : bound));
        }

        return used.Count == 0 ? null : new(split.Name, [.. used], false);
    }

    private static List<WeightedEndpoint> Members(
        RoutingTier tier,
        Func<InstanceKey, PoolEndpoint?> find,
        Func<PoolEndpoint, double> ramp
    )
    {
        var members = new List<WeightedEndpoint>(tier.Instances.Count);
        var seen = new HashSet<PoolEndpoint>(ReferenceEqualityComparer.Instance);
        foreach (var (instance, weight) in tier.Instances)
        {
            var share = weight ?? instance.Weight;
            if (share > 0 && find(instance.Key) is { } endpoint && seen.Add(endpoint))
            {
                members.Add(new(endpoint, share, ramp(endpoint)));
            }
        }

        members.Sort((one, other) => one.Endpoint.Instance.Key.CompareTo(other.Endpoint.Instance.Key));
        return members;
    }
}
