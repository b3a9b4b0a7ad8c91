using System.Collections.Concurrent;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>
/// The first changes of each document of recent releases. Open pages ask for the same ones again and again, and a large
/// document takes many milliseconds to compare. It checks no rights. Thread-safe.
/// </summary>
public sealed class ReleaseDigests
{
    internal const int ChangesMax = 20;

    /// <summary>Some megabytes for usual changes.</summary>
    private const int KeptMax = 5_000;

    private readonly ConcurrentDictionary<(long Revision, long History, string Path), KeyChange[]> _digests = [];
    private readonly ConcurrentDictionary<(long Revision, long History, string Path), FlagDigest> _flags = [];
    private int _kept;

    /// <summary>One more than <see cref="ChangesMax"/> if there are more. The messages are shared.</summary>
    /// <param name="isWanted">Selects keys. Null selects all.</param>
    /// <param name="compared">Gets the number of characters that had to be compared.</param>
    internal KeyChange[] Of(
        ConfigState state,
        long release,
        ReleaseItem item,
        Func<string, bool>? isWanted,
        Action<long> compared
    )
    {
        if (isWanted is not null && item.Keys?.Any(isWanted) == false)
        {
            return [];
        }

        // Protecting the history replaces old values by masks.
        var key = (state.RevisionOf(release) ?? 0, state.HistoryRevision, item.Path);
        if (!_digests.TryGetValue(key, out var digest))
        {
            digest = Compare(state, release, item, isWanted, compared);
            if (isWanted is null)
            {
                Keep(key, digest);
            }

            return digest;
        }

        return isWanted is null ? digest
            : digest.Length <= ChangesMax ? Array.FindAll(digest, one => isWanted(one.Key))
            : Compare(state, release, item, isWanted, compared);
    }

    /// <param name="compared">As in <see cref="Of"/>.</param>
    internal FlagDigest FlagsOf(ConfigState state, long release, ReleaseItem item, Action<long> compared)
    {
        var key = (state.RevisionOf(release) ?? 0, state.HistoryRevision, item.Path);
        if (!_flags.TryGetValue(key, out var digest))
        {
            _flags[key] = digest = FlagDigest.Of(
                state,
                release,
                item.ConfigPath,
                Of(state, release, item, null, compared)
            );
        }

        return digest;
    }

    private static KeyChange[] Compare(
        ConfigState state,
        long release,
        ReleaseItem item,
        Func<string, bool>? isWanted,
        Action<long> compared
    )
    {
        var path = item.ConfigPath;
        if (IsPruned(release) || IsPruned(item.PreviousRelease))
        {
            return [];
        }

        var before = item.PreviousRelease == 0 ? null : state.Document(path, item.PreviousRelease);
        var after = state.Document(path, release);
        compared((before?.Content.Length ?? 0) + (after?.Content.Length ?? 0));
        return
        [
            .. KeyDiff
                .Of(path, before, after)
                .Select(SecretDiffs.Masked)
                .SelectMany(static one => one.ByElement?.Changes ?? [one])
                .Where(one => isWanted?.Invoke(one.Key) != false)
                .Take(ChangesMax + 1)
                .Select(static one =>
                    Messages.Change(
                        one with
                        {
                            Old = one.Old is null ? null : OverviewFields.Cut(one.Old),
                            New = one.New is null ? null : OverviewFields.Cut(one.New),
                            ByElement = null,
                        }
                    )
                ),
        ];

        bool IsPruned(long version) => version != 0 && StoredTexts.Find(state, path, version) is null;
    }

    private void Keep((long, long, string) key, KeyChange[] digest)
    {
        if (Interlocked.Add(ref _kept, 1 + digest.Length) > KeptMax)
        {
            _digests.Clear();
            _flags.Clear();
            Volatile.Write(ref _kept, 1 + digest.Length);
        }

        _digests[key] = digest;
    }
}
