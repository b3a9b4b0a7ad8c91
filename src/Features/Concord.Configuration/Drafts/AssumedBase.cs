using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Guesses which release a document was made from, if its writer does not name the release. Without this guess,
/// somebody who edits an older copy of a file would undo what others have published since, and nobody would notice.
/// </summary>
public static class AssumedBase
{
    /// <summary>How many releases are looked at before the newest one, or before the best match so far.</summary>
    private const int ReleasesBeyond = 10;

    /// <summary>Each release has to be parsed, so the search ends here.</summary>
    private const int ReleasesMax = 50;

    /// <summary>
    /// The search also ends when the changed keys take so much memory, because each release may have keys of its own.
    /// It is enough for some 80,000 usual ones.
    /// </summary>
    private const int ChangesBytesMax = 16 << 20;

    /// <summary>The memory of a changed key in addition to its text.</summary>
    private const int KeyBytes = 80;

    /// <summary>The release whose text is most similar to the document.</summary>
    /// <param name="Differences">In how many keys the document differs. 0: somebody puts an old version back.</param>
    /// <param name="Since">The keys that have changed since that release.</param>
    public sealed record Copied(long Release, ConfigDocument Document, int Differences, IReadOnlyList<string> Since);

    /// <param name="Base">Null if the document does not look like a copy of an older release.</param>
    /// <param name="Undone">
    /// Keys to which the document gives an older value, each with the release in which others last changed it.
    /// </param>
    public sealed record Found(Copied? Base, IReadOnlyDictionary<string, long> Undone);

    /// <summary>Null if there is nothing to compare.</summary>
    public static Found? Of(ConfigState state, PublishedHead head, ConfigDocument yours, string author)
    {
        try
        {
            return Find(state, head, yours, author);
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read. There is nothing to compare.
            return null;
        }
    }

    private static Found Find(ConfigState state, PublishedHead head, ConfigDocument yours, string author)
    {
        var releases = state
            .Newest(ConfigKeys.ContentsUpTo(head.Path, head.Release), ReleasesMax + 1)
            .Select(ConfigKeys.NumberOf)
            .ToList();
        var isYaml = !head.Path.IsImports && head.Format == ConfigFormat.Yaml && yours.Format == ConfigFormat.Yaml;
        var now = Settings(head.Path, state.Document(head), isYaml);
        var your = Settings(head.Path, yours, isYaml);
        var differing = DocumentMerge.Changes(now, your);
        var unpublished = differing
            .Where(your.ContainsKey)
            .ExceptBy(now.Keys.Select(key => Unplaced(key, now)), key => Unplaced(key, your))
            .ToDictionary(key => Unplaced(key, your));
        var lastChanges = new Dictionary<string, (long Release, bool IsOfOthers)>(KeyText.Identity);
        var undone = new Dictionary<string, long>(KeyText.Identity);
        var byOthers = false;
        var changesBytes = 0L;
        Copied? best = null;
        for (int i = 1, last = ReleasesBeyond; i < releases.Count && i <= last && changesBytes <= ChangesBytesMax; i++)
        {
            var isOfOthers =
                People.Others(state.Rights, WritersOf(state, head.Path, releases[i - 1]), author).Count > 0;
            byOthers |= isOfOthers;
            var document = state.Document(head.Path, releases[i]);
            if (Readable(head.Path, document, isYaml) is not { } old)
            {
                break;
            }

            var since = DocumentMerge.Changes(old, now);
            foreach (var key in since)
            {
                if (lastChanges.TryAdd(key, (releases[i - 1], isOfOthers)))
                {
                    changesBytes += KeyBytes + (sizeof(char) * key.Length);
                }
            }

            if (document is null)
            {
                continue;
            }

            foreach (var key in differing.Where(key => your.GetValueOrDefault(key) == old.GetValueOrDefault(key)))
            {
                if (lastChanges[key] is (var release, true))
                {
                    undone[key] = release;
                }
            }

            // An element that others have removed from a list can come back at another place.
            foreach (var key in since)
            {
                if (
                    lastChanges[key] is (var release, true)
                    && unpublished.TryGetValue(Unplaced(key, old), out var back)
                )
                {
                    undone[back] = release;
                }
            }

            // A copy of release 1 lacks release 3 as a copy of release 2 does, so the first match is not enough. The
            // writer's own releases do not count here, because a file may take back an own change.
            var differences = DocumentMerge.Changes(old, your).Count;
            if (
                (best is null ? byOthers : isOfOthers && differences < best.Differences)
                && HasNoneOf(since, old, now, your)
                && IsLike(old, your)
            )
            {
                best = new(releases[i], document, differences, since);
                last = i + ReleasesBeyond;
            }
        }

        return new(best, undone);
    }

    /// <summary>A setting without the numbers of the list elements that it is in.</summary>
    private static (string Key, Written Value) Unplaced(string key, Dictionary<string, Written> settings)
    {
        var parts = key.Split(KeyText.Separator)
            .Select(static (part, at) => at > 0 && part.All(char.IsAsciiDigit) ? "" : part);
        return (string.Join(KeyText.Separator, parts).ToUpperInvariant(), settings.GetValueOrDefault(key));
    }

    private static Dictionary<string, Written> Settings(ConfigPath path, ConfigDocument? document, bool isYaml)
    {
        var settings = KeyDiff.Settings(path, document);
        return isYaml ? ComparedSettings.MarkInherited(settings, document) : settings;
    }

    /// <summary>Null if another version of the server stored a text that this one cannot read.</summary>
    private static Dictionary<string, Written>? Readable(ConfigPath path, ConfigDocument? document, bool isYaml)
    {
        try
        {
            return Settings(path, document, isYaml);
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    /// <summary>The people who drafted what a release published. Other people may have published it.</summary>
    private static IReadOnlyList<string> WritersOf(ConfigState state, ConfigPath path, long release)
    {
        var record = state.Release(release)?.Record;
        return record?.Items.FirstOrDefault(item => item.Path == path.Text)?.DraftedBy ?? [record?.Author ?? ""];
    }

    /// <summary>
    /// True if the document has none of the newly published values, and at least one of the old ones. A key that the
    /// writer has changed as well does not tell which release was read. The lack of a new override does.
    /// </summary>
    private static bool HasNoneOf(
        List<string> since,
        Dictionary<string, Written> old,
        Dictionary<string, Written> now,
        Dictionary<string, Written> your
    ) =>
        since.TrueForAll(key => your.GetValueOrDefault(key) != now.GetValueOrDefault(key))
        && since.Exists(key =>
            your.GetValueOrDefault(key) == old.GetValueOrDefault(key)
            || (
                your.GetValueOrDefault(key).IsInherited
                && old.GetValueOrDefault(key).IsInherited
                && now.GetValueOrDefault(key) is { Text: not null, IsInherited: false }
            )
        );

    /// <summary>
    /// True if at least half of the keys are unchanged. Otherwise it is a new document, not an edited one.
    /// </summary>
    private static bool IsLike(Dictionary<string, Written> old, Dictionary<string, Written> your) =>
        old.Count(pair => your.GetValueOrDefault(pair.Key) == pair.Value) * 2 >= old.Count;
}
