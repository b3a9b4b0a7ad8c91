using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>The harm <see cref="Harms.Reread"/>: services get a key differently that nobody has written.</summary>
internal static class Rereading
{
    private const int KeysShown = 5;

    /// <summary>A document from before 0.6 gets the new rules with its next change, for all its keys.</summary>
    public static IEnumerable<Misreading> ByNewRules(ChangeContext context, DocumentChange change)
    {
        if (change is not { Before.HasOldRules: true, After.HasOldRules: false })
        {
            return [];
        }

        // Whoever adds or removes a key has spelt it. A new value alone says nothing about that.
        var written = context
            .Differences.Where(one => one.Path == change.Path && one.Kind != KeyChangeKind.Changed)
            .Select(static one => KeyText.Undotted(one.Key))
            .ToHashSet(KeyText.Identity);
        return ByNewRules(context.Baseline, change.Path, change.Before, key =>
            !KeyText.Upwards(KeyText.Undotted(key)).Any(written.Contains)
        );
    }

    /// <summary>The keys that the first such view would get differently if a text had the new rules.</summary>
    public static IEnumerable<Misreading> ByNewRules(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        Func<string, bool> counts
    )
    {
        DocumentChange change = new(path, 0, document, document with { HasOldRules = false });
        var trial = new ChangeContext(state, new(new("", ""), ChangeKind.Publish, [change]), new("", ""), default);
        var found =
            from view in path.IsImports ? [] : ReachedViews.Of(trial)
            let effect = trial.TryEffectOn(view)
            let keys = (effect?.Changes ?? []).Select(static one => one.Key).Where(counts).ToList()
            where keys.Count > 0
            select new Misreading(
                $"The rules of 0.6 change {Named(keys, effect, trial)}.",
                "See docs/reference/formats.md#documents-from-before-06."
            );
        return found.Take(1);
    }

    /// <summary>
    /// The lowest layer decides how a key is spelt. So a change of that layer, or a new import, can rename the key of a
    /// higher one, and a Python service would not find it any more.
    /// </summary>
    public static IEnumerable<(ConfigPath Path, Misreading Found)> ByLowerLayers(ChangeContext context)
    {
        var (before, after) = (context.Baseline, context.After);
        var differs = new Dictionary<(PublishedHead, PublishedHead), bool>();
        var isReshaped = context.Change.Paths.Any(path =>
            path.IsImports || !KeysOf(before, path).SequenceEqual(KeysOf(after, path))
        );
        var found =
            from view in isReshaped ? ReachedViews.Of(context) : []
            where HasTwoSpellings(after, view) || HasTwoSpellings(before, view)
            let effect = context.TryEffectOn(view)
            let renamed = effect is null ? [] : Renamed(effect, ResolvedView.Of(before, view)).ToList()
            where renamed.Count > 0
            let keys = Named(renamed.ConvertAll(static one => one.Old), effect, context)
            select (
                renamed[0].Path,
                new Misreading(
                    $"A change of a lower layer renames {keys}.",
                    "Spell the key in the same way in all layers."
                )
            );
        return found.Take(1);

        // A cheap sign. Thousands of importers share most pairs of layers.
        bool HasTwoSpellings(ConfigState state, ViewKey view)
        {
            var heads = ViewLayers.Of(state, view).Layers.Select(static layer => layer.Head).ToList();
            return heads.Index().Any(lower => heads.Skip(lower.Index + 1).Any(upper => Differ(lower.Item, upper)));

            bool Differ(PublishedHead lower, PublishedHead upper)
            {
                if (!differs.TryGetValue((lower, upper), out var result))
                {
                    var tree = state.Tree(upper);
                    result = differs[(lower, upper)] = KeySpelling.Follow(tree, state.Tree(lower)) != tree;
                }

                return result;
            }
        }

        IEnumerable<(ConfigPath Path, string Old)> Renamed(ViewEffect effect, ResolvedView view)
        {
            var spellings = view.Settings.ToLookup(static one => KeyText.Undotted(one.Key), KeyText.Identity);
            return from now in effect.Changes
                where now.Kind != KeyChangeKind.Removed
                let old = spellings[KeyText.Undotted(now.Key)].Select(static one => one.Key).ToList()
                where old.Count > 0 && !old.Contains(now.Key)
                where OwnSpelling(before, now) == OwnSpelling(after, now)
                select (now.Path, old[0]);
        }
    }

    private static IEnumerable<string> KeysOf(ConfigState state, ConfigPath path) =>
        state.Head(path) is { Removed: false } head
            ? FlatSettings.Of(state.Tree(head)).Select(static one => one.Key)
            : [];

    private static string? OwnSpelling(ConfigState state, KeyDifference one) =>
        state.Head(one.Path) is { Removed: false } head ? KeySpelling.Find(state.Tree(head), one.Key) : null;

    private static string Named(List<string> keys, ViewEffect effect, ChangeContext context) =>
        effect.IsVisibleTo(context.Visibility)
            ? string.Join(", ", keys.Take(KeysShown).Select(static key => $"'{ConfigNames.Shorten(key)}'"))
                + (keys.Count > KeysShown ? $" and {keys.Count - KeysShown} more" : "")
                + $" for {ReachedViews.NameOf(effect.Key)}"
            : "a key that you may not read";
}
