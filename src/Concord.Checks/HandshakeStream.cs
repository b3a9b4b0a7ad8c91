using System.Net.Sockets;

namespace Concord.Checks;

/// <summary>
/// The stream below the TLS of a check. The TLS library keeps up to forty times the size of the target's certificates,
/// outside of the heap. So a long handshake goes on only when its check has a place for that.
/// </summary>
internal sealed class HandshakeStream(Socket socket, Func<Task> takePlace) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>A handshake with a usual chain of certificates has less than half of this.</summary>
    private const int ShortBytes = 16 << 10;

    private long _readBytes;
    private volatile bool _isEstablished;

    /// <summary>The handshake has ended, or the connection has none.</summary>
    public void EndHandshake() => _isEstablished = true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        if (!_isEstablished && (_readBytes += count) > ShortBytes)
        {
            await takePlace().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return count;
    }
}
