using System.Net.Sockets;

namespace Concord.Connectors;

/// <summary>
/// A connection to another store whose reader gives its thread back regularly. Reads do not wait while the store sends
/// fast enough. A store that repeats short messages would otherwise keep a thread of the pool for each connection.
/// </summary>
internal sealed class StoreStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>A usual answer takes fewer reads. One read of HTTP/2 can bring a thousand frames.</summary>
    private const int ReadsPerTurn = 8;

    private int _readsWithoutWait;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_readsWithoutWait == ReadsPerTurn)
        {
            _readsWithoutWait = 0;
            return ReadLaterAsync(buffer, cancellationToken);
        }

        var read = base.ReadAsync(buffer, cancellationToken);
        _readsWithoutWait = read.IsCompleted ? _readsWithoutWait + 1 : 0;
        return read;
    }

    private async ValueTask<int> ReadLaterAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        await Task.Yield();
        return await base.ReadAsync(buffer, cancellation).ConfigureAwait(false);
    }
}
