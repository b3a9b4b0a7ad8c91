using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Finds what a document takes back of other people's releases. That may be intended, or the document may be an old
/// copy. Only its writer knows, so the result is used for a note and nothing else.
/// </summary>
internal static class UndoneReleases
{
    /// <summary>Each release has to be parsed, so only the newest ones are compared.</summary>
    private const int ReleasesCompared = 10;

    /// <summary>The keys that return to an earlier value, each with the release that had replaced this value.</summary>
    public static Dictionary<string, long> Find(
        ConfigState state,
        PublishedHead head,
        ConfigDocument document,
        string author
    )
    {
        var undone = new Dictionary<string, long>(KeyText.Identity);
        var isYaml = !head.Path.IsImports && head.Format == ConfigFormat.Yaml && document.Format == ConfigFormat.Yaml;
        if (Settings(state.Document(head)) is not { } published || Settings(document) is not { } written)
        {
            return undone;
        }

        // An element that was removed from a list can come back at another index.
        var added = DocumentMerge
            .Changes(published, written)
            .Where(written.ContainsKey)
            .ExceptBy(published.Keys.Select(key => WithoutIndexes(key, published)), key => WithoutIndexes(key, written))
            .ToDictionary(key => WithoutIndexes(key, written));
        var releases = state
            .Newest(ConfigKeys.ContentsUpTo(head.Path, head.Release), ReleasesCompared + 1)
            .TakeWhile(static item => !ReleaseContent.IsPruned(item.ValueSpan))
            .Select(ConfigKeys.NumberOf)
            .ToList();
        var after = published;
        foreach (var (release, previous) in releases.Zip(releases.Skip(1)))
        {
            var earlier = state.Document(head.Path, previous);
            if (Settings(earlier) is not { } before)
            {
                break;
            }

            if (
                earlier is not null
                && People.Others(state.Rights, WritersOf(state, head.Path, release), author).Count > 0
            )
            {
                foreach (
                    var key in DocumentMerge
                        .Changes(before, after)
                        .Select(key => Restored(key, before))
                        .OfType<string>()
                )
                {
                    undone.TryAdd(key, release);
                }
            }

            after = before;
        }

        return undone;

        string? Restored(string key, Dictionary<string, Written> before) =>
            written.GetValueOrDefault(key) is var value
            && value == before.GetValueOrDefault(key)
            && value != published.GetValueOrDefault(key)
                ? key
                : added.GetValueOrDefault(WithoutIndexes(key, before));

        Dictionary<string, Written>? Settings(ConfigDocument? one)
        {
            try
            {
                var settings = KeyDiff.Settings(head.Path, one);
                return isYaml ? ComparedSettings.MarkInherited(settings, one) : settings;
            }
            catch (ConfigException)
            {
                // Another version of the server stored a document that this one cannot read.
                return null;
            }
        }
    }

    private static (string Key, Written Value) WithoutIndexes(string key, Dictionary<string, Written> settings)
    {
        var parts = key.Split(KeyText.Separator)
            .Select(static (part, at) => at > 0 && part.All(char.IsAsciiDigit) ? "" : part);
        return (string.Join(KeyText.Separator, parts).ToUpperInvariant(), settings.GetValueOrDefault(key));
    }

    /// <summary>The people who drafted what a release published. Other people may have published it.</summary>
    private static IReadOnlyList<string> WritersOf(ConfigState state, ConfigPath path, long release)
    {
        var record = state.Release(release)?.Record;
        return record?.Items.FirstOrDefault(item => item.Path == path.Text)?.DraftedBy ?? [record?.Author ?? ""];
    }
}
