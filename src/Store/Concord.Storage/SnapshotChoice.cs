using Concord.Raft;

namespace Concord.Storage;

/// <summary>The snapshot file that a replica starts from.</summary>
/// <param name="Orphans">Files that were received but not adopted before a crash, so the log does not know
/// them.</param>
/// <param name="Damaged">Files that cannot be used, with the reasons.</param>
internal sealed record SnapshotChoice(
    SnapshotMetadata? Metadata,
    IReadOnlyList<LogPosition> Orphans,
    IReadOnlyList<(LogPosition Position, StorageDamagedException Error)> Damaged
)
{
    public LogPosition Position => Metadata is null ? default : new LogPosition(Metadata.Index, Metadata.Term);

    /// <summary>
    /// Chooses the newest intact file that the log continues without a gap. If the newest file is damaged or missing,
    /// it chooses the one before, or no file if the log still has its first entry. Nothing is lost, because the log has
    /// all later entries.
    /// </summary>
    /// <exception cref="StorageDamagedException">The log needs a snapshot that is damaged or missing.</exception>
    public static SnapshotChoice Make(SnapshotCheck check, IReadOnlyList<LogPosition> files, LogContents log)
    {
        LogReplay replay = log.Replay;
        var orphans = new List<LogPosition>();
        var damaged = new List<(LogPosition, StorageDamagedException Error)>();
        foreach (LogPosition file in files)
        {
            if (IsOrphan(file, replay))
            {
                orphans.Add(file);
                continue;
            }

            if (replay.Start > file.Index.Next)
            {
                break;
            }

            try
            {
                return new SnapshotChoice(check.Verify(file), orphans, damaged);
            }
            catch (StorageDamagedException error)
            {
                damaged.Add((file, error));
            }
        }

        if (replay.Start == new LogIndex(1))
        {
            return new SnapshotChoice(null, orphans, damaged);
        }

        if (damaged.Count > 0)
        {
            throw damaged[0].Error;
        }

        if (replay.Snapshot.Index > LogIndex.Zero)
        {
            throw new StorageDamagedException(
                SnapshotName.Path(replay.Snapshot),
                0,
                "the log continues this snapshot, but the file is missing."
            );
        }

        throw new StorageDamagedException(
            log.Segments[0].Path,
            0,
            $"the log begins at entry {replay.Start}, and no snapshot contains the earlier entries."
        );
    }

    private static bool IsOrphan(LogPosition file, LogReplay replay) =>
        file.Index == replay.Snapshot.Index
            ? file.Term != replay.Snapshot.Term
            : file.Index > replay.Snapshot.Index && !replay.Holds(file);
}
