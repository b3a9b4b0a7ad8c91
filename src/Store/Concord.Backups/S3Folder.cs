using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;
using Amazon.S3.Model;
using Amazon.S3.Transfer;
using Concord.Storage;

namespace Concord.Backups;

/// <summary>Only this type and its client use Amazon's SDK, so that nothing else loads it.</summary>
internal sealed class S3Folder(S3Address address) : BackupFolder
{
    /// <summary>A transfer may take any time while it makes progress.</summary>
    private static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    private S3Client? _client;

    /// <summary>The timeout ends the request that aborts a multipart upload, which takes no token.</summary>
    private S3Client Client => _client ??= S3Client.For(address, 5 * StallMax);

    public override string AddressOf(string name) => address + name;

    public override IReadOnlyList<BackupFile> List(CancellationToken cancellation)
    {
        var files = new List<BackupFile>();
        var request = new ListObjectsV2Request
        {
            BucketName = address.Bucket,
            Prefix = address.Prefix,
            Delimiter = "/",
        };
        do
        {
            var page = Call("list", "", stall => Client.ListObjectsV2Async(request, stall.Token), cancellation);
            foreach (var found in page.S3Objects ?? [])
            {
                files.Add(new(found.Key[address.Prefix.Length..], found.Size ?? 0));
            }

            request.ContinuationToken = page.NextContinuationToken;
        } while (!string.IsNullOrEmpty(request.ContinuationToken));

        return files;
    }

    public override void Put(string name, string localFile, CancellationToken cancellation)
    {
        Call("write", name, UploadAsync, cancellation);

        async Task<TransferUtilityUploadResponse> UploadAsync(CancellationTokenSource stall)
        {
            // Hashing and encrypting more parts at once would take the processors from clients.
            using var transfer = new TransferUtility(Client, new() { ConcurrentServiceRequests = 1 });
            var request = new TransferUtilityUploadRequest
            {
                BucketName = address.Bucket,
                Key = address.Prefix + name,
                FilePath = localFile,
            };
            request.UploadProgressEvent += (_, _) => stall.CancelAfter(StallMax);
            return await transfer.UploadWithResponseAsync(request, stall.Token).ConfigureAwait(false);
        }
    }

    public override SnapshotReader Open(string name, CancellationToken cancellation)
    {
        var key = address.Prefix + name;
        var response = Call(
            "read",
            name,
            stall => Client.GetObjectAsync(address.Bucket, key, stall.Token),
            cancellation
        );
        return SnapshotFile.Open(new Download(this, name, response, cancellation));
    }

    public override void Delete(string name, CancellationToken cancellation)
    {
        var key = address.Prefix + name;
        Call("delete", name, stall => Client.DeleteObjectAsync(address.Bucket, key, stall.Token), cancellation);
    }

    public override void Dispose()
    {
        _client?.Dispose();
        base.Dispose();
    }

    private T Call<T>(
        string verb,
        string name,
        Func<CancellationTokenSource, Task<T>> call,
        CancellationToken cancellation
    )
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stall.CancelAfter(StallMax);
        try
        {
            return call(stall).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The SDK's errors have no common base, and it passes on those of the network and of credential sources.
            cancellation.ThrowIfCancellationRequested();
            var (failure, cause) = Explain(error);
            var where = address.Endpoint?.Authority ?? address.Region;
            throw new BackupException($"Could not {verb} '{AddressOf(name)}' at {where}: {cause}", error)
            {
                Failure = failure,
            };
        }
    }

    private static (BackupFailure, string) Explain(Exception error) =>
        error switch
        {
            AmazonServiceException { StatusCode: HttpStatusCode.NotFound } => (BackupFailure.NotFound, error.Message),
            AmazonServiceException { StatusCode: HttpStatusCode.Forbidden } => (BackupFailure.Denied, error.Message),
            AmazonServiceException => (BackupFailure.Other, error.Message),
            OperationCanceledException => (BackupFailure.Unreachable, "No answer for a minute."),
            HttpRequestException or IOException or SocketException => (
                BackupFailure.Unreachable,
                error.GetBaseException().Message
            ),

            // The SDK's own message does not say why STS has not given the role.
            AmazonClientException { InnerException: { } inner } when Explain(inner) is var (failure, cause) => (
                failure,
                $"{error.Message}: {cause}"
            ),

            // Some stores serve a prefix as an object without a checksum, which the SDK cannot parse.
            ArgumentOutOfRangeException => (
                BackupFailure.Other,
                $"{error.Message} If this is a prefix, 'concord snapshot list' shows its files."
            ),
            _ => (BackupFailure.Other, error.Message),
        };

    /// <summary>A snapshot is read once from start to end, so a download needs no temporary file.</summary>
    private sealed class Download(
        S3Folder folder,
        string name,
        GetObjectResponse response,
        CancellationToken cancellation
    ) : IDiskFile
    {
        private readonly byte[] _piece = new byte[64 << 10];
        private long _position;

        public string Path => name;

        public long Length => response.ContentLength;

        public int Read(Span<byte> buffer, long offset)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(offset, _position);
            while (!buffer.IsEmpty && Receive(Math.Min(buffer.Length, _piece.Length)) is > 0 and var count)
            {
                _piece.AsSpan(0, count).CopyTo(buffer);
                buffer = buffer[count..];
                _position += count;
            }

            return (int)(_position - offset);
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset) => throw new NotSupportedException();

        public void Preallocate(long length) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public void Dispose() => response.Dispose();

        private int Receive(int most) =>
            folder.Call(
                "read",
                name,
                stall => response.ResponseStream.ReadAsync(_piece, 0, most, stall.Token),
                cancellation
            );
    }
}
