namespace Concord.Client.Balancing;

/// <summary>
/// Random numbers for load balancing, from a seed. The generator is SplitMix64. Its state advances with one atomic
/// addition, so threads share it without a lock. With one thread, a run can be repeated.
/// </summary>
internal sealed class BalancingRandom(ulong seed)
{
    private ulong _state = seed;

    /// <summary>
    /// The seed differs from process to process. Otherwise, processes that start together would choose the same
    /// instances at the same time.
    /// </summary>
    public BalancingRandom()
        : this((ulong)Random.Shared.NextInt64(long.MinValue, long.MaxValue)) { }

    public ulong Next() => StableHash.Mix(Interlocked.Add(ref _state, StableHash.Golden));

    /// <summary>A random number from 0 up to, but not including, <paramref name="count"/>.</summary>
    public int Below(int count) => StableHash.Index(Next(), count);
}
