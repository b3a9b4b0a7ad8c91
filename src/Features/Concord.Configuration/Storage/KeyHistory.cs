using System.Collections.Concurrent;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Finds the release that gave each key its value, by replaying the versions of a configuration. Deltas name their
/// changed keys, so few versions are parsed. The result is cached, also that of an interrupted replay, and the next
/// call continues from it.
/// </summary>
public sealed class KeyHistory
{
    /// <summary>
    /// The memory of the keys that are remembered. It is enough for 200,000 usual ones. Above this limit all are
    /// dropped, as in <see cref="DocumentCache"/>.
    /// </summary>
    private const long BytesMax = 24 << 20;

    /// <summary>The memory of a key in addition to its text.</summary>
    private const int KeyBytes = 60;

    /// <summary>The memory of an answer without keys, in addition to its path.</summary>
    private const int AnswerBytes = 400;

    /// <summary>
    /// Questions about earlier versions have their own entry, so that they do not evict the usual one.
    /// </summary>
    private readonly ConcurrentDictionary<(ConfigPath Path, bool IsLive), Answer> _known = new();
    private readonly Lock _keeping = new();

    /// <summary>The memory of the answers that are kept.</summary>
    private long _bytes;

    /// <param name="Release">The version that the answer is for.</param>
    /// <param name="Revision">The revision that created this version. After everything was deleted, another release
    /// gets the same number.</param>
    private sealed record Answer(ConfigPath Path, long Release, long Revision, Dictionary<string, long> Changes)
    {
        public long Bytes { get; } =
            AnswerBytes
            + (2 * Path.AnswerBytes)
            + Changes.Keys.Sum(static key => KeyBytes + ((long)sizeof(char) * key.Length));
    }

    /// <summary>The release for each key of a version. It may also list keys that were removed recently.</summary>
    /// <param name="charactersMax">Limits the text that this call parses.</param>
    /// <returns>Null if the limit was reached.</returns>
    internal IReadOnlyDictionary<string, long>? LastChanges(
        ConfigState state,
        ConfigPath path,
        long release,
        long charactersMax
    )
    {
        var slot = (path, state.After(0).Head(path)?.Release == release);
        var known = _known.GetValueOrDefault(slot);
        var start = known?.Release <= release ? StoredTexts.Find(state, path, known.Release) : null;
        if (start is null || start.CreateRevision != known!.Revision)
        {
            (known, start) = (null, null);
        }

        if (known?.Release == release)
        {
            return known.Changes;
        }

        var replay = new Replay(state, path, start, new(known?.Changes ?? [], KeyText.Identity));
        try
        {
            foreach (var item in state.Items(ConfigKeys.ContentsBetween(path, (known?.Release ?? 0) + 1, release + 1)))
            {
                if (replay.Characters > charactersMax)
                {
                    return null;
                }

                // Its successor does not build on a release that others have passed during its rollout.
                var isAside = ConfigKeys.NumberOf(item) is var number && number != release && state.IsPassed(number);
                if (!isAside || (replay.Last is { } gap && ReleaseContent.IsPruned(gap.ValueSpan)))
                {
                    replay.Add(item);
                }
            }

            return replay.Changes;
        }
        finally
        {
            if (replay.Last is { } last && !ReleaseContent.IsPruned(last.ValueSpan))
            {
                Keep(slot, new(path, ConfigKeys.NumberOf(last), last.CreateRevision, replay.Changes));
            }
        }
    }

    /// <summary>Gives the authors of the releases in <see cref="LastChanges"/>, also of pruned ones.</summary>
    internal static Func<long, string> Authors(ConfigState state, ConfigPath path, long release)
    {
        var authors = new Dictionary<long, string>();
        Dictionary<long, string>? pruned = null;
        return origin =>
            authors[origin] = authors.GetValueOrDefault(origin)
                ?? state.Release(origin)?.Record.Author
                ?? (pruned ??= InLastGap()).GetValueOrDefault(origin, "");

        Dictionary<long, string> InLastGap() =>
            state
                .Items(ConfigKeys.ContentsUpTo(path, release))
                .LastOrDefault(static item => ReleaseContent.IsPruned(item.ValueSpan))
                is { } gap
                ? ReleaseContent
                    .Pruned.Read(gap.ValueSpan)!
                    .Origins.ToDictionary(static one => one.Release, static one => one.Author)
                : [];
    }

    /// <summary>The keys that are new or have another value.</summary>
    internal static List<string> ChangedKeys(ConfigPath path, ConfigDocument before, ConfigDocument after)
    {
        var old = Settings(path, before);
        return
        [
            .. Settings(path, after).Where(one => old.GetValueOrDefault(one.Key) != one.Value).Select(one => one.Key),
        ];
    }

    /// <summary>A text that this version of the server cannot read has no settings.</summary>
    internal static Dictionary<string, Written> Settings(ConfigPath path, ConfigDocument? document)
    {
        try
        {
            return KeyDiff.Settings(path, document);
        }
        catch (ConfigException)
        {
            return [];
        }
    }

    private void Keep((ConfigPath, bool) slot, Answer answer)
    {
        lock (_keeping)
        {
            if (_bytes > BytesMax)
            {
                _known.Clear();
                _bytes = 0;
            }

            _bytes += answer.Bytes - (_known.GetValueOrDefault(slot)?.Bytes ?? 0);
            _known[slot] = answer;
        }
    }

    /// <summary>
    /// A step that throws changes nothing, so <see cref="Changes"/> always matches <see cref="Last"/>.
    /// </summary>
    private sealed class Replay(ConfigState state, ConfigPath path, KeyVersion? start, Dictionary<string, long> known)
    {
        /// <summary>The settings of <see cref="Last"/>, if it was parsed.</summary>
        private Dictionary<string, Written>? _settings;

        public KeyVersion? Last { get; private set; } = start;

        public Dictionary<string, long> Changes { get; private set; } = known;

        public long Characters { get; private set; }

        public void Add(KeyVersion item)
        {
            var release = ConfigKeys.NumberOf(item);
            var previous = Last is null ? default : Last.ValueSpan;
            Dictionary<string, Written>? settings = null;
            if (ReleaseContent.Pruned.Read(item.ValueSpan) is { } gap)
            {
                Changes = gap
                    .Origins.SelectMany(static origin => origin.Keys, static (origin, key) => (key, origin.Release))
                    .ToDictionary(KeyText.Identity);
            }
            else if (ReleaseContent.Delta.Read(previous) is { } delta && delta.Base == release)
            {
                foreach (var key in delta.ChangedKeys)
                {
                    Changes[key] = release;
                }
            }
            else if (!ReleaseContent.IsPruned(previous))
            {
                var before = _settings ?? (Last is null ? [] : Parse(ConfigKeys.NumberOf(Last)));
                settings = Parse(release);
                Changes = settings.ToDictionary(
                    static one => one.Key,
                    one =>
                        before.GetValueOrDefault(one.Key) == one.Value
                            ? Changes.GetValueOrDefault(one.Key, release)
                            : release,
                    KeyText.Identity
                );
            }

            (Last, _settings) = (item, settings);
        }

        private Dictionary<string, Written> Parse(long release)
        {
            var document = state.Document(path, release);
            Characters += document?.Content.Length ?? 0;
            return Settings(path, document);
        }
    }
}
