namespace Concord.Kernel;

/// <summary>
/// A random generator with a seed: SplitMix64 (Steele, Lea, Flood 2014). It has eight bytes of state and returns the
/// same numbers on every machine.
/// </summary>
public struct SplitMix(ulong seed)
{
    private ulong _state = seed;

    public ulong Next() => Mix(_state += 0x9E3779B97F4A7C15);

    /// <summary>A number in [0, <paramref name="bound"/>).</summary>
    public int Below(int bound) => (int)(Next() % (ulong)bound);

    /// <summary>
    /// Each bit of the result depends on each bit of the value. Weak hashes need this as their last step.
    /// </summary>
    public static ulong Mix(ulong value) => BitMixer.Mix(value);
}
