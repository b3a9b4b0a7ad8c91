namespace Concord.Client.Balancing.Policies;

/// <summary>
/// Consistent hashing without a table (Thaler and Ravishankar 1998; with weights by Schindelhauer and Schomaker 2005).
/// Each endpoint gets a distance from the key, and the nearest one wins.
/// </summary>
internal sealed class RendezvousSelector(WeightedEndpoint[] endpoints, BalancingRandom random) : IEndpointSelector
{
    public PoolEndpoint Select(in SelectionContext context)
    {
        var key = context.Key is { } given ? StableHash.Mix(given) : random.Next();
        var chosen = endpoints[0].Endpoint;
        var best = (IsAvoided: true, Distance: double.PositiveInfinity);
        foreach (var (endpoint, weight, _) in endpoints)
        {
            // A number in (0, 1].
            var drawn = ((StableHash.Mix(key ^ endpoint.Hash) >> 11) + 1) * (1.0 / (1UL << 53));
            var own = (context.Avoids(endpoint), -Math.Log(drawn) / weight);
            if (own.CompareTo(best) < 0)
            {
                (chosen, best) = (endpoint, own);
            }
        }

        return chosen;
    }
}
