using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Model;
using Concord.Server.Configs.Releases;
using Concord.Server.Configs.Views;

namespace Concord.Server.Configs.Edits;

/// <summary>
/// Guesses which release a document was made from, if its writer does not name the release. Without this guess,
/// somebody who edits an older copy of a file would undo what others have published since, and nobody would notice.
/// </summary>
internal static class AssumedBase
{
    /// <summary>How many releases are looked at. A copy of an older one is treated as a new document.</summary>
    private const int ReleasesMax = 10;

    /// <param name="Release">The release whose text is most similar to the document.</param>
    /// <param name="Document">
    /// The text of that release. Null if the document has parts of later releases, so that its base is not clear. Then
    /// <paramref name="Release"/> is the release by other people that the document undoes.
    /// </param>
    /// <param name="IsSame">The document equals that release in every key: somebody puts an old version back.</param>
    /// <param name="Undone">Keys that others have changed since. The document has them as they were before.</param>
    public sealed record Found(long Release, ConfigDocument? Document, bool IsSame, IReadOnlyList<string> Undone);

    /// <summary>Null if others have published nothing since, or if the document has what they published.</summary>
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

    private static Found? Find(ConfigState state, PublishedHead head, ConfigDocument yours, string author)
    {
        var releases = state
            .Newest(ConfigKeys.ContentsUpTo(head.Path, head.Release), ReleasesMax + 1)
            .Select(ConfigKeys.NumberOf)
            .ToList();
        var now = KeyDiff.Settings(head.Path, state.Document(head));
        var your = KeyDiff.Settings(head.Path, yours);
        var byOthers = false;
        var newer = now;
        Found? unclear = null;
        for (var i = 1; i < releases.Count; i++)
        {
            var isOfOthers =
                People.Others(state.Rights, WritersOf(state, head.Path, releases[i - 1]), author).Count > 0;
            byOthers |= isOfOthers;
            var document = state.Document(head.Path, releases[i]);
            var old = KeyDiff.Settings(head.Path, document);
            var since = DocumentMerge.Changes(old, now);
            if (
                byOthers
                && document is not null
                && since.Count > 0
                && HasNoneOf(since, old, now, your)
                && IsLike(old, your)
            )
            {
                return new(releases[i], document, DocumentMerge.Changes(old, your).Count == 0, since);
            }

            if (
                unclear is null
                && isOfOthers
                && document is not null
                && Undone(old, newer, now, your) is [_, ..] undone
            )
            {
                unclear = new(releases[i - 1], null, false, undone);
            }

            newer = old;
        }

        return unclear;
    }

    /// <summary>The changes of one release that are still published, and that the document undoes.</summary>
    private static List<string> Undone(
        Dictionary<string, Written> before,
        Dictionary<string, Written> after,
        Dictionary<string, Written> now,
        Dictionary<string, Written> your
    ) =>
        DocumentMerge
            .Changes(before, after)
            .FindAll(key =>
                now.GetValueOrDefault(key) == after.GetValueOrDefault(key)
                && your.GetValueOrDefault(key) == before.GetValueOrDefault(key)
            );

    /// <summary>The people who drafted what a release published. Other people may have published it.</summary>
    private static IReadOnlyList<string> WritersOf(ConfigState state, ConfigPath path, long release)
    {
        var record = state.Release(release)?.Record;
        return record?.Items.FirstOrDefault(item => item.Path == path.Text)?.DraftedBy ?? [record?.Author ?? ""];
    }

    /// <summary>
    /// True if the document has none of the newly published values, and at least one of the old ones. A key that the
    /// writer has changed as well does not tell which release was read.
    /// </summary>
    private static bool HasNoneOf(
        List<string> since,
        Dictionary<string, Written> old,
        Dictionary<string, Written> now,
        Dictionary<string, Written> your
    ) =>
        since.TrueForAll(key => your.GetValueOrDefault(key) != now.GetValueOrDefault(key))
        && since.Exists(key => your.GetValueOrDefault(key) == old.GetValueOrDefault(key));

    /// <summary>
    /// True if at least half of the keys are unchanged. Otherwise it is a new document, not an edited one.
    /// </summary>
    private static bool IsLike(Dictionary<string, Written> old, Dictionary<string, Written> your) =>
        old.Count(pair => your.GetValueOrDefault(pair.Key) == pair.Value) * 2 >= old.Count;
}
