using System.Collections.Concurrent;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>The version of a configuration since which a fact has its value.</summary>
/// <param name="FollowsGap">The versions just before this one are pruned.</param>
/// <param name="GapRevision">The revision at which the last earlier gap ended; 0 if there is none.</param>
internal sealed record Fact(string Value, long Release, bool FollowsGap, long GapRevision);

/// <summary>Names the facts of one version. A fact that it leaves out keeps its value.</summary>
/// <param name="known">The names of the facts of earlier versions.</param>
internal delegate Dictionary<string, string> FactReader(
    ConfigPath path,
    ConfigDocument? document,
    IEnumerable<string> known
);

/// <summary>
/// Replays the versions of a configuration to find since when something holds, such as "it has this secret". The result
/// is cached, so that a later call reads only the new versions. It checks no rights. Thread-safe.
/// </summary>
internal sealed class FactHistory
{
    /// <summary>Some megabytes. Above this limit all are dropped.</summary>
    private const int FactsMax = 50_000;

    private readonly ConcurrentDictionary<(ConfigPath Path, FactReader Reader), Replayed> _known = new();
    private int _facts;

    /// <param name="Revision">That of the last version. After a deletion of everything, numbers start again.</param>
    /// <param name="History">Pruning and encryption change earlier versions.</param>
    private sealed record Replayed(
        long Release,
        long Revision,
        long History,
        long GapRevision,
        Dictionary<string, Fact> Facts
    );

    public IReadOnlyDictionary<string, Fact> Of(ConfigState state, PublishedHead head, FactReader reader)
    {
        var path = head.Path;
        if (
            !_known.TryGetValue((path, reader), out var known)
            || known.Release > head.Release
            || known.History != state.HistoryRevision
            || known.Revision != StoredTexts.Find(state, path, known.Release)?.CreateRevision
        )
        {
            known = new(0, 0, state.HistoryRevision, 0, []);
        }

        if (known.Release == head.Release)
        {
            return known.Facts;
        }

        var (facts, followsGap) = (new Dictionary<string, Fact>(known.Facts, KeyText.Identity), false);
        var (revision, gapRevision) = (known.Revision, known.GapRevision);
        foreach (var item in state.Items(ConfigKeys.ContentsBetween(path, known.Release + 1, head.Release + 1)))
        {
            if (ReleaseContent.IsPruned(item.ValueSpan))
            {
                followsGap = true;
                continue;
            }

            var release = ConfigKeys.NumberOf(item);
            revision = item.CreateRevision;
            gapRevision = followsGap ? revision : gapRevision;
            foreach (var (name, value) in reader(path, state.Document(path, release), facts.Keys))
            {
                if (facts.GetValueOrDefault(name)?.Value != value)
                {
                    facts[name] = new(value, release, followsGap, gapRevision);
                }
            }

            followsGap = false;
        }

        if (Interlocked.Add(ref _facts, 1 + facts.Count - known.Facts.Count) > FactsMax)
        {
            _known.Clear();
            Volatile.Write(ref _facts, 1 + facts.Count);
        }

        _known[(path, reader)] = new(head.Release, revision, known.History, gapRevision, facts);
        return facts;
    }
}
