using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Merging;

namespace Concord.Configuration.Releases;

/// <summary>What a release changes for the instances of one view.</summary>
/// <param name="Changes">
/// In byte order of the keys. The path is the layer of the new value, or of the removed one.
/// </param>
public sealed record ViewChange(ResolvedView Before, ResolvedView After, IReadOnlyList<KeyDifference> Changes)
{
    public ViewKey Key => After.Key;
}

/// <summary>
/// Compares effective settings before and after a release: layers merged and references filled in. It ignores the
/// actor's rights, and its values are the stored ones.
/// </summary>
public static class EffectiveDiff
{
    /// <summary>The views that change, in a stable order. Each is resolved when it is needed.</summary>
    public static IEnumerable<ViewChange> Of(ChangeContext context) =>
        ReachedViews.Of(context).Select(key => Of(context, key)).Where(static view => view.Changes.Count > 0);

    public static ViewChange Of(ChangeContext context, ViewKey key)
    {
        var (before, after) = (ResolvedView.Of(context.Baseline, key), context.ViewAfter(key));
        var changes = Compare(before, after).OrderBy(static one => one.Key, KeyText.ByteOrder).ToList();
        return new(before, after, ListDiff.Annotate(changes, Values(before), Values(after)));

        static IEnumerable<KeyValuePair<string, Written>> Values(ResolvedView view) =>
            view.Settings.Select(one =>
                KeyValuePair.Create(one.Key, new Written(one.Value, one.IsNull, false) { Type = view.TypeOf(one) })
            );
    }

    private static IEnumerable<KeyDifference> Compare(ResolvedView before, ResolvedView after)
    {
        var remaining = Changed(before, after).ToDictionary(static setting => setting.Key, KeyText.Identity);
        foreach (var now in Changed(after, before))
        {
            var existed = remaining.Remove(now.Key, out var old);
            if (!existed || old.Value != now.Value || before.TypeOf(old) != after.TypeOf(now))
            {
                var kind = existed ? KeyChangeKind.Changed : KeyChangeKind.Added;
                yield return new(after.Layers.Layers[now.Raw.Layer].Head.Path, now.Key, kind, old.Value, now.Value)
                {
                    OldIsNull = old.IsNull,
                    NewIsNull = now.IsNull,
                    OldType = existed ? before.TypeOf(old) : null,
                    NewType = after.TypeOf(now),
                };
            }
        }

        foreach (var old in remaining.Values)
        {
            var layer = before.Layers.Layers[old.Raw.Layer].Head.Path;
            yield return new(layer, old.Key, KeyChangeKind.Removed, old.Value, null)
            {
                OldIsNull = old.IsNull,
                OldType = before.TypeOf(old),
            };
        }
    }

    /// <summary>The settings of a view that the other one lacks, or has with another text or type.</summary>
    private static List<ResolvedSetting> Changed(ResolvedView view, ResolvedView other) =>
        view.Settings.ChangesFrom(other.Settings, (own, theirs) => view.TypeOf(own) == other.TypeOf(theirs)).Set;
}
