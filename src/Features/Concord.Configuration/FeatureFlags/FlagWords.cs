using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.FeatureFlags;

/// <summary>
/// What a change does to the flags of one view, in words. A document may have only a part of a flag, so the words come
/// from the merged layers, and need the rights on all of them.
/// </summary>
internal sealed record FlagWords(IReadOnlyList<ViewAccess> Access, IReadOnlyList<FlagDifference> Flags)
{
    /// <summary>Each changed key repeats the words. A flag with longer ones is shown by its keys.</summary>
    private const int CharactersMax = 1_000;

    /// <param name="sides">The states before and after the change.</param>
    public static FlagWords Of(Func<(ConfigState, ConfigState)> sides, ViewKey view, IEnumerable<string> keys)
    {
        try
        {
            var (earlier, later) = sides();
            ResolvedView?[] views = [ViewIn(earlier), ViewIn(later)];
            var sets = Array.ConvertAll(views, static one => one is null ? FlagSet.Empty : FlagSet.Of(one));
            var flags =
                from name in keys.Select(static key => FlagDocuments.EntryOf(key)).Distinct(KeyText.Identity)
                let words = FlagSummary.Difference(sets[0].Find(name), sets[1].Find(name))
                where words.Before != words.After
                select new FlagDifference(name, words.Before, words.After);
            return new([.. views.OfType<ResolvedView>().Select(static one => one.Access)], [.. flags]);
        }
        catch (ConfigException)
        {
            // Another layer of that time is pruned or cannot be merged. The changed keys are still shown.
            return new([], []);
        }

        ResolvedView? ViewIn(ConfigState side) =>
            ViewLayers.Find(side, view) is { } layers ? ResolvedView.Of(side, view, layers) : null;
    }

    /// <summary>The same changes, with words on those of flags.</summary>
    /// <param name="view">For effective changes. Otherwise each document has its own.</param>
    public static List<KeyDifference> AddTo(
        IReadOnlyList<KeyDifference> changes,
        ConfigRights rights,
        Func<(ConfigState, ConfigState)> sides,
        ViewKey? view = null
    )
    {
        var described = new Dictionary<KeyDifference, FlagDifference>(ReferenceEqualityComparer.Instance);
        var ofFlags = changes.Where(static one => one.Path.Name == FlagDocuments.Name);
        foreach (var group in ofFlags.GroupBy(one => view ?? FlagSet.KeyOf(one.Path)))
        {
            var words = Of(sides, group.Key, group.Select(static one => one.Key));
            var byFlag = group.ToLookup(static one => FlagDocuments.EntryOf(one.Key), KeyText.Identity);
            foreach (var flag in words.Access.All(one => one.IsGrantedTo(rights)) ? words.Flags : [])
            {
                // Keys that different people have drafted are chosen one by one, so no sentence stands for them all.
                if (
                    byFlag[flag.Name].DistinctBy(DraftOf).Count() == 1
                    && flag.Before.Length + flag.After.Length <= CharactersMax
                )
                {
                    byFlag[flag.Name].ToList().ForEach(one => described[one] = flag);
                }
            }
        }

        return [.. changes.Select(one => described.TryGetValue(one, out var flag) ? one with { Flag = flag } : one)];

        static (string, long?) DraftOf(KeyDifference one) =>
            (string.Join('\n', one.Drafted?.Authors ?? []), one.Drafted?.Review);
    }
}
