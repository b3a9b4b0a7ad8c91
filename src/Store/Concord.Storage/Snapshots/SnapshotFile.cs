using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// A snapshot outside a data directory: a backup of a cluster's state. It has the same format as the snapshots inside,
/// so its header names the cluster and its members.
/// </summary>
public static class SnapshotFile
{
    /// <summary>
    /// Starts a backup under the name "<paramref name="name"/>.tmp". <see cref="SnapshotWriter.Commit"/> gives it its
    /// final name and replaces an earlier file of that name.
    /// </summary>
    /// <param name="disk">The directory of the file.</param>
    /// <param name="writer">The member that writes its state.</param>
    public static SnapshotWriter Create(IDisk disk, string name, SnapshotMetadata metadata, MemberIdentity writer)
    {
        string temporary = name + SnapshotName.TemporarySuffix;
        if (disk.Exists(temporary))
        {
            disk.Delete(temporary);
        }

        return new SnapshotWriter(disk, "", temporary, name, metadata, writer);
    }

    /// <summary>Opens a backup of any cluster.</summary>
    /// <exception cref="StorageDamagedException">The file is not a snapshot, or it is damaged.</exception>
    /// <exception cref="StorageMismatchException">Another version of the program wrote it.</exception>
    public static SnapshotReader Open(IDisk disk, string name) => Open(disk.Open(name, writable: false));

    /// <summary>The reader owns the file, and reads it once from start to end.</summary>
    public static SnapshotReader Open(IDiskFile file) => new(file, expected: null, identity: null);
}
