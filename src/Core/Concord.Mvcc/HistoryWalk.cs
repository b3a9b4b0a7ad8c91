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

    /// <summary>The versions of the present keys that were not visited yet. The oldest one is on top.</summary>
    private readonly Stack<VersionRef>[] _keys =
    [
        .. Enumerable.Range(0, KeysAtOnce).Select(static _ => new Stack<VersionRef>()),
    ];

    /// <summary>The versions of the present key beyond <see cref="DepthMax"/>.</summary>
    private readonly Stack<VersionRef> _older = new();
    private readonly (VersionRef Version, bool IsOldest)[] _visits = new (VersionRef, bool)[VersionsAtOnce];
    private readonly (VersionRef Version, int Key)[] _walks = new (VersionRef, int)[KeysAtOnce];
    private readonly KeyVersion[] _visited = new KeyVersion[VersionsAtOnce];
    private readonly Dictionary<SpillRun, RunReader> _readers = [];
    private KeyTreeCursor _cursor = new(tree, KeyRange.All);
    private int _keyCount;
    private int _key;
    private bool _isOldest = true;

    /// <summary>The next few versions, or none at the end. They are valid until the next call.</summary>
    public ArraySegment<(VersionRef Version, bool IsOldest)> Next()
    {
        var (count, inMemory) = (0, 0);
        while (count < VersionsAtOnce && (_key < _keyCount || CollectNextKeys()))
        {
            var versions = _keys[_key];
            if (_isOldest && versions.Count == DepthMax)
            {
                CollectBefore(versions.Peek());
            }

            var next = _older.TryPop(out var older) ? older : versions.Pop();
            _visits[count++] = (next, _isOldest);
            if (next.InMemory is { } version)
            {
                _visited[inMemory++] = version;
            }

            _isOldest = versions.Count == 0;
            _key += _isOldest ? 1 : 0;
        }

        _ = Prefetch.Load(_visited.AsSpan(0, inMemory));
        return new(_visits, 0, count);
    }

    /// <summary>
    /// Reads a version and its <see cref="VersionHash"/>. The fields are valid until the next call. False if a trim has
    /// freed the version; the horizon shows that too.
    /// </summary>
    public bool TryRead(VersionRef version, out VersionFields fields, out uint hash)
    {
        if (version.Run is { } run && ReaderOf(run).RecordOf(version.Index) is { IsEmpty: false } record)
        {
            return SpillRecord.TryRead(record, version.ModRevision, out fields, out hash)
                ? true
                : throw run.Bytes.ReportDamage();
        }

        var found = version.Read();
        fields = found is null ? default : VersionFields.Of(found);
        hash = VersionHash.Of(fields);
        return found is not null;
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
