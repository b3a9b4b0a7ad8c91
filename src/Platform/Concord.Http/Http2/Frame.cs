using System.Buffers.Binary;

namespace Concord.Http.Http2;

public enum FrameType : byte
{
    Data = 0,
    Headers = 1,
    Reset = 3,
    Settings = 4,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

[Flags]
public enum FrameOptions : byte
{
    None = 0,

    /// <summary>In settings and pings, the same bit marks the acknowledgement.</summary>
    EndStream = 1,
    EndHeaders = 4,
    Padded = 8,
    Priority = 32,
}

/// <summary>The header of an HTTP/2 frame (RFC 9113, section 4.1).</summary>
/// <param name="Length">The bytes of the payload, which follows the header.</param>
/// <param name="Stream">0 for the connection.</param>
public readonly record struct Frame(int Length, FrameType Type, FrameOptions Flags, int Stream)
{
    public const int HeaderBytes = 9;

    /// <summary>A client sends these bytes before its first frame.</summary>
    public const int PrefaceBytes = 24;

    /// <summary>Every client accepts this length, and Kestrel accepts no more.</summary>
    public const int LengthMax = 16 << 10;

    /// <summary>The bytes of header and payload.</summary>
    public int Size => HeaderBytes + Length;

    /// <summary>Its sender sends nothing more on the stream.</summary>
    public bool EndsStream =>
        Type == FrameType.Reset
        || (Type is FrameType.Headers or FrameType.Data && Flags.HasFlag(FrameOptions.EndStream));

    public static Frame Read(ReadOnlySpan<byte> bytes) =>
        new(
            BinaryPrimitives.ReadInt32BigEndian(bytes) >>> 8,
            (FrameType)bytes[3],
            (FrameOptions)bytes[4],
            ReadNumber(bytes[5..])
        );

    /// <summary>Reads the number of a stream or an increment of a window. Its first bit is reserved.</summary>
    public static int ReadNumber(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;

    /// <summary>Writes a frame whose payload is one number.</summary>
    public static void Write(PooledBytes output, FrameType type, int stream, int number)
    {
        new Frame(sizeof(int), type, FrameOptions.None, stream).WriteTo(output);
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), number);
        output.Advance(sizeof(int));
    }

    public static void Write(
        PooledBytes output,
        FrameType type,
        FrameOptions flags,
        int stream,
        ReadOnlySpan<byte> payload
    )
    {
        new Frame(payload.Length, type, flags, stream).WriteTo(output);
        output.Add(payload);
    }

    public void WriteTo(PooledBytes output)
    {
        WriteTo(output.GetSpan(Size));
        output.Advance(HeaderBytes);
    }

    public void WriteTo(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt32BigEndian(bytes, (Length << 8) | (byte)Type);
        bytes[4] = (byte)Flags;
        BinaryPrimitives.WriteInt32BigEndian(bytes[5..], Stream);
    }
}
