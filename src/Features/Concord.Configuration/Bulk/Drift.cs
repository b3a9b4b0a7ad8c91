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

        var baseline = At(state, path, known);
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
                        ChangedKeys(path, At(state, path, earlier), At(state, path, release)),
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

    internal static Drift Of(StoredDraft draft, ConfigDocument? published) =>
        new(
            draft.Path.Text,
            draft.Record.Author,
            0,
            "unpublished draft",
            ChangedKeys(draft.Path, published, draft.Record.Document)
        );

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

    /// <summary>Without a pruned version, all present values count as set by hand.</summary>
    private static ConfigDocument? At(ConfigState state, ConfigPath path, long release)
    {
        try
        {
            return state.At(path, release).Document;
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.ReleasePruned)
        {
            return null;
        }
    }
}
