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
    private readonly IReadOnlyList<Earlier> _recent;
    private readonly WatchEvent.Full _full;

    /// <summary>
    /// The size that further changes may have. Each of them can be as large as the view, and its bytes are kept. So all
    /// together may have the size of the view, and further clients get the full view.
    /// </summary>
    private long _room;

    private PublishedView(ResolvedView view, long storeRevision, IReadOnlyList<Earlier> recent, TypedVersions? typed)
    {
        View = view;
        StoreRevision = storeRevision;
        _recent = recent;
        _full = new(view, storeRevision) { Earlier = typed };
        _room = SpareCharacters + view.Settings.Size.TextBytes;
    }

    public ResolvedView View { get; }

    public string Version => View.Version;

    /// <summary>The revision of the store that the view was resolved from.</summary>
    public long StoreRevision { get; }

    public static PublishedView First(ResolvedView view, long storeRevision) => new(view, storeRevision, [], null);

    /// <summary>The view after a change. Its settings may be the same as before.</summary>
    /// <param name="memory">Limits the recent versions. Null where memory is not counted.</param>
    public PublishedView Next(ResolvedView view, long storeRevision, ViewMemory? memory)
    {
        var recent =
            view.Version == Version
                ? _recent
                : [.. _recent.TakeLast(RecentMax - 1), new(Version, ViewDelta.Of(view.Settings, View.Settings))];
        recent = memory?.KeepSpare(recent, static one => one.HeldBytes) ?? recent;
        return new(view, storeRevision, recent, TypedVersions.After(_full));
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
                if ((version == Version ? ViewDelta.Empty : ChangesSince(version)) is not { } changes)
                {
                    return _full;
                }

                var fits = changes.Characters <= _room;
                _room -= fits ? changes.Characters : 0;
                delta = fits ? new WatchEvent.Delta(version, View, StoreRevision, changes) : _full;
                _deltas.Add(version, delta);
            }

            return delta;
        }
    }

    /// <summary>It reads only the keys that have changed meanwhile. Null if the version is not a recent one.</summary>
    private ViewDelta? ChangesSince(string version)
    {
        if (!_recent.Any(earlier => earlier.Version == version))
        {
            return null;
        }

        var before = new SortedDictionary<string, ResolvedSetting?>(KeyText.ByteOrder);
        foreach (var (_, undo) in _recent.SkipWhile(earlier => earlier.Version != version))
        {
            foreach (var setting in undo.Set)
            {
                before.TryAdd(setting.Key, setting);
            }

            foreach (var key in undo.Removed)
            {
                before.TryAdd(key, null);
            }
        }

        return ViewDelta.Of(ListOf(before.Values), ListOf(before.Keys.Select(View.Settings.Find)));

        static SettingList ListOf(IEnumerable<ResolvedSetting?> settings) =>
            new(settings.OfType<ResolvedSetting>().ToArray());
    }

    /// <summary>
    /// A recent version, as its difference from the next one. So its memory depends on what has changed.
    /// </summary>
    private sealed record Earlier(string Version, ViewDelta Undo)
    {
        public long HeldBytes { get; } =
            (ResolvedView.NodeBytes * (1L + Undo.Set.Count + Undo.Removed.Count))
            + (sizeof(char) * (Undo.Characters + Undo.Set.Sum(static one => (long)one.Raw.Text.Length)));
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

    public static ViewDelta Of(SettingList from, SettingList to)
    {
        var (set, removed) = to.ChangesFrom(from);
        return new(set, removed);
    }
}
