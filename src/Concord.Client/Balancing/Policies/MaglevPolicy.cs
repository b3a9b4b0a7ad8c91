namespace Concord.Client.Balancing.Policies;

/// <summary>
/// Maglev's table (Eisenbud et al., NSDI 2016, section 3.4). Every instance has its own order of all slots. The
/// instances take turns, by weight, and each takes the first free slot in its order. So a choice is one table lookup.
/// The shares differ by less than a hundredth. If one of n instances leaves, its 1/n of the keys move, and a few others
/// too.
/// </summary>
internal sealed class MaglevPolicy(BalancingRandom random) : IBalancingPolicy
{
    /// <summary>
    /// The table size of the paper. It is a prime number, so that every step reaches all slots. With a hundred slots
    /// for each instance, the shares are exact to a hundredth. So they become less exact with more than about 600
    /// instances.
    /// </summary>
    private const int Slots = 65_537;

    public string Name => "maglev";

    public IEndpointSelector Build(IReadOnlyList<WeightedEndpoint> endpoints, IEndpointSelector? before) =>
        before is MaglevSelector maglev && maglev.Fits(endpoints)
            ? maglev
            : new MaglevSelector([.. endpoints], Fill(endpoints), random);

    private static int[] Fill(IReadOnlyList<WeightedEndpoint> endpoints)
    {
        var n = endpoints.Count;
        var heaviest = endpoints.Max(one => one.Weight);
        var parts = endpoints.Select(one => one.Weight / heaviest).ToArray();
        var (next, steps, turns) = (new int[n], new int[n], new double[n]);
        for (var i = 0; i < n; i++)
        {
            var hash = endpoints[i].Endpoint.Hash;
            next[i] = (int)(StableHash.Mix(hash + StableHash.Golden) % Slots);
            steps[i] = (int)(StableHash.Mix(hash + StableHash.Golden + StableHash.Golden) % (Slots - 1)) + 1;
        }

        var table = new int[Slots];
        Array.Fill(table, -1);
        var filled = 0;
        while (true)
        {
            for (var i = 0; i < n; i++)
            {
                // The instance with the largest weight has a turn in every round. An instance with half of that weight
                // has a turn in every second round.
                turns[i] += parts[i];
                if (turns[i] < 1)
                {
                    continue;
                }

                turns[i]--;
                while (table[next[i]] >= 0)
                {
                    next[i] = (next[i] + steps[i]) % Slots;
                }

                table[next[i]] = i;
                if (++filled == Slots)
                {
                    return table;
                }
            }
        }
    }
}
