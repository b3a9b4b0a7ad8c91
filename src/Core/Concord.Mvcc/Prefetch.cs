using System.Runtime.CompilerServices;

namespace Concord.Mvcc;

/// <summary>Loads several versions into the cache of the processor together, so that the waits overlap.</summary>
internal static class Prefetch
{
    /// <summary>More versions would push the first ones out of the cache before they are read.</summary>
    public const int VersionsAtOnce = 32;

    private const int CacheLineBytes = 64;

    /// <summary>The processor loads the rest of a longer value by itself while it is copied.</summary>
    private const int LoadedBytesMax = 512;

    /// <remarks>The loops are short, because a processor looks only a few hundred instructions ahead.</remarks>
    /// <returns>A number without meaning. The compiler would drop reads whose result is not used.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static long Load(ReadOnlySpan<KeyVersion> versions)
    {
        var sum = 0L;
        foreach (var version in versions)
        {
            sum += version.KeyLength + version.Stored.Data.Length;
        }

        foreach (var version in versions)
        {
            var data = version.Stored.Data;
            for (var at = Math.Min(data.Length, LoadedBytesMax) - 1; at >= 0; at -= CacheLineBytes)
            {
                sum += data[at];
            }
        }

        return sum;
    }
}
