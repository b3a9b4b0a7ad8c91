using System.Security.Cryptography;
using Concord.Api.Errors;
using Concord.EtcdBackend;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Protocol.Etcd;
using Concord.Settings;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// Sends the state at one entry as a database file of etcd, while writes continue. It first computes the layout, and
/// then encodes one part after the other, as fast as the client reads them. The hash that the tools of etcd need comes
/// at the end. As in etcd, it sends the data of this member, also without a majority.
/// </summary>
internal static class BackendStream
{
    /// <summary>This is the size that etcd uses. Some clients accept no messages above 4 MiB.</summary>
    private const int PieceBytes = 32 << 10;

    /// <summary>The objects that a backup makes for a lease, a role of a user, or a permission.</summary>
    private const long EntryBytes = 128;

    /// <summary>The same for a user or a role, with the copies of its name and password hash.</summary>
    private const long AccountBytes = 1024;

    /// <summary>
    /// Old versions stay in memory until the copy was read. A client that stops reading must not keep them forever.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(30);

    /// <summary>Estimates what a backup keeps: a list of the keys, and all leases, users and roles encoded.</summary>
    public static long KeptBytes(KeySpaceView view) =>
        (IntPtr.Size * view.KeyCount)
        + (EntryBytes * view.LeaseCount)
        + view.Auth.Users.Values.Sum(static user => AccountBytes + (EntryBytes * user.Roles.Count))
        + view.Auth.Roles.Values.Sum(static role =>
            AccountBytes
            + role.Permissions.Sum(static one => EntryBytes + (2L * (one.Range.Start.Length + one.Range.End.Length)))
        );

    public static async Task SendAsync(
        IStoreMaintenance store,
        ICluster cluster,
        TimeProvider time,
        IServerStreamWriter<SnapshotResponse> output,
        CancellationToken cancellation
    )
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limited.CancelAfter(TimeLimit);
        try
        {
            using var export = await store.ExportAsync(limited.Token).ConfigureAwait(false);
            using var outgrown = export.Outgrown.Register(limited.Cancel);
            if (export.IsEmpty)
            {
                throw EtcdErrors.NothingToSave();
            }

            var database = new BackendWriter(StateOf(cluster, export), limited.Token);
            await SendAsync(database, new(output, store, time, limited)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw EtcdErrors.SnapshotTooSlow();
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    private static async Task SendAsync(BackendWriter database, BackupWriter<SnapshotResponse> output)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var left = database.FileBytes;
        foreach (var written in database.Pieces(PieceBytes))
        {
            for (var rest = written; !rest.IsEmpty; )
            {
                var piece = rest[..Math.Min(rest.Length, PieceBytes)];
                rest = rest[piece.Length..];
                left -= piece.Length;
                sha.AppendData(piece.Span);

                // The message was sent when the call returns, so the buffer can be used again.
                await output.WriteAsync(Answer(left, UnsafeByteOperations.UnsafeWrap(piece))).ConfigureAwait(false);
            }
        }

        await output.WriteAsync(Answer(0, ByteString.CopyFrom(sha.GetHashAndReset()))).ConfigureAwait(false);
    }

    private static SnapshotResponse Answer(long left, ByteString blob) =>
        new()
        {
            RemainingBytes = (ulong)left,
            Blob = blob,
            Version = ServerVersion.Answer.EtcdCluster,
        };

    private static BackendState StateOf(ICluster cluster, IStateExport export)
    {
        var members = cluster.Members.Select(member => new BackendMember(
            member.Id,
            member.Name,
            member.PeerUrls,
            member.ClientUrls,
            member.IsLearner
        ));
        return new(
            export.View,
            (ulong)export.Index,
            (ulong)export.Term,
            [.. members],
            BackendRights.Of(export.View.Auth)
        );
    }
}
