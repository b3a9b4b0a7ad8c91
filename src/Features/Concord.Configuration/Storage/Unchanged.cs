using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>Comparisons that make a transaction fail if what it was planned from has changed.</summary>
public static class Unchanged
{
    public static Comparison In(KeySpaceView view, ReadOnlyMemory<byte> key) =>
        Key(key, view.Get(key.Span)?.ModRevision ?? 0);

    /// <param name="revision">The revision that wrote the key; 0 if it did not exist.</param>
    public static Comparison Key(ReadOnlyMemory<byte> key, long revision) =>
        new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = revision };

    /// <summary>No key of the range was written after this state. Deletions do not count.</summary>
    public static Comparison Range(KeyRange range, ConfigState state) =>
        new(range, ComparisonTarget.ModRevision, ComparisonResult.Less) { Number = state.Store.Revision + 1 };

    /// <summary>No version was pruned or rewritten after this state.</summary>
    public static Comparison History(ConfigState state) => Key(ConfigKeys.HistoryEdited, state.HistoryRevision);
}
