using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Finds where a document without a base may be an old copy. A value that its key has never had is the writer's own
/// change. A missing or an earlier value may only mean that the writer does not know of a release. So may any change of
/// a list or a text, which is edited as a whole.
/// </summary>
internal static class UndoneReleases
{
    /// <summary>Each version has to be parsed. The oldest compared one stands for the earlier ones.</summary>
    private const int CharactersCompared = 1_000_000;

    private const int VersionsMin = 10;
    private const int VersionsMax = 200;

    /// <summary>The keys and lists that the document takes back from others, each with their release.</summary>
    /// <param name="drafted">Keys whose published values the draft has replaced already.</param>
    public static List<(KeyCollision Collision, long Release)> Find(
        ConfigState state,
        PublishedHead head,
        ConfigDocument document,
        IEnumerable<string> drafted,
        string author
    )
    {
        var (path, present) = (head.Path, state.Document(head));
        var count = Math.Clamp(CharactersCompared / (1 + present?.Content.Length ?? 1), VersionsMin, VersionsMax);
        var releases = state
            .Newest(ConfigKeys.ContentsUpTo(path, head.Release), count)
            .TakeWhile(static item => !ReleaseContent.IsPruned(item.ValueSpan))
            .Select(ConfigKeys.NumberOf)
            .Where(release => release == head.Release || HasReachedEverybody(state, release))
            .ToList();
        var others = releases.Where(release => IsByOthers(state, path, release, author)).ToHashSet();
        if (others.Count == 0)
        {
            return [];
        }

        var isYaml = !path.IsImports && head.Format == ConfigFormat.Yaml && document.Format == ConfigFormat.Yaml;
        var (published, written) = (Settings(present), Settings(document));
        var open = DocumentMerge.Changes(published, written).Select(DocumentMerge.UnitOf).ToHashSet(KeyText.Identity);
        open.ExceptWith(drafted);
        var kept = written.Keys.Select(DocumentMerge.UnitOf).ToHashSet(KeyText.Identity);
        var lastChanges = new Dictionary<string, long>(KeyText.Identity);
        var undone = new SortedSet<string>(KeyText.ByteOrder);
        var after = published;
        for (var at = 0; at < releases.Count && open.Count > 0; at++)
        {
            var before = Settings(at + 1 < releases.Count ? state.Document(path, releases[at + 1]) : null);
            var lists = before.Keys.Where(IsInList).Select(DocumentMerge.UnitOf).ToHashSet(KeyText.Identity);
            foreach (var key in DocumentMerge.Changes(before, after))
            {
                var unit = DocumentMerge.UnitOf(key);
                if (!open.Contains(unit))
                {
                    continue;
                }

                lastChanges.TryAdd(unit, releases[at]);
                if (!others.Contains(lastChanges[unit]))
                {
                    open.Remove(unit);
                }
                else if (
                    !kept.Contains(unit)
                    || lists.Contains(unit)
                    || (
                        before.TryGetValue(key, out var earlier)
                        && (document.Format == ConfigFormat.Text || IsSame(earlier, written.GetValueOrDefault(key)))
                    )
                )
                {
                    open.Remove(unit);
                    undone.Add(unit);
                }
            }

            after = before;
        }

        return DocumentMerge
            .Collisions(undone, written, published, written)
            .ConvertAll(one => (one, lastChanges[one.Key]));

        Dictionary<string, Written> Settings(ConfigDocument? one)
        {
            state.Checkpoint();
            var settings = KeyHistory.Settings(path, one);
            return isYaml ? ComparedSettings.MarkInherited(settings, one) : settings;
        }
    }

    /// <summary>A change belongs to the people who drafted it. Other people may have published it.</summary>
    public static bool IsByOthers(ConfigState state, ConfigPath path, long release, string author) =>
        state.Release(release)?.Record is { } record
        && People
            .Others(
                state.Rights,
                record.Items.FirstOrDefault(item => item.Path == path.Text)?.DraftedBy ?? [record.Author],
                author
            )
            .Count > 0;

    /// <summary>A rollout that others have passed reaches everybody with a later release of its own.</summary>
    private static bool HasReachedEverybody(ConfigState state, long release) =>
        state.Rollout(release) is not ({ IsActive: true } or { State: RolloutState.Aborted } or { CompletedBy: > 0 });

    private static bool IsInList(string key) => DocumentMerge.UnitOf(key).Length < key.Length;

    /// <summary>An old copy may have been converted to a format with other types.</summary>
    private static bool IsSame(Written one, Written other) => one with { Type = other.Type } == other;
}
