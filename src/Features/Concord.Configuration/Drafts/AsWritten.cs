using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Drafts;

/// <summary>
/// The harm <see cref="Harms.AsWritten"/>: the <see cref="Misreading"/>s of a new text that the published one does not
/// have. So each is confirmed once.
/// </summary>
internal static class AsWritten
{
    /// <summary>For one document. Its writer sees further ones after correcting these.</summary>
    public const int Listed = 5;

    /// <summary>Tells the writer of a draft at once, because somebody else may publish it days later.</summary>
    public static IEnumerable<string> Notes(ConfigState state, ConfigPath path, ConfigDocument document) =>
        New(state, state.With([new(path, document)]), path, isForeign: false).Select(one => Note(path, one));

    public static string Note(ConfigPath path, Misreading one) =>
        $"Publishing needs --confirm {Harms.AsWritten}: {Text(path, one)} {one.Remedy}";

    public static string Text(ConfigPath path, Misreading one) =>
        one.Line > 0 ? $"{path}, line {one.Line}: {one.Problem}" : $"{path}: {one.Problem}";

    /// <summary>All that a published or planned document has.</summary>
    public static IEnumerable<Misreading> In(ConfigState state, ConfigPath path, bool isForeign = false)
    {
        if (path.IsImports || NameList.IsList(path) || state.Head(path) is not { Removed: false } head)
        {
            return [];
        }

        var (document, tree) = (state.Document(head)!, state.Tree(head));
        isForeign |= path.IsSection || state.ForeignNames.Of(path).Any();
        var own = Misreadings.Of(document, tree, isForeign);

        // A flag is a value or a group, and replaces the other form on purpose.
        return isForeign || path.Name == FlagDocuments.Name ? own : own.Concat(Lost(state, path, tree));
    }

    public static IEnumerable<Misreading> New(ConfigState before, ConfigState after, ConfigPath path, bool isForeign)
    {
        var known = new Lazy<HashSet<string>>(() =>
            before.Rights.MayRead(path) ? [.. In(before, path, isForeign).Select(static one => one.Problem)] : []
        );
        return In(after, path, isForeign)
            .Where(one => !known.Value.Contains(one.Problem))
            .DistinctBy(static one => one.Problem)
            .Take(Listed);
    }

    /// <summary>
    /// Spring and .NET keep <c>logging.level.org</c> beside <c>logging.level.org.hibernate</c>. Here one replaces the
    /// other.
    /// </summary>
    private static IEnumerable<Misreading> Lost(ConfigState state, ConfigPath path, ConfigNode tree)
    {
        return from lower in LowerLayers.Of(state, path).Distinct()
            where lower != path && state.Rights.MayRead(lower)
            let head = state.Head(lower)
            where head is { Removed: false }
            let below = state.Tree(head)
            from found in Replaced(KeySpelling.Follow(tree, below), below, null, lower)
            select found;
    }

    /// <summary>Null or an empty value removes a group on purpose, or only keeps a place for one.</summary>
    private static IEnumerable<Misreading> Replaced(ConfigNode upper, ConfigNode lower, string? key, ConfigPath path)
    {
        foreach (var child in upper.Children.Where(static child => !LayerMerge.SaysNothing(child)))
        {
            if (!lower.TryGet(child.Name, out var below))
            {
                continue;
            }

            var place = KeyText.Join(key, child.Name);
            IEnumerable<Misreading> found = (child, below) switch
            {
                ({ Value: null, IsList: false }, { IsList: true }) when !IsListWith(below, child) =>
                [
                    new(
                        $"'{ConfigNames.Shorten(place)}' is a list in {path}, and would become a group.",
                        "Use the indexes of its elements, or the next free one."
                    ),
                ],
                (_, { IsList: true }) => [],
                ({ Value: null, IsList: false }, { Value.Text.Length: > 0, Children.Count: 0 }) => [Lose(place)],
                ({ Value.Text.Length: > 0, Children.Count: 0 }, { Value: null, Children.Count: > 0 }) =>
                [
                    Lose(KeyText.Join(place, FlatSettings.Of(below)[0].Key)),
                ],
                ({ IsList: true, Children.Count: > 0 }, { Children.Count: > 0 })
                    when !LayerMerge.HasAllIndexes(below) =>
                [
                    Lose(KeyText.Join(place, FlatSettings.Of(below)[^1].Key)),
                ],
                ({ IsList: false }, _) => Replaced(child, below, place, path),
                _ => [],
            };
            foreach (var one in found)
            {
                yield return one;
            }
        }

        Misreading Lose(string lost) =>
            new(
                $"'{ConfigNames.Shorten(lost)}' of {path} would be lost: a value, a group and a list do not merge.",
                "To keep it, write it here too."
            );
    }

    /// <summary>True if the group's names are indexes of the list, or continue it without a gap.</summary>
    private static bool IsListWith(ConfigNode list, ConfigNode group)
    {
        var both = new ConfigNode("");
        foreach (var element in list.Children.Concat(group.Children))
        {
            both.Child(element.Name);
        }

        return list.Children.Count == 0 || LayerMerge.HasAllIndexes(both);
    }
}
