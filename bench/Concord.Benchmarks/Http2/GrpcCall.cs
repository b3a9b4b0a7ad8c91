using System.Buffers.Binary;

namespace Concord.Benchmarks.Http2;

/// <summary>One call on a connection. The connection's reader runs both callbacks, one at a time.</summary>
internal abstract class GrpcCall
{
    private const int PrefixBytes = 5;

    // Used only if a message is spread over several frames.
    private byte[] _partial = [];
    private int _partialLength;

    // Belongs to the connection and is guarded by its lock.
    internal ReceiveWindow Window;

    internal int StreamId { get; private set; }

    internal int SendWindow { get; set; }

    internal bool IsOver { get; set; }

    protected abstract void OnMessage(ReadOnlySpan<byte> message);

    protected internal abstract void OnEnd(GrpcStatus status);

    internal void Begin(int streamId, int sendWindow)
    {
        StreamId = streamId;
        SendWindow = sendWindow;
        IsOver = false;
        Window = default;
        _partialLength = 0;
    }

    internal void OnData(ReadOnlySpan<byte> data)
    {
        // Only the rest of a divided message is copied, and not the whole messages behind it.
        while (_partialLength > 0 && !data.IsEmpty)
        {
            var length = _partialLength < PrefixBytes ? 0 : BinaryPrimitives.ReadInt32BigEndian(_partial.AsSpan(1));
            var count = Math.Min(data.Length, PrefixBytes + length - _partialLength);
            Keep(data[..count]);
            data = data[count..];
            _partialLength -= Take(_partial.AsSpan(0, _partialLength));
        }

        Keep(data[Take(data)..]);
    }

    private int Take(ReadOnlySpan<byte> data)
    {
        var used = 0;
        while (data.Length - used >= PrefixBytes)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(data[(used + 1)..]);
            if (data.Length - used - PrefixBytes < length)
            {
                break;
            }

            OnMessage(data.Slice(used + PrefixBytes, length));
            used += PrefixBytes + length;
        }

        return used;
    }

    private void Keep(ReadOnlySpan<byte> data)
    {
        if (_partialLength + data.Length > _partial.Length)
        {
            Array.Resize(ref _partial, Math.Max((_partialLength + data.Length) * 2, 1024));
        }

        data.CopyTo(_partial.AsSpan(_partialLength));
        _partialLength += data.Length;
    }
}
