using Concord.Storage;

namespace Concord.Backups;

internal sealed class DirectoryFolder(string path) : BackupFolder
{
    private const int PieceBytes = 1 << 20;

    public override string AddressOf(string name) => Path.GetFullPath(Path.Combine(path, name));

    public override IReadOnlyList<BackupFile> List(CancellationToken cancellation) =>
        Directory.Exists(path)
            ?
            [
                .. new FileDisk(path)
                    .List("")
                    .Select(name => new FileInfo(AddressOf(name)))
                    .Where(static file => file.Exists)
                    .Select(static file => new BackupFile(file.Name, file.Length)),
            ]
            : throw new BackupException($"There is no directory '{path}'.") { Failure = BackupFailure.NotFound };

    public override void Put(string name, string localFile, CancellationToken cancellation)
    {
        var (disk, temporary) = (new FileDisk(path), name + ".tmp");
        try
        {
            using (var source = File.OpenRead(localFile))
            using (var copy = disk.Create(temporary))
            {
                var piece = new byte[PieceBytes];
                while (source.Read(piece) is > 0 and var count)
                {
                    cancellation.ThrowIfCancellationRequested();
                    copy.Write(piece.AsSpan(0, count), source.Position - count);

                    // If the log is on the same device, its flushes must not wait for a whole backup.
                    copy.StartWriteback(source.Position);
                }

                copy.Flush();
            }

            disk.Rename(temporary, name);
            disk.FlushDirectory("");
        }
        finally
        {
            if (disk.Exists(temporary))
            {
                disk.Delete(temporary);
            }
        }
    }

    public override SnapshotReader Open(string name, CancellationToken cancellation) =>
        File.Exists(AddressOf(name))
            ? SnapshotFile.Open(new FileDisk(path), name)
            : throw new BackupException($"There is no file '{AddressOf(name)}'.") { Failure = BackupFailure.NotFound };

    public override void Delete(string name, CancellationToken cancellation) => new FileDisk(path).Delete(name);
}
