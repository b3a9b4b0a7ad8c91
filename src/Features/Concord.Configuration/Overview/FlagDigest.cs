using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Overview;

/// <summary>
/// What a release did to the flags of one document, in words. A document may have only a part of a flag, so the words
/// come from the merged layers, and need the rights on all of them.
/// </summary>
internal sealed record FlagDigest(IReadOnlyList<ViewAccess> Access, IReadOnlyList<FlagChangeText> Texts)
{
    public static FlagDigest Of(ConfigState state, long release, ConfigPath path, IEnumerable<KeyChange> changes)
    {
        try
        {
            var (earlier, later) = state.Around(release);
            ResolvedView?[] views = [ViewIn(earlier), ViewIn(later)];
            var sides = Array.ConvertAll(views, static view => view is null ? FlagSet.Empty : FlagSet.Of(view));
            var texts =
                from name in changes.Select(static one => FlagDocuments.EntryOf(one.Key)).Distinct(KeyText.Identity)
                let words = FlagSummary.Difference(sides[0].Find(name), sides[1].Find(name))
                where words.Before != words.After
                select new FlagChangeText
                {
                    Id = Messages.Id(path),
                    Name = name,
                    Before = OverviewFields.Cut(words.Before),
                    After = OverviewFields.Cut(words.After),
                };
            return new([.. views.OfType<ResolvedView>().Select(static view => view.Access)], [.. texts]);
        }
        catch (ConfigException)
        {
            // Another layer of that time is pruned or cannot be merged. The feed still shows the changed keys.
            return new([], []);
        }

        ResolvedView? ViewIn(ConfigState side) =>
            FlagSet.KeyOf(path) is var key && ViewLayers.Find(side, key) is { } layers
                ? ResolvedView.Of(side, key, layers)
                : null;
    }
}
