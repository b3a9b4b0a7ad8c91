using System.Buffers.Binary;

namespace Concord.Transport.Streams;

/// <summary>The header of an HTTP/2 frame (RFC 9113, section 4.1).</summary>
internal readonly record struct FrameHeader(int Length, byte Type, byte Flags, int Stream)
{
    public bool IsData => Type == 0;

    public bool IsHeaders => Type == 1;

    public bool IsReset => Type == 3;

    /// <summary>The sender ends its side of the stream.</summary>
    public bool IsLast => IsReset || ((IsData || IsHeaders) && (Flags & 1) != 0);
}

/// <summary>Finds the frames in one direction of a connection. Not thread-safe.</summary>
/// <param name="skip">The bytes before the first frame.</param>
internal sealed class FrameScanner(int skip)
{
    private readonly byte[] _header = new byte[9];
    private int _headerRead;
    private int _left = skip;

    /// <summary>Takes bytes up to the end of the present frame, and returns their number.</summary>
    /// <param name="frame">The header that these bytes complete, or null.</param>
    public int Take(ReadOnlySpan<byte> bytes, out FrameHeader? frame)
    {
        frame = null;
        var ofHeader = _left > 0 ? 0 : Math.Min(bytes.Length, _header.Length - _headerRead);
        bytes[..ofHeader].CopyTo(_header.AsSpan(_headerRead));
        if ((_headerRead += ofHeader) == _header.Length)
        {
            (_headerRead, _left) = (0, BinaryPrimitives.ReadInt32BigEndian(_header) >>> 8);
            var stream = BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(5)) & int.MaxValue;
            frame = new(_left, _header[3], _header[4], stream);
        }

        var ofPayload = Math.Min(_left, bytes.Length - ofHeader);
        _left -= ofPayload;
        return ofHeader + ofPayload;
    }
}
