namespace Concord.Api.Redis;

/// <summary>
/// Keys that the next transaction depends on, with the versions of what they held when WATCH named them.
/// </summary>
internal sealed class WatchedKeys
{
    /// <summary>Each key is checked again when the transaction runs.</summary>
    public const int CountMax = 1024;

    private Dictionary<byte[], string> _versions = new(KeyBytes.Comparer);

    /// <summary>What they take in memory, at most.</summary>
    public long Bytes => _versions.Count * (HashNames.BytesMax + 128L);

    /// <summary>False if there are too many. A key that is there already keeps its version.</summary>
    public bool TryAdd(ReadOnlySpan<byte> key, string version)
    {
        if (key.Length > HashNames.BytesMax)
        {
            // This key can never exist.
            return true;
        }

        var versions = _versions.GetAlternateLookup<ReadOnlySpan<byte>>();
        return versions.ContainsKey(key) || (_versions.Count < CountMax && versions.TryAdd(key, version));
    }

    /// <summary>A transaction has ended, whether it ran or not. Its conditions end with it.</summary>
    public IReadOnlyDictionary<byte[], string> Take()
    {
        var versions = _versions;
        if (versions.Count > 0)
        {
            _versions = new(KeyBytes.Comparer);
        }

        return versions;
    }
}
