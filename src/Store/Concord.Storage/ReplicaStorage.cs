using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// The data directory of one replica, with "member.json", "log/" and "snapshots/". This class decides in which order
/// snapshots are adopted and old files are removed. Entries and hard state go straight to <see cref="Log"/>.
/// </summary>
public sealed class ReplicaStorage : IDisposable
{
    /// <summary>
    /// The newest snapshot, and one to fall back to. The log keeps every entry since the older one, and all entries
    /// while there is only one.
    /// </summary>
    private const int SnapshotsKept = 2;

    /// <summary>An empty file. See <see cref="WasForced"/>.</summary>
    private const string ForcedMark = "forced";

    private readonly IDisk _disk;
    private readonly IDisposable _lock;

    internal ReplicaStorage(IDisk disk, IDisposable directoryLock, LogStore log, SnapshotStore snapshots)
    {
        _disk = disk;
        _lock = directoryLock;
        Log = log;
        Snapshots = snapshots;
    }

    /// <summary>See <see cref="StorageOptions.StoresCommitBeyondSnapshot"/>.</summary>
    internal bool StoresCommitBeyondSnapshot { get; init; }

    public IDisk Disk => _disk;

    public LogStore Log { get; }

    public SnapshotStore Snapshots { get; }

    /// <summary>
    /// True if the last start made this member the only one of its cluster (<c>--force-new-cluster</c>).
    /// </summary>
    public bool WasForced
    {
        get => _disk.Exists(ForcedMark);
        set
        {
            if (value == WasForced)
            {
                return;
            }

            if (value)
            {
                _disk.Create(ForcedMark).Dispose();
            }
            else
            {
                _disk.Delete(ForcedMark);
            }

            _disk.FlushDirectory("");
        }
    }

    /// <summary>
    /// Opens a data directory, or sets up an empty one. Whatever a crash can leave behind is repaired, and reported in
    /// <see cref="StoredState.Notices"/>.
    /// </summary>
    /// <param name="reading">Loads the newest snapshot while the log is read. Null: the snapshot is only
    /// checked.</param>
    /// <exception cref="StorageDamagedException">Acknowledged data may be lost. Nothing was changed.</exception>
    /// <exception cref="StorageMismatchException">The directory belongs to another member or cluster, or another
    /// version of the program wrote it.</exception>
    /// <exception cref="DiskInUseException">Another process has it open.</exception>
    /// <exception cref="DiskException">The operating system reported an error.</exception>
    public static ReplicaStorage Open(
        IDisk disk,
        MemberIdentity identity,
        StorageOptions options,
        out StoredState recovered,
        SnapshotReading? reading = null
    )
    {
        IDisposable directoryLock = disk.Lock("lock");
        try
        {
            return new StorageRecovery(disk, identity, options, reading).Run(directoryLock, out recovered);
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Adopts a committed snapshot of this member's own state: the replica starts from it from now on, and files that
    /// are no longer needed are removed. If a newer snapshot was installed in the meantime, this one is not adopted.
    /// </summary>
    public void AdoptSnapshot(LogPosition snapshot)
    {
        if (snapshot.Index > Log.Snapshot.Index)
        {
            Log.RecordSnapshot(snapshot);
            Log.Flush();
        }

        if (Adopted().Count >= SnapshotsKept)
        {
            RemoveOld(SnapshotsKept, _disk.DeleteGradually, Log.Written.KeptFrom);
        }
    }

    /// <summary>
    /// Adopts a committed snapshot from another member: the replica starts from it from now on. The whole log is
    /// dropped, and the hard state becomes durable in the same step. The call may be repeated if the entries that
    /// follow did not fit on the disk.
    /// </summary>
    /// <param name="hardState">Its commit index may belong to an entry after the snapshot that is not written yet. In
    /// that case the index of the snapshot is stored, because after a crash the log must not claim entries that it does
    /// not hold.</param>
    public void InstallSnapshot(LogPosition snapshot, HardState hardState)
    {
        if (snapshot != Log.Snapshot)
        {
            Log.ResetTo(
                snapshot,
                hardState.Commit > snapshot.Index && !StoresCommitBeyondSnapshot
                    ? hardState with
                    {
                        Commit = snapshot.Index,
                    }
                    : hardState
            );
            Log.Flush();
        }

        // The log before this snapshot does not lead to it, so there is nothing to fall back to.
        RemoveOld(kept: 1, _disk.Delete);
    }

    /// <summary>
    /// Makes room on a full disk: removes the older snapshot and the entries that only it needs, after checking the
    /// newest snapshot. Returns the number of removed files.
    /// </summary>
    public int RemoveFallback()
    {
        if (Log.Snapshot.Index == LogIndex.Zero)
        {
            return 0;
        }

        try
        {
            Snapshots.Verify(Log.Snapshot);
        }
        catch (DiskException error)
        {
            // Unlike a failed flush, this need not end the member.
            throw new StorageDamagedException(SnapshotName.Path(Log.Snapshot), 0, error.Message);
        }

        Log.Flush();
        return RemoveOld(kept: 1, _disk.Delete);
    }

    public void Dispose()
    {
        Log.Dispose();
        _lock.Dispose();
    }

    /// <summary>The snapshots up to the one in the log, newest first. Newer ones are not adopted yet.</summary>
    private List<LogPosition> Adopted() =>
        [.. Snapshots.List().Where(position => position.Index <= Log.Snapshot.Index)];

    private int RemoveOld(int kept, Action<string> delete, LogIndex? neededFrom = null)
    {
        List<LogPosition> adopted = Adopted();
        kept = Math.Min(kept, adopted.Count);
        if (kept == 0)
        {
            return 0;
        }

        LogIndex first = adopted[kept - 1].Index.Next;
        int removed = Log.DropBefore(neededFrom < first ? neededFrom.Value : first, delete);
        if (adopted.Count == kept)
        {
            return removed;
        }

        foreach (LogPosition position in adopted[kept..])
        {
            delete(SnapshotName.Path(position));
        }

        _disk.FlushDirectory(SnapshotName.Directory);
        return removed + adopted.Count - kept;
    }
}
