using System.Runtime.InteropServices;

namespace Concord.Mvcc.Spilling;

/// <summary>
/// Moves the versions that were replaced first out of the memory. The key space continues meanwhile, and it may also
/// trim. Its content and its size stay the same. A spill that is not completed has no effect. Only one spill of a key
/// space may be in progress.
/// </summary>
public sealed class Spill
{
    private readonly KeySpaceEditor _space;
    private readonly ChangeLogView _log;
    private readonly long _start;
    private readonly long _bytes;

    // These lists have one item for each version: the change that has replaced it, the version itself, its position in
    // the change log, and its index in the run.
    private readonly List<KeyVersion> _changes = [];
    private readonly List<KeyVersion> _versions = [];
    private List<long> _positions = [];
    private ushort[] _indexes = [];
    private long _end;
    private SpillRun? _run;

    private Spill(KeySpaceEditor space, long start, long end, long bytes) =>
        (_space, _log, _start, _end, _bytes) = (space, space.Log.View, start, end, bytes);

    /// <summary>True after <see cref="Write"/> if the versions have filled less than half of a run.</summary>
    public bool IsShort { get; private set; }

    /// <summary>Writes the versions. Any thread may do that. If there are none, the output is freed.</summary>
    public void Write(ISpilledBytes output)
    {
        Collect();
        if (_versions.Count == 0)
        {
            output.Free();
            return;
        }

        _positions = _versions.ConvertAll(_log.PositionOf);
        _run = new(_space.Log.Spilled, SortByKey(), output)
        {
            FirstRevision = _changes[0].ModRevision,
            LastRevision = _changes[^1].ModRevision,
        };
    }

    /// <summary>Drops the written versions from the memory. Only the thread of the key space may do that.</summary>
    public void Complete()
    {
        _space.SpilledTo = _end;
        if (_run is null)
        {
            return;
        }

        var firstAddress = _space.Log.Spilled.Add(_run);
        for (var i = 0; i < _versions.Count; i++)
        {
            var (change, version, position, index) = (_changes[i], _versions[i], _positions[i], _indexes[i]);

            // A trim may have dropped the version meanwhile.
            if (change.PreviousRef.InMemory != version)
            {
                continue;
            }

            // Earlier changes have spilled what they replaced. Only compacted versions from a snapshot can be left.
            if (version.PreviousRef.InMemory is not null)
            {
                _space.DropBefore(version);
            }

            var address = firstAddress + index;
            _run.LinkPrevious(index, version.PreviousAddress);
            _space.Log.Spill(position, address);
            change.LinkSpilled(_space.Log.Spilled, address);
            _space.ReplacedBytes -= version.SizeBytes;
            _space.SpilledBytes += version.SizeBytes;
        }

        _space.Log.FreeDroppedRuns();
    }

    internal static Spill? Begin(KeySpaceEditor space, long revision, long bytes)
    {
        var (start, end) = (Math.Max(space.SpilledTo, space.Log.Start), space.Log.View.Find(revision + 1));
        return start < end && !space.Log.Spilled.IsFull ? new(space, start, end, bytes) : null;
    }

    private void Collect()
    {
        var (position, left) = (_start, _bytes);
        for (; position < _end && left > 0 && _versions.Count < SpilledHistory.RunSizeMax; position++)
        {
            // The change is in memory, because only a later change can replace it.
            var change = _log[position].InMemory!;
            if (change.PreviousRef.InMemory is { } version)
            {
                _changes.Add(change);
                _versions.Add(version);
                left -= version.SizeBytes;
            }
        }

        _end = position;
        IsShort = left > _bytes / 2 && _versions.Count < SpilledHistory.RunSizeMax / 2;
    }

    private KeyVersion[] SortByKey()
    {
        var order = KeyOrder.Of(CollectionsMarshal.AsSpan(_versions));
        _indexes = new ushort[order.Length];
        for (ushort index = 0; index < order.Length; index++)
        {
            _indexes[order[index]] = index;
        }

        return Array.ConvertAll(order, i => _versions[i]);
    }
}
