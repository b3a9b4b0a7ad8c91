using System.Buffers;
using System.Buffers.Binary;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// Collects frames for one write to a connection. A frame has the u32 length of the payload, the u32 CRC-32C of the
/// payload (both little-endian) and the payload. The checksum is needed because the checksum of TCP misses about one
/// damaged packet in ten million, and no damaged data may reach the log.
/// </summary>
internal sealed class FrameBuffer : IBufferWriter<byte>
{
    public const int HeaderBytes = 8;

    /// <summary>
    /// Enough for the largest message: a full AppendEntries has 1 MiB and one more entry, and snapshot chunks are
    /// smaller. It bounds the memory that a receiver allocates for a damaged length.
    /// </summary>
    public const int PayloadBytesMax = 24 << 20;

    /// <summary>A buffer that has grown beyond this is released after use.</summary>
    private const int KeptBytes = 1 << 20;

    private byte[] _bytes = new byte[16 << 10];
    private int _frameStart = -1;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public void Begin()
    {
        _frameStart = Length;
        GetSpan(HeaderBytes);
        Length += HeaderBytes;
    }

    public void End()
    {
        var payload = _bytes.AsSpan(_frameStart + HeaderBytes, Length - _frameStart - HeaderBytes);
        if (payload.Length > PayloadBytesMax)
        {
            throw new InvalidOperationException(
                $"a message of {payload.Length} bytes exceeds the limit of {PayloadBytesMax}"
            );
        }

        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(_frameStart), payload.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(_bytes.AsSpan(_frameStart + sizeof(int)), Crc32C.Compute(payload));
        _frameStart = -1;
    }

    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > KeptBytes)
        {
            _bytes = new byte[16 << 10];
        }
    }

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(Length);
    }

    private void Reserve(int sizeHint)
    {
        var needed = Length + Math.Max(sizeHint, 1);
        if (needed > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(needed, checked(2 * _bytes.Length)));
        }
    }
}
