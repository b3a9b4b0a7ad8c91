using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Google.Protobuf;

namespace Concord.Configuration.Releases;

/// <summary>The instances that are connected to the cluster.</summary>
/// <param name="Of">The instances of an application.</param>
/// <param name="Silent">Members whose instances are missing.</param>
public sealed record InstanceCensus(Func<string, IEnumerable<CountedInstance>> Of, IReadOnlyList<string> Silent);

/// <param name="Usage">For <see cref="ReadKeys"/>.</param>
public readonly record struct CountedInstance(ViewKey View, ByteString? Usage = null);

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

    public static ReleasePreview Of(ChangeContext context, InstanceCensus? census = null)
    {
        var groups = new List<(List<PreviewedView> Views, List<KeyDifference> Changes)>();
        var (views, characters, isTruncated, isRestricted) = (0, 0L, false, false);
        foreach (var (key, instances) in Reached(context, census))
        {
            if (context.TryEffectOn(key) is not { } change)
            {
                isTruncated = true;
            }
            else if (!change.IsVisibleTo(context.Visibility))
            {
                isRestricted = true;
            }
            else if (
                change.Changes.Count > 0
                && !TryAdd(new(ReachedViews.NameOf(key), instances), [.. change.Changes.Select(SecretDiffs.Masked)])
            )
            {
                isTruncated = true;
                break;
            }
        }

        return new(
            [.. groups.Select(static one => new PreviewGroup(one.Views, one.Changes))],
            isTruncated,
            isRestricted,
            census?.Silent ?? []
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

    /// <summary>Connected instances add their own views, such as those with the labels of several overlays.</summary>
    private static IEnumerable<(ViewKey Key, int? Instances)> Reached(ChangeContext context, InstanceCensus? census)
    {
        foreach (var scopes in ReachedViews.ScopesOf(context).GroupBy(static scope => scope.Application))
        {
            var counts = Following(context, census?.Of(scopes.Key) ?? [])
                .CountBy(static one => one.View)
                .ToDictionary();
            var followed = counts
                .Keys.Where(key => ReachedViews.IsReached(context, key))
                .OrderBy(static key => key.Text, StringComparer.Ordinal);
            foreach (var key in scopes.SelectMany(scope => ReachedViews.Of(context, scope)).Union(followed))
            {
                yield return (key, census is null ? null : counts.GetValueOrDefault(key));
            }
        }
    }

    /// <summary>The instances that follow releases. Those that get the same changes have equal views.</summary>
    internal static IEnumerable<CountedInstance> Following(
        ChangeContext context,
        IEnumerable<CountedInstance> instances
    ) =>
        instances
            .Where(static one => one.View.Release == 0)
            .GroupBy(static one => one.View.With(Labels.Empty))
            .SelectMany(family => Canonical(context, family));

    /// <summary>Keeps the labels of each instance that select an overlay, before the release or after it.</summary>
    private static IEnumerable<CountedInstance> Canonical(
        ChangeContext context,
        IGrouping<ViewKey, CountedInstance> family
    )
    {
        var asked = family.Key;
        var plain = new ViewKey(
            asked.Application,
            context.After.Spelled(asked.Application, asked.Environment),
            asked.Names,
            Labels.Empty
        );
        var selectors = ((ConfigState[])[context.Baseline, context.After])
            .SelectMany(state => ViewLayers.Of(state, plain).Selectors)
            .Distinct()
            .ToList();
        return family.Select(one => one with { View = ViewFor(one.View.Labels) });

        ViewKey ViewFor(Labels labels) =>
            plain.With(
                labels.Only(
                    selectors
                        .Where(labels.Match)
                        .SelectMany(static one => one.Items)
                        .Select(static one => (one.Key, one.Value))
                        .ToHashSet()
                )
            );
    }
}
