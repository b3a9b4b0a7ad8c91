using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>Comparisons that make a transaction fail if what it was planned from has changed.</summary>
public static class Unchanged
{
    /// <param name="revision">The revision that wrote the key; 0 if it did not exist.</param>
    public static Comparison Key(ReadOnlyMemory<byte> key, long revision) =>
        new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = revision };
}
