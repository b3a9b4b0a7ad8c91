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
    private readonly List<WatchShare> _shares = new(1);

    /// <summary>Null until the group has had two shares, because most groups have only one watch.</summary>
    private Dictionary<(WatchStream Stream, bool WithViews), WatchShare>? _shareOf;
    private List<KeyVersion>? _changes;

    public WatchFilter Filter { get; } = filter;

    /// <summary>The watches of the group. Those of one stream are together.</summary>
    public IReadOnlyList<WatchShare> Shares => _shares;

    /// <summary>There was no room for its changes of the revision that is being delivered.</summary>
    public bool HasDropped { get; private set; }

    public void Add(Watch watch)
    {
        var key = (watch.Stream, watch.Options.WithViews);
        if (_shareOf is null && _shares is [var only] && only.Key != key)
        {
            _shareOf = new() { [only.Key] = only };
        }

        if ((_shareOf is null ? _shares.FirstOrDefault() : _shareOf.GetValueOrDefault(key)) is not { } share)
        {
            share = new(this, watch.Stream, key.WithViews) { Position = _shares.Count };
            _shares.Add(share);
            _shareOf?.Add(key, share);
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

        _shareOf?.Remove(share.Key);
        var last = _shares[^1];
        _shares[share.Position] = last;
        last.Position = share.Position;
        _shares.RemoveAt(_shares.Count - 1);
        _shares.Shrink();
        _shareOf?.Shrink();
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

/// <summary>
/// The watches of one stream in one group that get the same notice. One delivery serves all of them.
/// </summary>
internal sealed class WatchShare(WatchGroup group, WatchStream stream, bool withViews)
{
    private readonly List<Watch> _watches = new(1);

    /// <summary>
    /// The numbers and states of the watches after the first one, so that an event need not read each watch. Waiting
    /// deliveries share the array, so it never changes. It is null after a watch has joined or left.
    /// </summary>
    private WatchTarget[]? _others;
    private WatchTarget _first;

    public WatchGroup Group => group;

    public WatchStream Stream => stream;

    public bool WithViews => withViews;

    public (WatchStream Stream, bool WithViews) Key => (stream, withViews);

    public IReadOnlyList<Watch> Watches => _watches;

    /// <summary>The index in the group, so that leaving needs no search.</summary>
    public int Position { get; set; }

    /// <summary>How many revisions had events for this share.</summary>
    public long Deliveries { get; private set; }

    /// <summary>Returns the delivery of events to the first <paramref name="count"/> watches.</summary>
    public WatchDelivery Deliver(WatchNotice.Events events, int count)
    {
        Deliveries++;
        if (_others is null)
        {
            (_first, _others) = (TargetOf(_watches[0]), [.. _watches.Skip(1).Select(TargetOf)]);
        }

        // A slice would keep the whole array, and only its own watches count for the queue.
        return new(events, _first.WatchId, _first.State, count <= _others.Length ? _others[..(count - 1)] : _others);
    }

    /// <summary>Brings <see cref="Watch.HadEvents"/> up to date.</summary>
    public void NoteEvents(Watch watch)
    {
        if (watch.NotedDeliveries != Deliveries)
        {
            (watch.HadEvents, watch.NotedDeliveries) = (true, Deliveries);
        }
    }

    public void Add(Watch watch)
    {
        _others = null;
        watch.NotedDeliveries = Deliveries;
        watch.Share = this;
        watch.SharePosition = _watches.Count;
        _watches.Add(watch);
    }

    public void Remove(Watch watch)
    {
        (_first, _others) = (default, null);
        NoteEvents(watch);
        var last = _watches[^1];
        _watches[watch.SharePosition] = last;
        last.SharePosition = watch.SharePosition;
        _watches.RemoveAt(_watches.Count - 1);
        _watches.Shrink();
        watch.Share = null;
    }

    private static WatchTarget TargetOf(Watch watch) => new(watch.Id, watch.Options.State);
}
