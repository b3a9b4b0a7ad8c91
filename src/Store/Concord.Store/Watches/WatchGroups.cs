using Concord.Mvcc;

namespace Concord.Store;

/// <summary>All synced watches. It finds those that a changed key concerns. The hub's lock guards it.</summary>
/// <remarks>
/// A change must cost nothing for a watch that does not get it. Such a watch never falls behind, so thousands of them
/// would delay the events of all others for as long as their client likes.
/// </remarks>
internal sealed class WatchGroups
{
    private readonly Dictionary<WatchFilter, WatchGroup> _groups = [];
    private readonly KeyRangeIndex<WatchGroup> _unfiltered = NewIndex();
    private readonly KeyRangeIndex<WatchGroup> _onlyPuts = NewIndex();
    private readonly KeyRangeIndex<WatchGroup> _onlyDeletes = NewIndex();
    private readonly List<WatchGroup> _matches = [];
    private readonly List<WatchGroup> _collected = [];

    /// <summary>Watches that continue at a later revision than the hub's next one. They have no group yet.</summary>
    private readonly SortedSet<Watch> _early = new(
        Comparer<Watch>.Create(static (one, other) => Nullable.Compare(one.Early, other.Early))
    );

    private long _arrivals;

    /// <param name="position">The last revision that the hub has delivered.</param>
    public void Join(Watch watch, long position)
    {
        if (watch.Next > position + 1)
        {
            watch.Early = (watch.Next, _arrivals++);
            _early.Add(watch);
            return;
        }

        var filter = WatchFilter.Of(watch.Options);
        if (!_groups.TryGetValue(filter, out var group))
        {
            group = new(filter);
            _groups.Add(filter, group);
            IndexOf(filter)?.Add(filter.Range, group);
        }

        group.Add(watch);
    }

    /// <summary>True if a watch needs a group before this revision is delivered.</summary>
    public bool HasDue(long revision) => _early.Min?.Early?.Revision <= revision;

    /// <summary>Call it before a revision is delivered.</summary>
    public void JoinDue(long revision)
    {
        while (HasDue(revision))
        {
            var watch = _early.Min!;
            Leave(watch);
            Join(watch, revision - 1);
        }
    }

    public void Leave(Watch watch)
    {
        if (watch.Early is not null)
        {
            _early.Remove(watch);
            watch.Early = null;
        }

        if (watch.Share?.Group is not { } group)
        {
            return;
        }

        group.Remove(watch);
        if (group.Shares.Count == 0)
        {
            _groups.Remove(group.Filter);
            IndexOf(group.Filter)?.Remove(group.Filter.Range, group);
        }
    }

    public IReadOnlyList<Watch> All() =>
        [.. _groups.Values.SelectMany(group => group.Shares).SelectMany(share => share.Watches), .. _early];

    /// <summary>True if one of the changes concerns a group.</summary>
    public bool WantAny(List<KeyVersion> changes)
    {
        _matches.Clear();
        for (var i = 0; i < changes.Count && _matches.Count == 0; i++)
        {
            Find(changes[i]);
        }

        return _matches.Count > 0;
    }

    /// <summary>Adds a change of the revision that is being delivered to all groups that it concerns.</summary>
    /// <param name="room">How many more changes the groups may collect together.</param>
    public void Collect(KeyVersion change, ref long room)
    {
        _matches.Clear();
        Find(change);
        foreach (var group in _matches)
        {
            if (group.Collect(change, ref room))
            {
                _collected.Add(group);
            }

            if (group.HasDropped)
            {
                // Otherwise each further key of a large deletion would find thousands of such groups again.
                IndexOf(group.Filter)!.Remove(group.Filter.Range, group);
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
            if (group.HasDropped)
            {
                IndexOf(group.Filter)!.Add(group.Filter.Range, group);
            }

            yield return (group, group.TakeChanges());
        }

        _collected.Clear();
    }

    private static KeyRangeIndex<WatchGroup> NewIndex() => new((ulong)Random.Shared.NextInt64());

    /// <summary>Null if no change can pass the filter.</summary>
    private KeyRangeIndex<WatchGroup>? IndexOf(WatchFilter filter) =>
        filter switch
        {
            { Range.IsEmpty: true } or { NoPut: true, NoDelete: true } => null,
            { NoPut: true } => _onlyDeletes,
            { NoDelete: true } => _onlyPuts,
            _ => _unfiltered,
        };

    private void Find(KeyVersion change)
    {
        _unfiltered.Find(change.KeySpan, _matches);
        (change.IsTombstone ? _onlyDeletes : _onlyPuts).Find(change.KeySpan, _matches);
    }
}
