using Concord.Mvcc;

namespace Concord.Store;

/// <summary>All synced watches. It finds those that a changed key concerns. The hub's lock guards it.</summary>
internal sealed class WatchGroups
{
    private readonly Dictionary<WatchFilter, WatchGroup> _groups = [];
    private readonly KeyRangeIndex<WatchGroup> _index = new();
    private readonly List<WatchGroup> _matches = [];
    private readonly List<WatchGroup> _collected = [];

    public void Join(Watch watch)
    {
        var filter = WatchFilter.Of(watch.Options);
        if (!_groups.TryGetValue(filter, out var group))
        {
            group = new(filter);
            _groups.Add(filter, group);
            if (!filter.Range.IsEmpty)
            {
                _index.Add(filter.Range, group);
            }
        }

        group.Add(watch);
    }

    public void Leave(Watch watch)
    {
        if (watch.Share?.Group is not { } group)
        {
            return;
        }

        group.Remove(watch);
        if (group.Shares.Count == 0)
        {
            _groups.Remove(group.Filter);
            if (!group.Filter.Range.IsEmpty)
            {
                _index.Remove(group.Filter.Range, group);
            }
        }
    }

    public IReadOnlyList<Watch> All() =>
        [.. _groups.Values.SelectMany(group => group.Shares).SelectMany(share => share.Watches)];

    /// <summary>True if one of the changes is in the range of a group.</summary>
    public bool WantAny(List<KeyVersion> changes)
    {
        _matches.Clear();
        for (var i = 0; i < changes.Count && _matches.Count == 0; i++)
        {
            _index.Find(changes[i].KeySpan, _matches);
        }

        return _matches.Count > 0;
    }

    /// <summary>Adds a change of the revision that is being delivered to all groups that it concerns.</summary>
    /// <param name="room">How many more changes the groups may collect together.</param>
    public void Collect(KeyVersion change, ref long room)
    {
        _matches.Clear();
        _index.Find(change.Key.Span, _matches);
        foreach (var group in _matches)
        {
            if (group.Filter.Admits(change) && group.Collect(change, ref room))
            {
                _collected.Add(group);
            }
        }
    }

    /// <summary>
    /// Takes the changes that were collected since the last call. Watches may leave during the enumeration. A
    /// group has null if there was no room for its changes.
    /// </summary>
    public IEnumerable<(WatchGroup Group, IReadOnlyList<KeyVersion>? Changes)> TakeCollected()
    {
        foreach (var group in _collected)
        {
            yield return (group, group.TakeChanges());
        }

        _collected.Clear();
    }
}
