using Concord.Documents.Formats;

namespace Concord.Documents.Merging;

/// <summary>
/// What a writer decides after a collision: whose value is used, key by key. A key stands for everything above and
/// below it too, because collisions are about whole branches. The empty key is the whole document.
/// </summary>
/// <param name="Mine">Keys that get the value of the writer.</param>
/// <param name="Theirs">Keys that get the value of the other person.</param>
public sealed record ConflictResolution(IReadOnlyCollection<string> Mine, IReadOnlyCollection<string> Theirs)
{
    public static ConflictResolution None { get; } = new([], []);

    /// <summary>Different choices within one list decide nothing. They would mix its elements by index.</summary>
    internal ConflictResolution WithoutSplitLists()
    {
        var split = Mine.Select(DocumentMerge.UnitOf)
            .Intersect(Theirs.Select(DocumentMerge.UnitOf), KeyText.Identity)
            .ToHashSet(KeyText.Identity);
        return new([.. Mine.Where(IsWhole)], [.. Theirs.Where(IsWhole)]);

        bool IsWhole(string key) => !split.Contains(DocumentMerge.UnitOf(key));
    }
}
