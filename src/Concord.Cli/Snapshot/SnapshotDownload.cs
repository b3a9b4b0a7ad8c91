using System.Runtime.CompilerServices;
using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Snapshot;

/// <summary>
/// A copy of a cluster's state while it is downloaded. Read <see cref="ReadAsync"/> to the end, then dispose it.
/// </summary>
internal sealed class SnapshotDownload : IDisposable
{
    private readonly AsyncServerStreamingCall<SaveSnapshotResponse> _call;

    private SnapshotDownload(AsyncServerStreamingCall<SaveSnapshotResponse> call, SnapshotHeader header) =>
        (_call, Header) = (call, header);

    /// <summary>The cluster, the member and the revision that the copy is from.</summary>
    public SnapshotHeader Header { get; }

    /// <summary>The server's summary of what it has sent. It is set when everything was read.</summary>
    public SnapshotEnd? End { get; private set; }

    /// <summary>
    /// The data, in pieces of any size. Each piece is valid until the next one is read. If the stream ends too early,
    /// this throws an exception.
    /// </summary>
    /// <exception cref="ConcordException">The server or the connection failed, or it ended too early.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        while (await _call.ResponseStream.MoveNext(cancellationToken))
        {
            var part = _call.ResponseStream.Current;
            if (part.PartCase == SaveSnapshotResponse.PartOneofCase.End)
            {
                End = part.End;
            }
            else
            {
                yield return part.Data.Memory;
            }
        }

        if (End is null)
        {
            throw new ConcordUnavailableException("The server ended the backup before it was complete.", null);
        }
    }

    public void Dispose() => _call.Dispose();

    /// <summary>The copy comes from the first endpoint that answers.</summary>
    /// <param name="local">True: its own data, even without a leader. False: every acknowledged write.</param>
    public static async Task<SnapshotDownload> BeginAsync(ConcordClient client, bool local, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            var call = client.Cluster.SaveSnapshot(new() { Local = local }, cancellationToken: stop);
            try
            {
                return await call.ResponseStream.MoveNext(stop) && call.ResponseStream.Current.Header is { } header
                    ? new(call, header)
                    : throw new ConcordUnavailableException(
                        "The server did not begin the backup with its header.",
                        null
                    );
            }
            catch (ConcordUnavailableException) when (attempt < client.Options.Endpoints.Count)
            {
                // The copy has not begun, so another endpoint can do it.
                call.Dispose();
            }
            catch
            {
                call.Dispose();
                throw;
            }
        }
    }
}
