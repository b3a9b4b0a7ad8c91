using System.Runtime.InteropServices;
using Concord.Api.Redis;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Tests.Store;

public sealed class ChosenKeysTests
{
    private const int Count = 4096;

    [Fact]
    public void Keys_that_collide_in_the_usual_hash_have_different_hashes_in_tables()
    {
        var keys = Enumerable.Range(0, Count).Select(CollidingKey).ToList();

        Assert.InRange(keys.DistinctBy(UsualHash).Count(), 1, 8);
        Assert.InRange(keys.DistinctBy(static key => KeyBytes.Comparer.GetHashCode(key)).Count(), Count / 2, Count);
        Assert.InRange(
            keys.DistinctBy(static key => WatchFilter.Of(new(KeyRange.Single(key))).GetHashCode()).Count(),
            Count / 2,
            Count
        );
    }

    private static int UsualHash(byte[] key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    /// <summary>In each lane of xxHash32, the second word takes back what the first one has changed.</summary>
    private static byte[] CollidingKey(int number)
    {
        const uint FirstPrime = 2654435761;
        const uint InverseOfSecondPrime = 3066638151;
        var words = new uint[8];
        for (var lane = 0; lane < 3; lane++)
        {
            var change = (uint)(number >> (4 * lane)) & 15;
            words[lane] = unchecked((change << 19) * InverseOfSecondPrime);
            words[4 + lane] = unchecked((0 - change) * FirstPrime * InverseOfSecondPrime);
        }

        return MemoryMarshal.AsBytes(words.AsSpan()).ToArray();
    }
}
