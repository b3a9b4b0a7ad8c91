using Concord.Kernel;

namespace Concord.Client.Balancing;

/// <summary>
/// A hash that is the same in every process and on every machine, so that all callers send a key to the same instance.
/// It is FNV-1a over UTF-16 code units, with the last step of SplitMix64 (Steele, Lea, Flood 2014), because FNV alone
/// mixes the upper bits of short texts badly. It is not a cryptographic hash: one can easily find keys with the same
/// hash.
/// </summary>
internal static class StableHash
{
    internal const ulong Golden = 0x9E3779B97F4A7C15;

    public static ulong Of(ReadOnlySpan<char> text)
    {
        var hash = 14695981039346656037;
        foreach (var unit in text)
        {
            hash = (hash ^ (byte)unit) * 1099511628211;
            hash = (hash ^ (byte)(unit >> 8)) * 1099511628211;
        }

        return Mix(hash);
    }

    /// <summary>Mixes a value: every bit of the result depends on every bit of the value.</summary>
    internal static ulong Mix(ulong value) => BitMixer.Mix(value);

    /// <summary>
    /// Converts a hash to an index below <paramref name="count"/>. It uses the upper bits and needs no division.
    /// </summary>
    internal static int Index(ulong hash, int count) => (int)(((hash >> 32) * (ulong)count) >> 32);
}
