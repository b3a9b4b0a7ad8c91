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
    /// <summary>A document from before 0.6 gets the new rules with its next change, for all its keys.</summary>
    public static IEnumerable<Misreading> ByNewRules(ChangeContext context, DocumentChange change)
    {
        if (change is not { Before.HasOldRules: true, After.HasOldRules: false })
        {
            return [];
        }

        var written = context
            .Differences.Where(one => one.Path == change.Path)
            .Select(static one => KeyText.Undotted(one.Key))
            .ToHashSet(KeyText.Identity);
        return ByNewRules(context.Baseline, change.Path, change.Before, key =>
            !KeyText.Upwards(KeyText.Undotted(key)).Any(written.Contains)
        );
    }

    /// <summary>The first key that services would get in another way if a published text had the new rules.</summary>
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
            from one in effect?.Changes ?? []
            where counts(one.Key)
            select new Misreading(
                $"The rules of 0.6 change {Named(one.Key, effect, trial)}.",
                "See docs/reference/formats.md#documents-from-before-06."
            );
        return found.Take(1);
    }

    /// <summary>
    /// The lowest layer decides how a key is spelt. So a key that it gains or loses can rename that of a higher layer,
    /// and a Python service would not find it any more.
    /// </summary>
    public static IEnumerable<(ConfigPath Path, Misreading Found)> ByLowerLayers(ChangeContext context)
    {
        var reshaped = context
            .Differences.Where(static one => one.Kind != KeyChangeKind.Changed && !one.Path.IsImports)
            .Select(static one => one.Path)
            .ToHashSet();
        var found =
            from view in reshaped.Count == 0 ? [] : ReachedViews.Of(context)
            let lower = Decisive(context.After, view) ?? Decisive(context.Baseline, view)
            where lower is not null
            let effect = context.TryEffectOn(view)
            from one in effect is null ? [] : Renamed(effect, ResolvedView.Of(context.Baseline, view))
            select (
                lower,
                new Misreading(
                    $"It changes the spelling of {Named(one, effect, context)}, which a higher layer sets.",
                    "Spell the key in the same way in both layers."
                )
            );
        return found.Take(1);

        // A cheap sign: a changed layer spells a key in another way than a higher one.
        ConfigPath? Decisive(ConfigState state, ViewKey view)
        {
            var heads = ViewLayers.Of(state, view).Layers.Select(static layer => layer.Head).ToList();
            return heads
                .Where(
                    (head, at) =>
                        reshaped.Contains(head.Path)
                        && heads
                            .Skip(at + 1)
                            .Select(state.Tree)
                            .Any(upper => KeySpelling.Follow(upper, state.Tree(head)) != upper)
                )
                .FirstOrDefault()
                ?.Path;
        }

        IEnumerable<string> Renamed(ViewEffect effect, ResolvedView before)
        {
            var spellings = before.Settings.ToLookup(static one => KeyText.Undotted(one.Key), KeyText.Identity);
            return from now in effect.Changes
                where now.Kind != KeyChangeKind.Removed
                let old = spellings[KeyText.Undotted(now.Key)].Select(static one => one.Key).ToList()
                where old.Count > 0 && !old.Contains(now.Key)
                where OwnSpelling(context.Baseline, now) == OwnSpelling(context.After, now)
                select old[0];
        }

        static string? OwnSpelling(ConfigState state, KeyDifference one) =>
            state.Head(one.Path) is { Removed: false } head ? KeySpelling.Find(state.Tree(head), one.Key) : null;
    }

    private static string Named(string key, ViewEffect effect, ChangeContext context) =>
        effect.IsVisibleTo(context.Visibility)
            ? $"'{ConfigNames.Shorten(key)}' for {ReachedViews.NameOf(effect.Key)}"
            : "a key that you may not read";
}
