namespace Concord.Mvcc;

/// <summary>
/// Drops the versions that a compaction at revision C has made unnecessary, a few at a time. It keeps all versions at
/// or above C, and the version below C that was current at C, unless that is a tombstone. (A tombstone exactly at C
/// stays, so that a watch from C sees the deletion.)
/// <para>
/// It finds these versions through the change log, which it reads from the oldest change up to C. Each change there
/// makes the previous version of its key unnecessary, and the trimmer drops that version. A tombstone below C that is
/// the newest version of its key is removed from the tree. A tombstone below C that has a newer version above C stays
/// until the next compaction. It costs little, and reads, hashes and snapshots skip it.
/// </para>
/// </summary>
internal sealed class Trimmer(KeySpaceEditor space)
{
    private long _target = space.CompactedRevision;
    private long _position;
    private bool _running;

    /// <summary>
    /// A fault for the simulator to find: a tombstone is dropped before the version that it deleted, so the key exists
    /// again.
    /// </summary>
    public bool LosesTombstones { get; set; }

    public bool HasWork => _running || _target < space.CompactedRevision;

    public void Run(int changesMax)
    {
        if (!HasWork)
        {
            return;
        }

        if (!_running)
        {
            _running = true;
            _target = space.CompactedRevision;
            _position = space.Log.Start;
            space.Horizon.Advance(_target);
        }

        var log = space.Log.View;
        var keptFrom = log.Find(_target);
        var end = Math.Min(log.End, _position + changesMax);
        for (; _position < end; _position++)
        {
            var change = log[_position];
            if (change.ModRevision > _target)
            {
                break;
            }

            Trim(change);
        }

        _running = _position < log.End && log[_position].ModRevision <= _target;
        space.Log.DropBefore(Math.Min(_position, keptFrom));
    }

    private void Trim(VersionRef change)
    {
        if (
            LosesTombstones
            && change.InMemory is { IsTombstone: true, Previous: { } hidden } lost
            && change.ModRevision < _target
            && space.Tree.Seek(lost.KeySpan) == lost
        )
        {
            space.Tree.Put(hidden);
            space.SizeBytes -= change.SizeBytes;
            return;
        }

        // If revision C has several changes of a key, all of them stay.
        if (change.Previous is { Exists: true } previous && previous.ModRevision < _target)
        {
            space.DropBefore(change);
        }

        // The newest version of a key is never spilled.
        if (
            change.InMemory is { IsTombstone: true } tombstone
            && change.ModRevision < _target
            && space.Tree.Seek(tombstone.KeySpan) == tombstone
        )
        {
            space.Tree.Remove();
            space.SizeBytes -= change.SizeBytes;
        }
    }
}
