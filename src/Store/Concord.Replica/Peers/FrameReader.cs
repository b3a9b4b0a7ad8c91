using System.Buffers.Binary;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>The received bytes are damaged, or the other side does not speak the peer protocol.</summary>
internal sealed class PeerProtocolException(string message) : IOException(message);

/// <summary>
/// Reads frames from a connection and blocks until they are there. <see cref="FrameBuffer"/> describes their layout.
/// </summary>
internal sealed class FrameReader(Stream stream)
{
    private byte[] _buffer = new byte[64 << 10];
    private int _start;
    private int _end;

    /// <summary>A whole frame is in the buffer, so that the next read does not block.</summary>
    public bool HasFrame =>
        _end - _start >= FrameBuffer.HeaderBytes
        && _end - _start - FrameBuffer.HeaderBytes >= BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start));

    /// <summary>
    /// Reads the next frame. The payload is valid until the next call. False at the end of the connection.
    /// </summary>
    /// <param name="bytesMax">A longer frame is refused before memory is allocated for it.</param>
    /// <exception cref="PeerProtocolException">The frame is damaged or incomplete.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> payload, int bytesMax = FrameBuffer.PayloadBytesMax)
    {
        payload = default;
        if (!Fill(FrameBuffer.HeaderBytes))
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start));
        if (length < 0 || length > bytesMax)
        {
            throw new PeerProtocolException(
                $"a frame has the impossible length {length}; does another program connect to the peer port?"
            );
        }

        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(_buffer.AsSpan(_start + sizeof(int)));
        if (!Fill(FrameBuffer.HeaderBytes + length))
        {
            throw new PeerProtocolException("the connection ended in the middle of a frame");
        }

        payload = _buffer.AsMemory(_start + FrameBuffer.HeaderBytes, length);
        _start += FrameBuffer.HeaderBytes + length;
        if (Crc32C.Compute(payload.Span) != checksum)
        {
            throw new PeerProtocolException("a frame's checksum is wrong: the network or a machine damages data");
        }

        return true;
    }

    /// <summary>False if the connection ended before the first byte.</summary>
    private bool Fill(int count)
    {
        if (_end - _start >= count)
        {
            return true;
        }

        if (_buffer.Length - _start < count)
        {
            var target = count > _buffer.Length ? new byte[Math.Max(count, 2 * _buffer.Length)] : _buffer;
            _buffer.AsSpan(_start, _end - _start).CopyTo(target);
            (_buffer, _end, _start) = (target, _end - _start, 0);
        }

        while (_end - _start < count)
        {
            var read = stream.Read(_buffer, _end, _buffer.Length - _end);
            if (read == 0)
            {
                return _end > _start
                    ? throw new PeerProtocolException("the connection ended in the middle of a frame")
                    : false;
            }

            _end += read;
        }

        return true;
    }
}
