using System.Buffers;
using Concord.Mvcc;
using Concord.Storage;

namespace Concord.Backups;

/// <summary>Copies a key space into a snapshot file and back. Progress is in bytes, of a rough total.</summary>
public static class BackupContent
{
    private const int PieceBytes = 256 << 10;

    /// <summary>Writes and commits the file.</summary>
    public static void Write(
        KeySpaceView view,
        SnapshotWriter file,
        Action<long, long>? progress,
        CancellationToken cancellation
    )
    {
        var source = new KeySpaceSnapshotWriter(view);
        var piece = new ArrayBufferWriter<byte>(PieceBytes);
        for (var goesOn = true; goesOn; )
        {
            cancellation.ThrowIfCancellationRequested();
            goesOn = source.WriteNext(piece, PieceBytes);
            file.Write(piece.WrittenSpan);
            piece.ResetWrittenCount();
            progress?.Invoke(file.BodyBytes, view.SizeBytes);
        }

        file.Commit();
    }

    /// <exception cref="StorageDamagedException">The file is damaged.</exception>
    /// <exception cref="BackupException">A newer version has written it.</exception>
    public static KeySpace Read(
        SnapshotReader file,
        long revisionBump,
        bool markCompacted,
        Action<long, long>? progress,
        CancellationToken cancellation
    )
    {
        try
        {
            var content = new KeySpaceSnapshotReader();
            while (file.TryReadChunk(out var chunk))
            {
                cancellation.ThrowIfCancellationRequested();
                content.Feed(chunk.Span);
                progress?.Invoke(file.BodyBytes, file.FileBytes);
            }

            return content.Complete(revisionBump, markCompacted);
        }
        catch (FormatException error)
        {
            throw new BackupException(
                $"The file is not damaged, but this version cannot read it: {error.Message} "
                    + "Use the version that wrote it, or a newer one.",
                error
            );
        }
    }
}
