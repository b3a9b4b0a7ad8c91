namespace Concord.Client.Balancing.Policies;

/// <summary>
/// Consistent hashing on a ring (Karger et al. 1997). The number of points of an instance is proportional to its
/// weight, as in Ketama. If one of n instances leaves, only its own 1/n of the keys move. The points depend only on the
/// id and the weight, so all callers have the same ring.
/// </summary>
internal sealed class RingHashPolicy : IBalancingPolicy
{
    /// <summary>
    /// The number of points of an instance with the usual weight. Its share of the keys is then exact to about 8 %
    /// (1/√160). Ketama has as many points.
    /// </summary>
    private const int PointsPerInstance = 160;

    private const double UsualWeight = 100;

    /// <summary>
    /// This limits the ring to 4 MB. With more instances, the number of points of each is halved until the ring fits.
    /// </summary>
    private const int PointsMax = 256 * 1024;

    private readonly BalancingRandom _random;
    private readonly double _balanceFactor;

    public RingHashPolicy(BalancingRandom random, double balanceFactor)
    {
        if (balanceFactor is not 0 and not > 1)
        {
            throw new ArgumentOutOfRangeException(
                nameof(balanceFactor),
                balanceFactor,
                "The balance factor must be more than 1, such as 1.25, or 0 for no limit."
            );
        }

        (_random, _balanceFactor) = (random, balanceFactor);
    }

    public string Name => "ring_hash";

    public IEndpointSelector Build(IReadOnlyList<WeightedEndpoint> endpoints, IEndpointSelector? before)
    {
        // The ring ignores slow start, because it would move keys back and forth. So the ring stays the same as long as
        // the weights do.
        if (before is RingSelector ring && ring.Fits(endpoints))
        {
            return ring;
        }

        var (points, total) = PointsOf(endpoints);
        var (positions, owners, next) = (new ulong[total], new int[total], 0);
        for (var i = 0; i < endpoints.Count; i++)
        {
            var hash = endpoints[i].Endpoint.Hash;
            for (var point = 0; point < Count(endpoints[i], points); point++, next++)
            {
                (positions[next], owners[next]) = (StableHash.Mix(hash += StableHash.Golden), i);
            }
        }

        Array.Sort(positions, owners);
        return new RingSelector([.. endpoints], positions, owners, _balanceFactor, _random);
    }

    /// <summary>The points of an instance with the usual weight, and those of all instances.</summary>
    private static (double Usual, int Total) PointsOf(IReadOnlyList<WeightedEndpoint> endpoints)
    {
        double points = PointsPerInstance;
        while (points > 1 && Total() > PointsMax)
        {
            points /= 2;
        }

        return (points, Total());

        int Total() => endpoints.Sum(one => Count(one, points));
    }

    private static int Count(WeightedEndpoint endpoint, double points) =>
        (int)Math.Max(1, Math.Round(points * endpoint.Weight / UsualWeight));
}
