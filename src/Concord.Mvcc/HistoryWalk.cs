using System.Runtime.CompilerServices;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>Visits the versions of the <see cref="History"/> in key order, the oldest of each key first.</summary>
/// <remarks>
/// The versions of a key lie far apart in memory, and each tells where the next one is. A reader of one key would wait
/// for the memory several times at each version. So the links of several keys are followed in turns, and the values of
/// several versions are loaded together. These waits then overlap.
/// </remarks>
internal sealed class HistoryWalk(KeyTree tree, long compactedRevision)
{
    /// <summary>A processor can load about 16 places of the memory at the same time.</summary>
    private const int KeysAtOnce = 16;

    /// <summary>Older versions are listed for one key at a time, because the quota does not count the lists.</summary>
    internal const int DepthMax = 8192;

    /// <summary>More versions would push the first ones out of the cache before they are read.</summary>
    private const int VersionsAtOnce = 32;

    private const int CacheLineBytes = 64;

    /// <summary>The processor loads the rest of a longer value by itself while it is copied.</summary>
    private const int LoadedBytesMax = 512;

    /// <summary>The versions of the present keys that were not visited yet. The oldest one is on top.</summary>
    private readonly Stack<KeyVersion>[] _keys =
    [
        .. Enumerable.Range(0, KeysAtOnce).Select(static _ => new Stack<KeyVersion>()),
    ];

    /// <summary>The versions of the present key beyond <see cref="DepthMax"/>.</summary>
    private readonly Stack<KeyVersion> _older = new();
    private readonly (KeyVersion Version, bool IsOldest)[] _visits = new (KeyVersion, bool)[VersionsAtOnce];
    private readonly (KeyVersion Version, int Key)[] _walks = new (KeyVersion, int)[KeysAtOnce];
    private KeyTreeCursor _cursor = new(tree, KeyRange.All);
    private int _keyCount;
    private int _key;
    private bool _isOldest = true;

    /// <summary>The next few versions, or none at the end. They are valid until the next call.</summary>
    public ArraySegment<(KeyVersion Version, bool IsOldest)> Next()
    {
        var count = 0;
        while (count < VersionsAtOnce && (_key < _keyCount || CollectNextKeys()))
        {
            var versions = _keys[_key];
            if (_isOldest && versions.Count == DepthMax)
            {
                CollectBefore(versions.Peek());
            }

            _visits[count++] = (_older.TryPop(out var older) ? older : versions.Pop(), _isOldest);
            _isOldest = versions.Count == 0;
            _key += _isOldest ? 1 : 0;
        }

        _ = Load(_visits.AsSpan(0, count));
        return new(_visits, 0, count);
    }

    private bool CollectNextKeys()
    {
        (_key, _keyCount) = (0, 0);
        while (_keyCount < KeysAtOnce && _cursor.Next() is { } newest)
        {
            if (History.Has(newest, compactedRevision))
            {
                _walks[_keyCount] = (newest, _keyCount);
                _keyCount++;
            }
        }

        var walks = _walks.AsSpan(0, _keyCount);
        for (var depth = 0; depth < DepthMax && !walks.IsEmpty; depth++)
        {
            var left = 0;
            _ = LoadPrevious(walks);
            foreach (var (version, key) in walks)
            {
                _keys[key].Push(version);
                if (History.Before(version, compactedRevision) is { } previous)
                {
                    walks[left++] = (previous, key);
                }
            }

            walks = walks[..left];
        }

        return _keyCount > 0;
    }

    private void CollectBefore(KeyVersion version)
    {
        while (History.Before(version, compactedRevision) is { } previous)
        {
            _older.Push(version = previous);
        }
    }

    /// <inheritdoc cref="Load"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static long LoadPrevious(ReadOnlySpan<(KeyVersion Version, int Key)> walks)
    {
        var sum = 0L;
        foreach (var (version, _) in walks)
        {
            sum += version.Previous?.ModRevision ?? 0;
        }

        return sum;
    }

    /// <remarks>The loops are short, because a processor looks only a few hundred instructions ahead.</remarks>
    /// <returns>A number without meaning. The compiler would drop reads whose result is not used.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static long Load(ReadOnlySpan<(KeyVersion Version, bool IsOldest)> visits)
    {
        var sum = 0L;
        foreach (var (version, _) in visits)
        {
            sum += version.KeyLength + version.Stored.Data.Length;
        }

        foreach (var (version, _) in visits)
        {
            var data = version.Stored.Data;
            for (var at = Math.Min(data.Length, LoadedBytesMax) - 1; at >= 0; at -= CacheLineBytes)
            {
                sum += data[at];
            }
        }

        return sum;
    }
}
