using Concord.Raft;

namespace Concord.Storage;

/// <summary>Opens a data directory. It reads and checks everything before it changes anything.</summary>
internal sealed class StorageRecovery(
    IDisk disk,
    MemberIdentity identity,
    StorageOptions options,
    SnapshotReading? reading
)
{
    private const string DamagedSuffix = ".damaged";

    private readonly List<string> _notices = [];

    public ReplicaStorage Run(IDisposable directoryLock, out StoredState recovered)
    {
        disk.CreateDirectory(SegmentName.Directory);
        disk.CreateDirectory(SnapshotName.Directory);
        var snapshots = new SnapshotStore(disk, identity);
        MemberIdentity? found = MemberFile.TryRead(disk);
        CheckIdentity(found);
        List<SegmentName> segments = LogReader.List(disk);
        IReadOnlyList<LogPosition> files = snapshots.List();
        if (found is null && segments.Count == 0 && files.Count == 0)
        {
            return SetUp(directoryLock, snapshots, out recovered);
        }

        if (segments.Count == 0)
        {
            throw new StorageDamagedException(
                SegmentName.Directory,
                0,
                "there is no segment of the log, though this is not a new data directory."
            );
        }

        var check = new SnapshotCheck(snapshots, files, reading);
        LogContents log = LogReader.Read(disk, identity, segments, files.Count > 0 ? files[0].Index : LogIndex.Zero);
        SnapshotChoice choice = SnapshotChoice.Make(check, files, log);
        if (choice.Position.Index < log.Replay.DataAfter)
        {
            log = LogReader.Read(disk, identity, segments, choice.Position.Index);
        }

        HardState hardState = CheckedHardState(log, options);
        if (found is null)
        {
            CheckUnused(log, files);
        }

        RemoveTemporaries();
        Tidy(log, choice);
        LogStore store = OpenLog(log, choice);
        if (found != identity)
        {
            MemberFile.Write(disk, identity);
        }

        recovered = new StoredState(
            choice.Metadata,
            hardState,
            log.Replay.EntriesAfter(choice.Position.Index),
            _notices
        );
        return new ReplicaStorage(disk, directoryLock, store, snapshots)
        {
            StoresCommitBeyondSnapshot = options.StoresCommitBeyondSnapshot,
        };
    }

    private ReplicaStorage SetUp(IDisposable directoryLock, SnapshotStore snapshots, out StoredState recovered)
    {
        RemoveTemporaries();
        LogSegment first = LogStore.CreateFirst(disk, identity, options);
        MemberFile.Write(disk, identity);
        var store = new LogStore(disk, identity, options, first, new LogTail([], 0, LogIndex.Zero, default, default));
        recovered = new StoredState(null, default, [], _notices);
        return new ReplicaStorage(disk, directoryLock, store, snapshots)
        {
            StoresCommitBeyondSnapshot = options.StoresCommitBeyondSnapshot,
        };
    }

    private void CheckIdentity(MemberIdentity? found)
    {
        if (found is not null && (found.ClusterId != identity.ClusterId || found.MemberId != identity.MemberId))
        {
            throw new StorageMismatchException(
                $"The data directory belongs to member '{found.Name}' "
                    + $"({found.MemberId:x}) of cluster {found.ClusterId:x}, but "
                    + $"this is member '{identity.Name}' ({identity.MemberId:x}) "
                    + $"of cluster {identity.ClusterId:x}. Give every "
                    + "member its own data directory."
            );
        }
    }

    // A commit index is stored together with the entries that it covers, or after them. Existing logs have one
    // exception: a received snapshot with the commit index of entries that followed a moment later. A crash
    // in that moment left a log without any entry after the snapshot. These entries were not acknowledged, and the
    // leader sends them again.
    private static HardState CheckedHardState(LogContents log, StorageOptions options)
    {
        LogReplay replay = log.Replay;
        if (replay.HardState.Commit <= replay.Last)
        {
            return replay.HardState;
        }

        if (
            replay.Last == replay.Snapshot.Index
            && replay.Start == replay.Last.Next
            && !options.StoresCommitBeyondSnapshot
        )
        {
            return replay.HardState with { Commit = replay.Last };
        }

        throw new StorageDamagedException(
            log.Segments[^1].Path,
            Sector.Offset(log.LastScan.End),
            $"the log ends at entry {replay.Last}, but entry {replay.HardState.Commit} was known to be committed."
        );
    }

    // The identity file is written last when a directory is set up. If it is missing, the log must be new.
    private static void CheckUnused(LogContents log, IReadOnlyList<LogPosition> files)
    {
        if (log.Segments.Count > 1 || log.LastScan.End > 1 || files.Count > 0)
        {
            throw new StorageDamagedException(
                MemberFile.Path,
                0,
                "it is missing, though the data directory holds data. Put the file back."
            );
        }
    }

    private void RemoveTemporaries()
    {
        foreach (string directory in (string[])[SegmentName.Directory, SnapshotName.Directory])
        {
            foreach (string name in disk.List(directory))
            {
                if (name.EndsWith(SegmentName.TemporarySuffix, StringComparison.Ordinal))
                {
                    disk.Delete($"{directory}/{name}");
                }
            }
        }
    }

    private void Tidy(LogContents log, SnapshotChoice choice)
    {
        foreach (SegmentName leftover in log.Leftovers)
        {
            disk.Delete(leftover.Path);
            _notices.Add($"Removed '{leftover.Path}', which a snapshot had made unnecessary before the last stop.");
        }

        foreach (LogPosition orphan in choice.Orphans)
        {
            disk.Delete(SnapshotName.Path(orphan));
            _notices.Add(
                $"Removed '{SnapshotName.Path(orphan)}', which was received but not yet adopted before the last stop."
            );
        }

        foreach ((LogPosition position, StorageDamagedException error) in choice.Damaged)
        {
            string path = SnapshotName.Path(position);
            disk.Rename(path, path + DamagedSuffix);
            _notices.Add(
                $"Skipped '{path}', damaged at byte {error.Offset}: "
                    + $"{error.Found} Renamed it to '{path}{DamagedSuffix}'."
            );
        }

        disk.FlushDirectory(SegmentName.Directory);
        disk.FlushDirectory(SnapshotName.Directory);
        disk.FlushDirectory("");
    }

    private LogStore OpenLog(LogContents log, SnapshotChoice choice)
    {
        SegmentHeader header = log.LastHeader;
        IDiskFile file = disk.Open(header.Name.Path, writable: true);
        CutTail(log, file);
        uint salt = Sector.Salt(identity, header.Name.Sequence);
        MakeDurable(file, salt, log.LastScan);
        var segment = new LogSegment(file, header, salt, log.LastScan.End);
        var store = new LogStore(
            disk,
            identity,
            options,
            segment,
            new LogTail(
                [.. log.Segments.Take(log.Segments.Count - 1)],
                log.Replay.Chain,
                log.Replay.Last,
                log.Replay.HardState,
                log.Replay.Snapshot
            )
        );
        if (choice.Position.Index < log.Replay.Snapshot.Index)
        {
            store.FallBackTo(choice.Position);
            string start = choice.Metadata is null ? "the first entry of the log" : $"the one at {choice.Position}";
            _notices.Add(
                $"The log continues the snapshot at {log.Replay.Snapshot}, which is missing or damaged; "
                    + $"starting from {start}. "
                    + "The log has every entry since, so nothing is lost."
            );
        }

        return store;
    }

    // Batches that a killed process has left may be only in the cache of the operating system, but count as durable
    // from now on. A flush alone does not ensure that: after a failed flush, Linux marks pages as written although they
    // are not on the disk, and the next flush skips them. So the bytes are written again before the flush.
    private static void MakeDurable(IDiskFile file, uint salt, SegmentScan scan)
    {
        const int PieceSectors = 128;
        var piece = new byte[PieceSectors * Sector.Size];
        for (int first = scan.Flushed; first < scan.End; first += PieceSectors)
        {
            int count = Math.Min(PieceSectors, scan.End - first);
            Span<byte> bytes = piece.AsSpan(0, count * Sector.Size);
            file.Read(bytes, Sector.Offset(first));
            for (int i = 0; i < count; i++)
            {
                // The cache may have dropped such a page since the scan. Later writes would then follow a hole.
                if (Sector.Examine(bytes.Slice(i * Sector.Size, Sector.Size), salt, first + i) != SectorState.Valid)
                {
                    throw new DiskException(
                        $"'{file.Path}' changed at byte {Sector.Offset(first + i)} while it was read. "
                            + "Check the disk, then start the server again."
                    );
                }
            }

            file.Write(bytes, Sector.Offset(first));
        }

        file.Flush();
    }

    private void CutTail(LogContents log, IDiskFile file)
    {
        SegmentScan scan = log.LastScan;
        long bytes = Sector.Offset(log.LastHeader.CapacitySectors);
        if (file.Length < bytes)
        {
            _notices.Add(
                $"'{file.Path}' had lost unused bytes at its end ({file.Length} of {bytes} were left); "
                    + $"they were allocated again."
            );
            file.Preallocate(bytes);
            file.Flush();
        }

        if (scan.DirtyEnd == scan.End)
        {
            return;
        }

        LogSegment.Wipe(file, scan.End, scan.DirtyEnd);
        _notices.Add(
            $"Cut a torn tail: "
                + $"'{file.Path}' at byte {Sector.Offset(scan.End)}, {Sector.Offset(scan.DirtyEnd - scan.End)} bytes "
                + "of a write that was never acknowledged."
        );
    }
}
