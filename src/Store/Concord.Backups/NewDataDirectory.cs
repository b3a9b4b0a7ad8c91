using Concord.Raft;
using Concord.Storage;

namespace Concord.Backups;

/// <summary>
/// Fills the data directory of a member that starts with existing data. It may be a mount point, which cannot be
/// replaced. So the files are written into a subdirectory, and then moved up.
/// </summary>
public sealed class NewDataDirectory(string path)
{
    private const string Staging = "restoring";
    private const string LockFile = "lock";

    /// <summary>In the order of their moves. A server refuses a directory that has only the first one or two.</summary>
    private static readonly string[] Parts = ["snapshots", "log", MemberFile.Path];

    /// <summary>The restored data counts as the first entry of the new cluster's log. All members have it.</summary>
    private static readonly LogPosition First = new(new(1), new(1));

    /// <summary>True if it holds nothing but what a new file system or an interrupted restore has left.</summary>
    public bool IsEmpty =>
        Directory.Exists(path)
            ? !HasData
                && !Directory
                    .EnumerateFileSystemEntries(path)
                    .Select(Path.GetFileName)
                    .Except(["lost+found", LockFile, Staging, .. Parts])
                    .Any()
            : !File.Exists(path);

    private bool HasData => Parts.Any(Has) && !WasPartlyMoved;

    private bool WasPartlyMoved =>
        !Has(MemberFile.Path) && Has($"{Staging}/{MemberFile.Path}") && !Has($"{Staging}/{Parts[0]}");

    /// <exception cref="BackupException">It has a member's data.</exception>
    /// <exception cref="DiskException">It cannot be written, or a server uses it.</exception>
    public void Fill(RestoredMember member, Action<long, long>? progress, CancellationToken cancellation)
    {
        var disk = new FileDisk(path);
        using var directoryLock = disk.Lock(LockFile);
        if (HasData)
        {
            throw new BackupException($"'{path}' has a member's data. Move it away: a restore never overwrites data.");
        }

        foreach (var leftover in Parts.Append(Staging).Where(Has))
        {
            Directory.Delete(Path.Combine(path, leftover), recursive: true);
        }

        var staging = new FileDisk(Path.Combine(path, Staging));
        using (var storage = ReplicaStorage.Open(staging, member.Identity, new(), out _))
        {
            using (var writer = storage.Snapshots.Create(new(First.Index, First.Term, member.Membership)))
            {
                BackupContent.Write(member.View, writer, progress, cancellation);
            }

            storage.InstallSnapshot(First, new(First.Term, MemberId.None, First.Index));
        }

        foreach (var part in Parts)
        {
            Directory.Move(Path.Combine(staging.Root, part), Path.Combine(path, part));
            disk.FlushDirectory("");
        }

        Directory.Delete(staging.Root, recursive: true);
    }

    private bool Has(string name) => Path.Exists(Path.Combine(path, name));
}
