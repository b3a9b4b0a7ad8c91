using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// The options that decide which events a watch gets. Two watches with equal filters get the same events.
/// </summary>
internal readonly record struct WatchFilter(KeyRange Range, bool NoPut, bool NoDelete)
{
    public static WatchFilter Of(WatchOptions options) => new(options.Range, options.NoPut, options.NoDelete);

    public bool Admits(KeyVersion change) => change.IsTombstone ? !NoDelete : !NoPut;

    public bool Equals(WatchFilter other) =>
        NoPut == other.NoPut
        && NoDelete == other.NoDelete
        && Range.Start.Span.SequenceEqual(other.Range.Start.Span)
        && Range.End.Span.SequenceEqual(other.Range.End.Span);

    public override int GetHashCode() =>
        HashCode.Combine(Tables.HashOfChosen(Range.Start.Span), Tables.HashOfChosen(Range.End.Span), NoPut, NoDelete);
}

/// <summary>
/// The synced watches with the same filter. A change is matched once for all of them, and they share one list of
/// changes. For example, ten thousand clients that watch the same configuration are one group. The hub's lock guards
/// it.
/// </summary>
internal sealed class WatchGroup(WatchFilter filter)
{
    private readonly List<WatchShare> _shares = [];
    private readonly Dictionary<WatchStream, WatchShare> _shareOf = [];
    private List<KeyVersion>? _changes;

    public WatchFilter Filter { get; } = filter;

    /// <summary>The watches of the group. Those of one stream are together.</summary>
    public IReadOnlyList<WatchShare> Shares => _shares;

    /// <summary>There was no room for its changes of the revision that is being delivered.</summary>
    public bool HasDropped { get; private set; }

    public void Add(Watch watch)
    {
        if (!_shareOf.TryGetValue(watch.Stream, out var share))
        {
            share = new(this, watch.Stream) { Position = _shares.Count };
            _shares.Add(share);
            _shareOf.Add(watch.Stream, share);
        }

        share.Add(watch);
    }

    public void Remove(Watch watch)
    {
        var share = watch.Share!;
        share.Remove(watch);
        if (share.Watches.Count > 0)
        {
            return;
        }

        _shareOf.Remove(share.Stream);
        var last = _shares[^1];
        _shares[share.Position] = last;
        last.Position = share.Position;
        _shares.RemoveAt(_shares.Count - 1);
        _shares.Shrink();
        _shareOf.Shrink();
    }

    /// <summary>Adds a change of the revision that is being delivered. True if it is the first one.</summary>
    /// <param name="room">How many more changes all groups may collect. Without room, this group drops its own.</param>
    public bool Collect(KeyVersion change, ref long room)
    {
        var isFirst = _changes is null;
        if (room > 0)
        {
            room--;
            (_changes ??= []).Add(change);
        }
        else
        {
            room += _changes?.Count ?? 0;
            (_changes, HasDropped) = (null, true);
        }

        return isFirst;
    }

    /// <summary>Null if there was no room for them.</summary>
    public List<KeyVersion>? TakeChanges()
    {
        var changes = _changes;
        (_changes, HasDropped) = (null, false);
        return changes;
    }
}

/// <summary>The watches of one stream in one group. They get a revision under one lock.</summary>
internal sealed class WatchShare(WatchGroup group, WatchStream stream)
{
    private readonly List<Watch> _watches = [];

    public WatchGroup Group => group;

    public WatchStream Stream => stream;

    public IReadOnlyList<Watch> Watches => _watches;

    /// <summary>The index in the group, so that leaving needs no search.</summary>
    public int Position { get; set; }

    public void Add(Watch watch)
    {
        watch.Share = this;
        watch.SharePosition = _watches.Count;
        _watches.Add(watch);
    }

    public void Remove(Watch watch)
    {
        var last = _watches[^1];
        _watches[watch.SharePosition] = last;
        last.SharePosition = watch.SharePosition;
        _watches.RemoveAt(_watches.Count - 1);
        _watches.Shrink();
        watch.Share = null;
    }
}
