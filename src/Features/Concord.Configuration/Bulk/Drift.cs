using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>A change that the files do not know of, and would overwrite.</summary>
/// <param name="Release">0 for a draft or a schema.</param>
/// <param name="Keys">Empty if it concerns the text as a whole.</param>
public sealed record Drift(string Path, string Author, long Release, string Message, IReadOnlyList<string> Keys)
{
    /// <summary>The message of a draft.</summary>
    internal const string OfDraft = "unpublished draft";

    /// <summary>Each version has to be parsed. The oldest of these stands for the earlier ones.</summary>
    private const int VersionsCompared = 20;

    /// <param name="known">The files know the configuration up to this release.</param>
    internal static IEnumerable<Drift> Of(ConfigState state, DocumentChange change, long known)
    {
        var path = change.Path;
        if (change.PreviousRelease <= known)
        {
            yield break;
        }

        var baseline = KnownVersions.At(state, path, known);
        var byHand = ChangedKeys(path, baseline, change.Before);
        var overwritten = byHand.Intersect(ChangedKeys(path, change.Before, change.After), KeyText.Identity).ToList();
        if (byHand.Count == 0 && baseline != change.Before)
        {
            yield return InRelease(state, path, change.PreviousRelease, []);
        }

        var releases = new Stack<long>(
            state.Versions(path).Where(one => one > known && one <= change.PreviousRelease).TakeLast(VersionsCompared)
        );
        while (overwritten.Count > 0 && releases.TryPop(out var release))
        {
            var keys = releases.TryPeek(out var earlier)
                ?
                [
                    .. overwritten.Intersect(
                        ChangedKeys(
                            path,
                            KnownVersions.At(state, path, earlier),
                            KnownVersions.At(state, path, release)
                        ),
                        KeyText.Identity
                    ),
                ]
                : overwritten;
            if (keys.Count > 0)
            {
                yield return InRelease(state, path, release, keys);
                overwritten = [.. overwritten.Except(keys)];
            }
        }
    }

    /// <summary>Null if the change has all that somebody has drafted.</summary>
    internal static Drift? Of(ConfigState state, StoredDraft draft, DocumentChange change)
    {
        var drafted = Drafted(state, draft);
        if (drafted == change.Before || drafted == change.After)
        {
            return null;
        }

        var keys = ChangedKeys(draft.Path, change.Before, drafted);
        var lost = keys.Intersect(ChangedKeys(draft.Path, drafted, change.After), KeyText.Identity).ToList();
        return keys.Count > 0 && lost.Count == 0 ? null : new(draft.Path.Text, draft.Record.Author, 0, OfDraft, lost);
    }

    /// <summary>The draft on top of the newest release. If the two collide, the draft as it is.</summary>
    internal static ConfigDocument? Drafted(ConfigState state, StoredDraft draft) =>
        DraftRebase.Of(state, draft) is { Collisions.Count: 0 } rebased ? rebased.Document : draft.Record.Document;

    private static Drift InRelease(ConfigState state, ConfigPath path, long release, List<string> keys)
    {
        var record = state.Release(release)?.Record;
        var drafters = record
            ?.ItemsIn(new(path.Application, path.Environment))
            .FirstOrDefault(item => item.Path == path.Text)
            ?.DraftedBy;
        return new(
            path.Text,
            string.Join(", ", drafters ?? [record?.Author ?? ""]),
            release,
            record?.Message ?? "",
            keys
        );
    }

    private static List<string> ChangedKeys(ConfigPath path, ConfigDocument? before, ConfigDocument? after) =>
        DocumentMerge.Changes(KeyHistory.Settings(path, before), KeyHistory.Settings(path, after));
}
