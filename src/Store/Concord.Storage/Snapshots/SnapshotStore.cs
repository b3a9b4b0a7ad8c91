using System.Globalization;
using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// The snapshot files of one replica. A file gets its final name only when it is complete and durable. All methods may
/// be called on any thread. <see cref="ReplicaStorage"/> decides when files are adopted and removed.
/// </summary>
public sealed class SnapshotStore
{
    private const string ReceivedSuffix = ".received" + SnapshotName.TemporarySuffix;

    private readonly IDisk _disk;
    private readonly MemberIdentity _identity;
    private int _temporaries;

    internal SnapshotStore(IDisk disk, MemberIdentity identity)
    {
        _disk = disk;
        _identity = identity;
        EndedWhileReceiving = disk.List(SnapshotName.Directory)
            .Any(static name => name.EndsWith(ReceivedSuffix, StringComparison.Ordinal));
    }

    /// <summary>True if the last process left the unfinished file of a snapshot that it was receiving.</summary>
    public bool EndedWhileReceiving { get; }

    /// <summary>
    /// Gets the error if a writer cannot remove its unfinished file. Without it, the writer throws. A replica can go
    /// on, because its next start removes such files.
    /// </summary>
    public Action<DiskException>? NotDeleted { get; set; }

    /// <summary>The snapshots that exist, newest first.</summary>
    public IReadOnlyList<LogPosition> List()
    {
        var found = new List<LogPosition>();
        foreach (string name in _disk.List(SnapshotName.Directory))
        {
            if (SnapshotName.TryParse(name, out LogPosition position))
            {
                found.Add(position);
            }
        }

        found.Reverse(); // names sort by index, then term
        return found;
    }

    /// <summary>Starts to write a snapshot. Several may be written at the same time.</summary>
    public SnapshotWriter Create(SnapshotMetadata metadata, bool isReceived = false)
    {
        string number = Interlocked.Increment(ref _temporaries).ToString(CultureInfo.InvariantCulture);
        return new SnapshotWriter(
            _disk,
            SnapshotName.Directory,
            $"{SnapshotName.Directory}/{number}{(isReceived ? ReceivedSuffix : SnapshotName.TemporarySuffix)}",
            SnapshotName.Path(new(metadata.Index, metadata.Term)),
            metadata,
            _identity,
            NotDeleted
        );
    }

    public SnapshotReader Open(LogPosition position) =>
        new(_disk.Open(SnapshotName.Path(position), writable: false), position, _identity);

    /// <summary>Reads a whole snapshot to check it.</summary>
    /// <exception cref="StorageDamagedException">It is damaged.</exception>
    internal SnapshotMetadata Verify(LogPosition position)
    {
        using SnapshotReader reader = Open(position);
        while (reader.TryReadChunk(out _)) { }

        return reader.Metadata;
    }
}
