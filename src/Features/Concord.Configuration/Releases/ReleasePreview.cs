using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Documents.Merging;

namespace Concord.Configuration.Releases;

/// <param name="Instances">Null if they were not counted.</param>
public sealed record PreviewedView(string Name, int? Instances);

/// <summary>Views that get the same changes.</summary>
public sealed record PreviewGroup(IReadOnlyList<PreviewedView> Views, IReadOnlyList<KeyDifference> Changes);

/// <summary>The <see cref="EffectiveDiff"/> of a release, as far as its publisher may see it.</summary>
/// <param name="Truncated">The release changes more than is listed.</param>
/// <param name="Restricted">It also reaches views that the publisher may not read.</param>
public sealed record ReleasePreview(
    IReadOnlyList<PreviewGroup> Groups,
    bool Truncated,
    bool Restricted,
    IReadOnlyList<string> Silent
)
{
    /// <summary>With these limits, a preview fits into a message beside the release's own changes.</summary>
    private const int ViewsMax = 1_000;
    private const int CharactersMax = 500_000;

    public static ReleasePreview Of(ChangeContext context)
    {
        var groups = new List<(List<PreviewedView> Views, List<KeyDifference> Changes)>();
        var (views, characters, isTruncated, isRestricted) = (0, 0L, false, false);
        foreach (var (view, effect) in Reached(context))
        {
            if (effect is not { } change)
            {
                isTruncated = true;
            }
            else if (!change.IsVisibleTo(context.Visibility))
            {
                isRestricted = true;
            }
            else if (change.Changes.Count > 0 && !TryAdd(view, Shown(change)))
            {
                isTruncated = true;
                break;
            }
        }

        return new(
            [.. groups.Select(static one => new PreviewGroup(one.Views, one.Changes))],
            isTruncated,
            isRestricted,
            context.Census?.Silent ?? []
        );

        List<KeyDifference> Shown(ViewEffect effect) =>
            FlagWords.AddTo(
                [.. effect.Changes.Select(SecretDiffs.Masked)],
                context.Before.Rights,
                () => (context.Baseline, context.After),
                effect.Key
            );

        bool TryAdd(PreviewedView view, List<KeyDifference> changes)
        {
            if (++views > ViewsMax)
            {
                return false;
            }

            if (groups.Find(group => group.Changes.SequenceEqual(changes)).Views is { } same)
            {
                same.Add(view);
                return true;
            }

            groups.Add(([view], [.. changes.TakeWhile(one => (characters += one.Characters) <= CharactersMax)]));
            return characters <= CharactersMax;
        }
    }

    /// <summary>The views, and then the foreign documents that get something else. Their readers count there.</summary>
    private static IEnumerable<(PreviewedView View, ViewEffect? Effect)> Reached(ChangeContext context)
    {
        var readers = context.Followed.Documents;
        var documents = context.Foreign.All.Union(readers.Keys).Where(context.Foreign.NeedsOwnPreview).ToList();
        var counted = documents.SelectMany(one => readers.GetValueOrDefault(one) ?? []).ToHashSet();
        foreach (var key in Views(context))
        {
            var instances = context.Followed.Reached.GetValueOrDefault(key)?.Where(one => !counted.Contains(one));
            yield return (new(ReachedViews.NameOf(key), Count(instances)), context.TryEffectOn(key));
        }

        foreach (var one in documents)
        {
            // Spring's clients are listed with the files that they read, and not with the whole answer.
            var instances = one.Part is null ? null : Count(readers.GetValueOrDefault(one));
            yield return (new(context.Foreign.NameOf(one), instances), context.TryEffectOn(one));
        }

        int? Count(IEnumerable<CountedInstance>? instances) =>
            context.Census is null ? null : instances?.Count(static one => !one.IsRefused) ?? 0;
    }

    /// <summary>Connected instances add their own views, such as those with the labels of several overlays.</summary>
    private static IEnumerable<ViewKey> Views(ChangeContext context)
    {
        var instances = context.Followed.Reached;
        var followed = instances
            .Keys.OrderBy(static key => key.Text, StringComparer.Ordinal)
            .ToLookup(static key => key.Application);
        return from scopes in ReachedViews.ScopesOf(context).GroupBy(static scope => scope.Application)
            from key in scopes.SelectMany(scope => ReachedViews.Of(context, scope)).Union(followed[scopes.Key])
            select key;
    }
}
