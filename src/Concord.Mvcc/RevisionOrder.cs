using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Lists all versions in a view's history (see <see cref="History"/>) in the order in which they were written. After
/// the compaction, that is the change log. Versions from before it are only in the tree, in key order, so they are
/// collected and sorted by revision. That takes 16 bytes per key while they are sorted and 8 afterwards. It works on
/// any thread. Until it is done, the key space must not trim for a compaction that is newer than the view.
/// </summary>
public sealed class RevisionOrder
{
    private readonly KeySpaceView _view;
    private readonly KeyVersion[] _old;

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
        foreach (var version in _old)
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

    private static KeyVersion[] CollectOld(KeySpaceView view)
    {
        var compacted = view.CompactedRevision;
        var old = new List<KeyVersion>();
        var cursor = new KeyTreeCursor(view.State.Tree, KeyRange.All);
        while (cursor.Next() is { } newest)
        {
            if (History.InForceFromBefore(newest, compacted) is { } version)
            {
                old.Add(version);
            }
        }

        var sorted = old.ToArray();
        Array.Sort(Array.ConvertAll(sorted, version => (version.ModRevision, version.SubRevision)), sorted);
        return sorted;
    }
}
