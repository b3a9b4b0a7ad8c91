using System.Collections.Concurrent;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>
/// Finds the release that gave each key its present value, by reading earlier releases. That means reading many
/// documents, and pages ask for it often. So the answer is kept, and after the next release only the new documents are
/// read.
/// </summary>
public sealed class KeyHistory
{
    /// <summary>
    /// Characters of earlier documents that are read for one answer. They are enough for a hundred releases of the
    /// largest document.
    /// </summary>
    private const long CharactersMax = 64L * 1024 * 1024;

    /// <summary>
    /// The memory of the keys that are remembered. It is enough for 200,000 usual ones. Above this limit all are
    /// dropped, as in <see cref="DocumentCache"/>.
    /// </summary>
    private const long BytesMax = 24 << 20;

    /// <summary>The memory of a key in addition to its text.</summary>
    private const int KeyBytes = 60;

    /// <summary>The memory of an answer without keys, in addition to its path.</summary>
    private const int AnswerBytes = 400;

    private readonly ConcurrentDictionary<ConfigPath, Answer> _known = new();
    private readonly Lock _keeping = new();

    /// <summary>The memory of the answers that are kept.</summary>
    private long _bytes;

    /// <param name="Release">The release of the configuration that the answer is for.</param>
    /// <param name="Revision">The revision that wrote this release. After everything was deleted, another release gets
    /// the same number.</param>
    private sealed record Answer(ConfigPath Path, long Release, long Revision, Dictionary<string, long> Changes)
    {
        public long Bytes { get; } =
            AnswerBytes
            + (2 * Path.AnswerBytes)
            + Changes.Keys.Sum(static key => KeyBytes + ((long)sizeof(char) * key.Length));
    }

    /// <summary>
    /// The release for each key. If there are too many earlier releases, it is the oldest one that was read; the value
    /// is at least as old.
    /// </summary>
    public IReadOnlyDictionary<string, long> LastChanges(ConfigState state, PublishedHead head)
    {
        var known = _known.GetValueOrDefault(head.Path);
        if (known?.Revision == head.Revision)
        {
            return known.Changes;
        }

        var changes = Find(
            state,
            head,
            known is { } earlier
            && earlier.Release < head.Release
            && state.RevisionOf(earlier.Release) == earlier.Revision
                ? earlier
                : null
        );
        if ((known?.Revision ?? 0) < head.Revision)
        {
            Keep(new(head.Path, head.Release, head.Revision, changes));
        }

        return changes;
    }

    private void Keep(Answer answer)
    {
        lock (_keeping)
        {
            if (_bytes > BytesMax)
            {
                _known.Clear();
                _bytes = 0;
            }

            _bytes += answer.Bytes - (_known.GetValueOrDefault(answer.Path)?.Bytes ?? 0);
            _known[answer.Path] = answer;
        }
    }

    private static Dictionary<string, long> Find(ConfigState state, PublishedHead head, Answer? earlier)
    {
        var found = new Dictionary<string, long>(KeyText.Identity);
        var document = state.Document(head);
        var settings = KeyDiff.Settings(head.Path, document);
        var pending = settings.Keys.ToHashSet(KeyText.Identity);
        var (since, read) = (head.Release, 0L);
        foreach (var release in Before(state, head))
        {
            if (pending.Count == 0 || read > CharactersMax)
            {
                break;
            }

            var older = state.Document(head.Path, release);
            read += older?.Content.Length ?? 0;
            if (older != document)
            {
                if (Read(head.Path, older) is not { } before)
                {
                    break;
                }

                foreach (
                    var key in pending
                        .Where(key => before.GetValueOrDefault(key) != settings.GetValueOrDefault(key))
                        .ToList()
                )
                {
                    found[key] = since;
                    pending.Remove(key);
                }

                (document, settings) = (older, before);
            }

            since = release;
            if (release == earlier?.Release)
            {
                foreach (var key in pending)
                {
                    found[key] = earlier.Changes.GetValueOrDefault(key, since);
                }

                return found;
            }
        }

        foreach (var key in pending)
        {
            found[key] = since;
        }

        return found;
    }

    /// <summary>
    /// The releases that touched a configuration before its present one, newest first. They are read at once, because
    /// the store reads all of them for each page in this order.
    /// </summary>
    private static IEnumerable<long> Before(ConfigState state, PublishedHead head) =>
        head.Release > 1
            ? state
                .Newest(ConfigKeys.ContentsUpTo(head.Path, head.Release - 1), int.MaxValue)
                .Select(ConfigKeys.NumberOf)
            : [];

    /// <summary>Null for a text that this version cannot read.</summary>
    private static Dictionary<string, Written>? Read(ConfigPath path, ConfigDocument? document)
    {
        try
        {
            return KeyDiff.Settings(path, document);
        }
        catch (ConfigException)
        {
            return null;
        }
    }
}
