using System.Runtime.CompilerServices;
using Concord.Mvcc.Spilling;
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

    private const int VersionsAtOnce = Prefetch.VersionsAtOnce;

    /// <summary>Spilled versions are copies, and their values may be long.</summary>
    private const int SpilledBytesAtOnce = 64 << 10;

    /// <summary>The versions of the present keys that were not visited yet. The oldest one is on top.</summary>
    private readonly Stack<VersionRef>[] _keys =
    [
        .. Enumerable.Range(0, KeysAtOnce).Select(static _ => new Stack<VersionRef>()),
    ];

    /// <summary>The versions of the present key beyond <see cref="DepthMax"/>.</summary>
    private readonly Stack<VersionRef> _older = new();
    private readonly (KeyVersion Version, bool IsOldest)[] _visits = new (KeyVersion, bool)[VersionsAtOnce];
    private readonly (VersionRef Version, int Key)[] _walks = new (VersionRef, int)[KeysAtOnce];
    private readonly KeyVersion[] _visited = new KeyVersion[VersionsAtOnce];
    private readonly Dictionary<SpillRun, RunReader> _readers = [];
    private KeyTreeCursor _cursor = new(tree, KeyRange.All);
    private int _keyCount;
    private int _key;
    private bool _isOldest = true;

    /// <summary>The next few versions, or none at the end. They are valid until the next call.</summary>
    public ArraySegment<(KeyVersion Version, bool IsOldest)> Next()
    {
        var (count, spilledBytes) = (0, 0);
        while (count < VersionsAtOnce && spilledBytes < SpilledBytesAtOnce && (_key < _keyCount || CollectNextKeys()))
        {
            var versions = _keys[_key];
            if (_isOldest && versions.Count == DepthMax)
            {
                CollectBefore(versions.Peek());
            }

            // If a trim has freed the version, the caller sees that by the horizon.
            var next = _older.TryPop(out var older) ? older : versions.Pop();
            if ((next.InMemory ?? ReaderOf(next.Run!).Read(next.Index)) is { } version)
            {
                _visited[count] = version;
                _visits[count++] = (version, _isOldest);
                spilledBytes += next.InMemory is null ? version.Length : 0;
            }

            _isOldest = versions.Count == 0;
            _key += _isOldest ? 1 : 0;
        }

        _ = Prefetch.Load(_visited.AsSpan(0, count));
        return new(_visits, 0, count);
    }

    private RunReader ReaderOf(SpillRun run) =>
        _readers.TryGetValue(run, out var reader) ? reader : _readers[run] = new(run);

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
                if (History.Before(version, compactedRevision) is { Exists: true } previous)
                {
                    walks[left++] = (previous, key);
                }
            }

            walks = walks[..left];
        }

        return _keyCount > 0;
    }

    private void CollectBefore(VersionRef version)
    {
        while (History.Before(version, compactedRevision) is { Exists: true } previous)
        {
            _older.Push(version = previous);
        }
    }

    /// <inheritdoc cref="Prefetch.Load"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static long LoadPrevious(ReadOnlySpan<(VersionRef Version, int Key)> walks)
    {
        var sum = 0L;
        foreach (var (version, _) in walks)
        {
            sum += version.Previous.ModRevision;
        }

        return sum;
    }
}
