using System.Security.Cryptography;
using Concord.Mvcc;

namespace Concord.Api.Etcd;

/// <summary>
/// Estimates the memory of the pairs that a range keeps for its client and that the store has dropped. The other pairs
/// cost nothing, so a range may be as large as the store.
/// </summary>
/// <remarks>
/// It checks one pair for each part of the bytes, because thousands of long ranges may wait during a compaction. The
/// first one is random, so a client cannot replace just those that are not checked.
/// </remarks>
/// <param name="bytes">The result of <see cref="BytesOf(IReadOnlyList{KeyVersion})"/>.</param>
/// <param name="compactedRevision">The compaction of the state from which the pairs were read.</param>
internal sealed class OldValues(IReadOnlyList<KeyVersion> pairs, long bytes, long compactedRevision)
{
    private const int Parts = 64;

    /// <summary>The objects of a stored pair.</summary>
    private const int PairBytes = 96;

    private readonly long _partBytes = Math.Clamp(bytes / Parts, 1, int.MaxValue);
    private List<KeyVersion>? _sample;
    private long _compactedRevision = compactedRevision;
    private long _oldBytes;

    public static long BytesOf(IReadOnlyList<KeyVersion> pairs)
    {
        var sum = 0L;
        for (var i = 0; i < pairs.Count; i++)
        {
            sum += BytesOf(pairs[i]);
        }

        return sum;
    }

    public long BytesAt(KeySpaceView view)
    {
        if (view.CompactedRevision != _compactedRevision)
        {
            _compactedRevision = view.CompactedRevision;
            _sample ??= Sample();
            _oldBytes =
                _partBytes
                * _sample.Count(pair =>
                    pair.ModRevision < view.CompactedRevision && !ReferenceEquals(view.Get(pair.KeySpan), pair)
                );
        }

        return _oldBytes;
    }

    public static long BytesOf(KeyVersion pair) => PairBytes + pair.KeySpan.Length + pair.ValueSpan.Length;

    private List<KeyVersion> Sample()
    {
        List<KeyVersion> sample = [];
        long untilNext = RandomNumberGenerator.GetInt32((int)_partBytes);
        foreach (var pair in pairs)
        {
            for (untilNext -= BytesOf(pair); untilNext < 0; untilNext += _partBytes)
            {
                sample.Add(pair);
            }
        }

        return sample;
    }
}
