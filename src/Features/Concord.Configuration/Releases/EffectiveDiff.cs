using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>What a change means for the instances of one view.</summary>
/// <param name="Changes">
/// In byte order of the keys. The path is the layer of the new value, or of the removed one.
/// </param>
public sealed record ViewEffect(ViewKey Key, ViewLayers Before, ViewLayers After, IReadOnlyList<KeyDifference> Changes)
{
    /// <summary>Null if instances get the same values from both effects, whatever layers they come from.</summary>
    public string? FirstKeyUnlike(ViewEffect other)
    {
        var unlike = Changes.Select(Values).ToHashSet();
        unlike.SymmetricExceptWith(other.Changes.Select(Values));
        return unlike.Select(static one => one.Key).Min(KeyText.ByteOrder);
    }

    public bool IsVisibleTo(PublisherVisibility visibility) =>
        visibility.Rights.MayReadSome(Key.Application, Key.Environment)
        && Before.Access.IsGrantedTo(visibility.Rights)
        && visibility.MaySeeAll(Key, After);

    private static (string Key, string?, string?, ScalarKind?, ScalarKind?) Values(KeyDifference one) =>
        (one.Key, one.Old, one.New, one.OldType, one.NewType);
}

/// <summary>
/// The one comparison of what services receive: layers merged, references filled in, with types. It is pure and ignores
/// the actor's rights. Secrets appear as their masks.
/// </summary>
public static class EffectiveDiff
{
    extension(KeyDifference change)
    {
        public bool IsSecret => SecretMask.IsIn(change.Old) || SecretMask.IsIn(change.New);

        public bool IsFlag => change.Path.Name == FlagDocuments.Name;
    }

    /// <summary>True if some view of an environment differs between two states.</summary>
    public static bool Differs(Scope scope, ConfigState before, ConfigState after) =>
        ReachedViews
            .In(scope, before, after)
            .Any(key => Of(ResolvedView.Of(before, key), ResolvedView.Of(after, key)).Changes.Count > 0);

    public static ViewEffect Of(ForeignView document, ConfigState before, ConfigState after) =>
        Of(document.Resolve(before), document.Resolve(after));

    public static ViewEffect Of(ResolvedView before, ResolvedView after)
    {
        var changes = Compare(before, after).OrderBy(static one => one.Key, KeyText.ByteOrder).ToList();
        return new(after.Key, before.Layers, after.Layers, ListDiff.Annotate(changes, Values(before), Values(after)));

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
            // Python and Node get the spelling of a key, so that is a change too.
            if (!existed || old.Key != now.Key || old.Value != now.Value || before.TypeOf(old) != after.TypeOf(now))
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
