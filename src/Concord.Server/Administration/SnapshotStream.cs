using System.Buffers;
using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Storage;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Server.Administration;

/// <summary>
/// Sends the whole state as it was at one entry, while writes continue. It encodes one part after the other, as fast as
/// the client reads them. The flow control of the stream limits the speed.
/// </summary>
internal static class SnapshotStream
{
    private const int PieceBytes = 256 << 10;

    /// <summary>
    /// Old versions stay in memory until the copy was read. A client that stops reading must not keep them forever.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(30);

    public static async Task SendAsync(
        IStore store,
        IStoreMaintenance maintenance,
        IServerStreamWriter<SaveSnapshotResponse> output,
        CancellationToken cancellation
    )
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limited.CancelAfter(TimeLimit);
        using var export = await maintenance.ExportAsync(limited.Token).ConfigureAwait(false);
        using var outgrown = export.Outgrown.Register(limited.Cancel);
        if (export.IsEmpty)
        {
            throw AdministrationErrors.NothingToSave();
        }

        try
        {
            var writer = new BackupWriter<SaveSnapshotResponse>(output, maintenance, store.Time, limited);
            await writer.WriteAsync(new() { Header = HeaderOf(store.Status, export) }).ConfigureAwait(false);
            var source = new KeySpaceSnapshotWriter(export.View);
            var piece = new ArrayBufferWriter<byte>(PieceBytes);
            var (bytes, checksum) = (0L, 0U);
            for (var goesOn = true; goesOn; )
            {
                goesOn = source.WriteNext(piece, PieceBytes);
                bytes += piece.WrittenCount;
                checksum = Crc32C.Append(checksum, piece.WrittenSpan);
                if (piece.WrittenCount > 0)
                {
                    // The message was sent when the call returns, so the buffer can be used again.
                    await writer
                        .WriteAsync(new() { Data = UnsafeByteOperations.UnsafeWrap(piece.WrittenMemory) })
                        .ConfigureAwait(false);
                }

                piece.ResetWrittenCount();
            }

            await writer
                .WriteAsync(
                    new()
                    {
                        End = new() { Bytes = bytes, Crc32C = checksum },
                    }
                )
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw AdministrationErrors.SnapshotOvertaken();
        }
        catch (StoreException error)
        {
            throw AdministrationErrors.Of(error, "Save the snapshot again.");
        }
    }

    private static SnapshotHeader HeaderOf(StoreStatus status, IStateExport export) =>
        new()
        {
            ClusterId = status.ClusterId,
            MemberId = status.MemberId,
            MemberName = status.MemberName,
            Index = export.Index,
            Term = export.Term,
            Revision = export.View.Revision,
            CompactedRevision = export.View.CompactedRevision,
            SizeHint = export.View.SizeBytes,
            Membership = ByteString.CopyFrom(export.EncodeMembership()),
        };
}
