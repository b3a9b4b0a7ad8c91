using Concord.Client.Balancing.Policies;

namespace Concord.Client.Balancing;

/// <summary>The available policies. docs/services/balancing.md says how to choose one.</summary>
public static class BalancingPolicies
{
    /// <summary>The names that <see cref="Parse"/> knows.</summary>
    public static IReadOnlyList<string> Names { get; } =
    ["round_robin", "weighted", "least_requests", "peak_ewma", "ring_hash", "maglev"];

    /// <summary>Calls go to the instances in turn. Their weights are ignored.</summary>
    public static IBalancingPolicy RoundRobin(ulong? seed = null) => new RoundRobinPolicy(Random(seed));

    /// <summary>
    /// Calls go to the instances in turn, in proportion to their weights. The turns of an instance are evenly spaced.
    /// </summary>
    public static IBalancingPolicy Weighted(ulong? seed = null) => new WeightedPolicy(Random(seed));

    /// <summary>Draws two instances by weight and takes the one with less load ("power of two choices").</summary>
    public static IBalancingPolicy LeastRequests(ulong? seed = null) =>
        new LeastRequestsPolicy(Random(seed), LeastRequestsPolicy.DecayDefault);

    /// <summary>
    /// Draws two instances by weight and takes the one that will probably answer sooner: the estimate is the latency
    /// times the number of calls in flight. Do not use it for calls that are long by nature, such as long polls and
    /// streams.
    /// </summary>
    /// <param name="decay">How long a latency is remembered. Null: 10 s.</param>
    public static IBalancingPolicy PeakEwma(TimeSpan? decay = null, ulong? seed = null) =>
        new PeakEwmaPolicy(Random(seed), decay ?? PeakEwmaPolicy.DecayDefault);

    /// <summary>
    /// Calls with the same key go to the same instance. If one of n instances leaves, only its own keys move.
    /// </summary>
    /// <param name="balanceFactor">Limits the calls in flight to one instance. With 1.25, an instance takes at most a
    /// quarter more than its share, and further calls go to the next instance on the ring (Mirrokni, Thorup,
    /// Zadimoghaddam 2018). The value must be above 1; 0 means no limit.</param>
    public static IBalancingPolicy RingHash(double balanceFactor = 0, ulong? seed = null) =>
        new RingHashPolicy(Random(seed), balanceFactor);

    /// <summary>
    /// Like <see cref="RingHash"/>, but it chooses faster and spreads the keys more evenly. If an instance leaves, some
    /// keys of other instances move too.
    /// </summary>
    public static IBalancingPolicy Maglev(ulong? seed = null) => new MaglevPolicy(Random(seed));

    /// <summary>
    /// Calls stay in the caller's zone as far as this zone can handle them. The others go to zones with free capacity.
    /// </summary>
    /// <param name="zone">The caller's zone, as the instances write it.</param>
    /// <param name="inner">The policy that chooses within a zone. Null: <see cref="Default"/>.</param>
    /// <param name="callerShare">The part of all callers that is in this zone. Null: callers are spread evenly over the
    /// zones that have instances.</param>
    public static IBalancingPolicy ZoneAware(
        string zone,
        IBalancingPolicy? inner = null,
        double? callerShare = null,
        ulong? seed = null
    ) => new ZoneAwarePolicy(zone, inner ?? Default(seed), callerShare, Random(seed));

    /// <summary>
    /// Each caller uses a fixed part of the instances, so that the number of connections does not grow with callers
    /// times instances.
    /// </summary>
    /// <param name="caller">Identifies this caller, for example by host and process. The same text gives the same
    /// part.</param>
    /// <param name="size">The number of instances in the part. With 20 or more, the load stays even (see
    /// docs/reference/balancing.md).</param>
    public static IBalancingPolicy Subset(
        string caller,
        int size,
        IBalancingPolicy? inner = null,
        ulong? seed = null
    ) => new SubsetPolicy(caller, size, inner ?? Default(seed));

    /// <summary>The default policy. docs/design/0014-balancing.md gives the reasons.</summary>
    public static IBalancingPolicy Default(ulong? seed = null) => PeakEwma(seed: seed);

    /// <summary>The policy with this name, for configuration files.</summary>
    /// <exception cref="FormatException">No policy has this name.</exception>
    public static IBalancingPolicy Parse(string name, ulong? seed = null) =>
        name switch
        {
            "round_robin" => RoundRobin(seed),
            "weighted" => Weighted(seed),
            "least_requests" => LeastRequests(seed),
            "peak_ewma" => PeakEwma(seed: seed),
            "ring_hash" => RingHash(seed: seed),
            "maglev" => Maglev(seed),
            _ => throw new FormatException(
                $"'{name}' is not a balancing policy: choose one of {string.Join(", ", Names)}."
            ),
        };

    private static BalancingRandom Random(ulong? seed) => seed is { } given ? new(given) : new();
}
