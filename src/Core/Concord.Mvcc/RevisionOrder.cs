using Concord.Mvcc.Spilling;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Lists all versions in a view's history (see <see cref="History"/>) in the order in which they were written. After
/// the compaction, that is the change log. Versions from before it are only in the tree, in key order, so they are
/// collected and sorted by revision. That takes up to 64 bytes per key during the sort and 16 afterwards. Spilled
/// values stay on the disk. It works on any thread. Until it is done, the key space must not trim for a compaction that
/// is newer than the view.
/// </summary>
public sealed class RevisionOrder
{
    private readonly KeySpaceView _view;
    private readonly VersionRef[] _old;

    public RevisionOrder(KeySpaceView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        _view = view;
        _old = CollectOld(view);
    }

    /// <summary>
    /// True if history that the view needs was trimmed meanwhile. The versions that were read are then incomplete.
    /// </summary>
    public bool IsOvertaken => _view.State.Horizon.Revision > _view.CompactedRevision;

    /// <summary>Can be enumerated several times. Check <see cref="IsOvertaken"/> afterwards.</summary>
    public IEnumerable<KeyVersion> Versions()
    {
        foreach (var version in ReadOld(long.MaxValue))
        {
            yield return version;
        }

        var log = _view.Log;
        for (var position = log.Find(_view.CompactedRevision); position < log.End; position++)
        {
            if (log[position].Read() is { } change)
            {
                yield return change;
            }
        }
    }

    /// <summary>
    /// Lists a short summary of each version up to a revision. Spilled versions are not stored in this order, so
    /// <see cref="Versions"/> reads each one separately. This reads many at once and keeps their summaries.
    /// Check <see cref="IsOvertaken"/> afterwards.
    /// </summary>
    /// <param name="summarize">It gets the versions in any order.</param>
    public IEnumerable<T> Summaries<T>(long revision, Func<KeyVersion, T> summarize)
        where T : struct
    {
        foreach (var version in ReadOld(revision))
        {
            yield return summarize(version);
        }

        var (log, ofRuns) = (_view.Log, new Dictionary<SpillRun, T[]>());
        for (var position = log.Find(_view.CompactedRevision); position < log.End; position++)
        {
            var change = log[position];
            if (change.ModRevision > revision)
            {
                break;
            }

            if (change.InMemory is { } version)
            {
                yield return summarize(version);
            }
            else if (change.Run is { } run)
            {
                if (!ofRuns.TryGetValue(run, out var summaries))
                {
                    ofRuns[run] = summaries = [.. run.ReadAll().Select(SummarizeIfListed)];
                }

                yield return summaries[change.Index];
            }
        }

        T SummarizeIfListed(KeyVersion? version) =>
            version?.ModRevision >= _view.CompactedRevision && version.ModRevision <= revision
                ? summarize(version)
                : default;
    }

    private IEnumerable<KeyVersion> ReadOld(long revision) =>
        _old.TakeWhile(version => version.ModRevision <= revision)
            .Select(static version => version.Read())
            .OfType<KeyVersion>();

    private static VersionRef[] CollectOld(KeySpaceView view)
    {
        var compacted = view.CompactedRevision;
        var old = new List<VersionRef>();
        var cursor = new KeyTreeCursor(view.State.Tree, KeyRange.All);
        while (cursor.Next() is { } newest)
        {
            if (History.InForceFromBefore(newest, compacted) is { Exists: true } version)
            {
                old.Add(version);
            }
        }

        var sorted = old.ToArray();
        var places = Array.ConvertAll(sorted, static version =>
            (version.ModRevision, version.Read()?.SubRevision ?? 0)
        );
        Array.Sort(places, sorted);
        return sorted;
    }
}
