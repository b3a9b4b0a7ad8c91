using Grpc.Core;

namespace Concord.Engines;

/// <summary>
/// Limits the old versions that a server leaves in an etcd. Its automatic compaction goes by time or by revisions, so
/// large writes would fill it, and then it refuses the writes of all programs. Thread-safe.
/// </summary>
/// <param name="keptBytes">A revision is compacted only after so much was written since.</param>
/// <param name="compact">Compacts the history before a revision.</param>
internal sealed class EtcdHistory(long keptBytes, Func<long, Task> compact)
{
    /// <summary>
    /// Twice as much may stay, and etcd frees its space late. Its default quota is 2 GiB. With usual writes, its own
    /// compaction comes first.
    /// </summary>
    public const long KeptBytes = 128 << 20;

    /// <summary>About what etcd stores with a version besides its value.</summary>
    private const int VersionBytes = 128;

    private readonly Lock _lock = new();
    private long _mark;
    private long _sinceMark;
    private volatile string? _failure;

    /// <summary>Why the last compaction has failed; null if it has not.</summary>
    public string? Failure => _failure;

    /// <summary>It does not wait for a compaction, because a leader shows no sign of life while it waits.</summary>
    public void Written(int bytes, long revision)
    {
        long old;
        lock (_lock)
        {
            _sinceMark += bytes + VersionBytes;
            if (_mark > 0 && _sinceMark < keptBytes)
            {
                return;
            }

            (old, _mark, _sinceMark) = (_mark, revision, 0);
        }

        if (old > 0)
        {
            _ = CompactAsync(old);
        }
    }

    private async Task CompactAsync(long revision)
    {
        try
        {
            await compact(revision).ConfigureAwait(false);
            _failure = null;
        }
        catch (RpcException error)
        {
            // This code means that somebody else has compacted the revision.
            _failure = error.StatusCode == StatusCode.OutOfRange ? null : error.Status.Detail;
        }
        catch (ObjectDisposedException)
        {
            // The server no longer uses this store.
        }
    }
}
