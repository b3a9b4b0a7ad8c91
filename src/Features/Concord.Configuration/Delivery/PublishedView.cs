using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// One version of a view, with the messages that lead to it: the full view, and the changes since recent versions. Each
/// message is made once. To its readers, the object is immutable.
/// </summary>
public sealed class PublishedView
{
    /// <summary>
    /// The changes since each of this many recent versions can be sent. A client with an older one gets the full view.
    /// </summary>
    private const int RecentMax = 8;

    /// <summary>Lets a small view keep all its changes.</summary>
    private const int SpareCharacters = 2048;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, WatchEvent> _deltas = [];
    private readonly IReadOnlyList<ResolvedView> _recent;
    private readonly WatchEvent.Full _full;

    /// <summary>
    /// The size that further changes may have. Each of them can be as large as the view, and its bytes are kept. So all
    /// together may have the size of the view, and further clients get the full view.
    /// </summary>
    private long _room;

    private PublishedView(ResolvedView view, long storeRevision, IReadOnlyList<ResolvedView> recent)
    {
        View = view;
        StoreRevision = storeRevision;
        _recent = recent;
        _full = new(view, storeRevision);
        _room = SpareCharacters + new ViewDelta(view.Settings, []).Characters;
    }

    public ResolvedView View { get; }

    public string Version => View.Version;

    /// <summary>The revision of the store that the view was resolved from.</summary>
    public long StoreRevision { get; }

    public static PublishedView First(ResolvedView view, long storeRevision) => new(view, storeRevision, []);

    /// <summary>The view after a change. Its settings may be the same as before.</summary>
    /// <param name="memory">Limits the recent versions. Null where memory is not counted.</param>
    public PublishedView Next(ResolvedView view, long storeRevision, ViewMemory? memory)
    {
        var recent =
            view.Version == Version
                ? _recent
                : [.. _recent.Where(one => one.Version != view.Version).TakeLast(RecentMax - 1), View];
        return new(view, storeRevision, memory?.KeepSpare(recent, static one => one.HeldBytes) ?? recent);
    }

    /// <summary>
    /// The message that brings a client from <paramref name="version"/> (null: nothing) to this version. A version is
    /// made from the settings themselves, so the changes are right whichever member or store it came from. A revision
    /// would not be enough: members can apply several releases at once, and there may have been another store at the
    /// same address.
    /// </summary>
    public WatchEvent From(string? version)
    {
        if (string.IsNullOrEmpty(version))
        {
            return _full;
        }

        lock (_lock)
        {
            if (!_deltas.TryGetValue(version, out var delta))
            {
                var known = version == Version ? View : _recent.FirstOrDefault(recent => recent.Version == version);
                if (known is null)
                {
                    return _full;
                }

                var changes = ReferenceEquals(known, View)
                    ? ViewDelta.Empty
                    : ViewDelta.Of(known.Settings, View.Settings);
                var fits = changes.Characters <= _room;
                _room -= fits ? changes.Characters : 0;
                delta = fits ? new WatchEvent.Delta(version, View, StoreRevision, changes) : _full;
                _deltas.Add(version, delta);
            }

            return delta;
        }
    }
}

/// <summary>
/// The difference between two lists of settings: <see cref="Removed"/> is applied first, then <see cref="Set"/>. A key
/// whose spelling changed (<c>pricing:discount</c>, <c>Pricing:Discount</c>) is in both. Without the removal a client
/// that distinguishes the two spellings would keep the old value beside the new one.
/// </summary>
public sealed record ViewDelta(IReadOnlyList<ResolvedSetting> Set, IReadOnlyList<string> Removed)
{
    public static ViewDelta Empty { get; } = new([], []);

    public long Characters { get; } =
        Set.Sum(static one => (long)one.Key.Length + one.Value.Length) + Removed.Sum(static key => (long)key.Length);

    /// <summary>Walks both lists, which are in byte order, side by side.</summary>
    public static ViewDelta Of(IReadOnlyList<ResolvedSetting> from, IReadOnlyList<ResolvedSetting> to)
    {
        var set = new List<ResolvedSetting>();
        var removed = new List<string>();
        var (i, j) = (0, 0);
        while (i < from.Count || j < to.Count)
        {
            var order =
                i == from.Count ? 1
                : j == to.Count ? -1
                : KeyText.ByteOrder.Compare(from[i].Key, to[j].Key);
            if (order < 0)
            {
                removed.Add(from[i++].Key);
            }
            else
            {
                if (order > 0 || from[i].Value != to[j].Value || from[i].IsNull != to[j].IsNull)
                {
                    set.Add(to[j]);
                }

                i += order == 0 ? 1 : 0;
                j++;
            }
        }

        return new(set, removed);
    }
}
