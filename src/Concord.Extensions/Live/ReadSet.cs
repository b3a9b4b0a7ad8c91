using Concord.Extensions.Following;

namespace Concord.Extensions.Live;

/// <summary>
/// What one options object has read from Concord: single keys, and sections whose children it has listed. Other changes
/// cannot change the object.
/// </summary>
internal sealed class ReadSet
{
    private readonly HashSet<(ConfigFollower Follower, string Key)> _keys = new(Comparer);
    private readonly HashSet<(ConfigFollower, string)> _sections = new(Comparer);
    private readonly Dictionary<ConfigFollower, FollowedData> _snapshots = [];

    /// <summary>The settings of the last object that was made for this one.</summary>
    private Dictionary<ConfigFollower, FollowedData>? _sources;

    private static IEqualityComparer<(ConfigFollower, string)> Comparer { get; } =
        EqualityComparer<(ConfigFollower Follower, string Key)>.Create(
            (x, y) => x.Follower == y.Follower && string.Equals(x.Key, y.Key, StringComparison.OrdinalIgnoreCase),
            pair => StringComparer.OrdinalIgnoreCase.GetHashCode(pair.Key)
        );

    /// <summary>
    /// The settings that this object is made from. They are those of its first read, so it never mixes two releases.
    /// </summary>
    public FollowedData SnapshotOf(ConfigFollower follower)
    {
        if (!_snapshots.TryGetValue(follower, out var data))
        {
            _snapshots.Add(follower, data = follower.Data);
        }

        return data;
    }

    public void AddKey(ConfigFollower follower, string key) => _keys.Add((follower, key));

    public void AddSection(ConfigFollower follower, string? path) => _sections.Add((follower, path ?? ""));

    public IEnumerable<string> KeysOf(ConfigFollower follower) =>
        _keys.Where(read => read.Follower == follower).Select(static read => read.Key);

    public void NoteSourcesOf(ReadSet inner) => _sources = inner._snapshots;

    /// <summary>Tells each follower that an object keeps what it has read.</summary>
    /// <param name="first">The reads of that object. These may be those of a later copy.</param>
    public void NoteKept(ReadSet first)
    {
        foreach (var (follower, key) in _keys)
        {
            follower.Keys.NoteKept(first._sources?.GetValueOrDefault(follower) ?? follower.Data, key);
        }
    }

    public void UnionWith(ReadSet other)
    {
        _keys.UnionWith(other._keys);
        _sections.UnionWith(other._sections);
    }

    public bool IsTouchedBy(ConfigFollower follower, IReadOnlySet<string> changedKeys)
    {
        foreach (var key in changedKeys)
        {
            if (_keys.Contains((follower, key)) || _sections.Contains((follower, "")))
            {
                return true;
            }
            // Listing the children of the key, or of one of its sections, counts as reading the key.
            for (var end = key.Length; end > 0; end = key.LastIndexOf(':', end - 1))
            {
                if (_sections.Contains((follower, key[..end])))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
