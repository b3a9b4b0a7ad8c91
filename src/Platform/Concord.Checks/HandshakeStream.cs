using System.Net.Sockets;
using Concord.Admission;

namespace Concord.Checks;

/// <summary>
/// The stream below the TLS of a check. The TLS library keeps up to forty times the size of the target's certificates,
/// outside of the heap. So a long handshake goes on only when its check has a permit for that.
/// The stream also limits what a check reads, with or without TLS.
/// </summary>
/// <param name="handshakes">The TLS library holds one of its permits while it works on what it has read.</param>
internal sealed class HandshakeStream(Socket socket, Func<Task> admitLong, FairScheduler handshakes, string host)
    : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>A handshake with a usual chain of certificates has less than half of this.</summary>
    private const int ShortBytes = 16 << 10;

    /// <summary>
    /// More than the longest certificates, headers and body of a check together. The HTTP library has no limit for
    /// frames that it ignores.
    /// </summary>
    private const int ReadBytesMax = 256 << 10;

    /// <summary>After the handshake, the libraries work on at most this much before other work can run.</summary>
    private const int PartBytes = 4 << 10;

#pragma warning disable CA2213 // It has no timer, and a read may use it after the disposal.
    private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213
    private long _readBytes;
    private Permit? _permit;
    private volatile bool _isEstablished;

    /// <summary>The handshake has ended, or the connection has none.</summary>
    public void EndHandshake()
    {
        _isEstablished = true;
        ReleasePermit();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_readBytes > ReadBytesMax)
        {
            throw new IOException($"the target sent more than {ReadBytesMax >> 10} KiB");
        }

        if (_isEstablished && !buffer.IsEmpty)
        {
            // Reads from a fast target never wait, so its check would keep the thread.
            await Task.Yield();
            buffer = buffer[..Math.Min(buffer.Length, PartBytes)];
        }

        var read = base.ReadAsync(buffer, cancellationToken);
        if (!read.IsCompleted)
        {
            ReleasePermit();
        }

        var count = await read.ConfigureAwait(false);
        _readBytes += count;
        if (!_isEstablished && _readBytes > ShortBytes)
        {
            ReleasePermit();
            await admitLong().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        if (count > 0)
        {
            await AcquirePermitAsync().ConfigureAwait(false);
        }

        return count;
    }

    /// <summary>A target can make the library repeat a cookie of 20 KB, and then read none of it.</summary>
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        var write = base.WriteAsync(buffer, cancellationToken);
        var waits = !write.IsCompleted;
        if (waits)
        {
            ReleasePermit();
        }

        await write.ConfigureAwait(false);
        if (waits)
        {
            // The library may have read certificates already.
            await AcquirePermitAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask AcquirePermitAsync()
    {
        if (!_isEstablished && Volatile.Read(ref _permit) is null)
        {
            Interlocked.Exchange(ref _permit, await handshakes.AcquireAsync(host, _closed.Token).ConfigureAwait(false));
            if (_closed.IsCancellationRequested)
            {
                ReleasePermit();
                throw new OperationCanceledException(_closed.Token);
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _closed.Cancel();
            ReleasePermit();
        }

        base.Dispose(disposing);
    }

    private void ReleasePermit() => Interlocked.Exchange(ref _permit, null)?.Dispose();
}
