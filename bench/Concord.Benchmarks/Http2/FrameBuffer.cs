using System.Buffers.Binary;
using Google.Protobuf;

namespace Concord.Benchmarks.Http2;

/// <summary>A buffer for frames that wait to be sent (RFC 9113, section 4). Not safe for several threads.</summary>
internal sealed class FrameBuffer(string scheme)
{
    public const int HeaderBytes = 9;

    /// <summary>The largest payload that every server accepts.</summary>
    public const int PayloadBytesMax = 16384;

    private const int GrpcPrefixBytes = 5;
    private const int HeaderBlockBytesMax = 1024;

    /// <summary>Go's library sends the microseconds that are left of a time limit, so the text varies.</summary>
    private static readonly string[] Deadlines = [.. Enumerable.Range(1, 30).Select(static i => $"{10_000_000 - i}u")];

    private readonly HpackWriter _headers = new();
    private byte[] _bytes = new byte[1024];
    private byte[] _spare = new byte[1024];

    public int Length { get; private set; }

    /// <summary>
    /// If it is set, the calls have the headers of a Go service: this token, a deadline and the name of Go's library.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>False for calls with a token that stay open. They require a leader instead.</summary>
    public bool HasDeadlines { get; set; } = true;

    /// <summary>The calls have the headers of Nacos' Java client before 3.1, each with a priority.</summary>
    public bool IsJava { get; set; }

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Returns the written frames and empties the buffer. The memory is valid until the next call.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var taken = _bytes.AsMemory(0, Length);
        (_bytes, _spare) = (_spare, _bytes);
        Length = 0;
        return taken;
    }

    public void WritePreface() => Preface.CopyTo(Reserve(Preface.Length));

    public void WriteSettings(ReadOnlySpan<(Setting Setting, int Value)> settings)
    {
        const int SettingBytes = sizeof(ushort) + sizeof(int);
        var payload = StartFrame(FrameType.Settings, FrameFlags.None, 0, settings.Length * SettingBytes);
        foreach (var (setting, value) in settings)
        {
            BinaryPrimitives.WriteUInt16BigEndian(payload, (ushort)setting);
            BinaryPrimitives.WriteInt32BigEndian(payload[sizeof(ushort)..], value);
            payload = payload[SettingBytes..];
        }
    }

    public void LimitHeaderTable(uint bytes) => _headers.Limit(bytes);

    public void WriteHeaders(int streamId, string authority, string path)
    {
        Span<byte> block = stackalloc byte[HeaderBlockBytesMax];
        if (IsJava)
        {
            WriteJavaHeaders(streamId, authority, path, block);
            return;
        }

        ReadOnlySpan<(string, string)> headers =
        [
            (":method", "POST"),
            (":scheme", scheme),
            (":path", path),
            (":authority", authority),
            ("content-type", "application/grpc"),
            ("te", "trailers"),
            ("user-agent", Token is null ? "concord-bench" : "concord-bench like grpc-go/1"),
            HasDeadlines ? ("grpc-timeout", Deadlines[streamId / 2 % Deadlines.Length]) : ("hasleader", "true"),
            ("token", Token ?? ""),
        ];
        var length = _headers.Write(Token is null ? headers[..^2] : headers, block);
        WriteFrame(FrameType.Headers, FrameFlags.EndHeaders, streamId, block[..length]);
    }

    /// <summary>The size of a message in DATA frames, without the headers of the frames.</summary>
    public static int MessageBytes(IMessage message) => GrpcPrefixBytes + message.CalculateSize();

    public void WriteMessage(int streamId, IMessage message, int messageBytes, FrameFlags flags) =>
        WriteMessage(StartFrame(FrameType.Data, flags, streamId, messageBytes), message);

    public static void WriteMessage(Span<byte> output, IMessage message)
    {
        output[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(output[1..], output.Length - GrpcPrefixBytes);
        message.WriteTo(output[GrpcPrefixBytes..]);
    }

    public void WriteWindowUpdate(int streamId, int bytes) =>
        BinaryPrimitives.WriteInt32BigEndian(
            StartFrame(FrameType.WindowUpdate, FrameFlags.None, streamId, sizeof(int)),
            bytes
        );

    public void WriteFrame(FrameType type, FrameFlags flags, int streamId, ReadOnlySpan<byte> payload) =>
        payload.CopyTo(StartFrame(type, flags, streamId, payload.Length));

    private void WriteJavaHeaders(int streamId, string authority, string path, Span<byte> block)
    {
        ReadOnlySpan<byte> priority = [0, 0, 0, 0, 0x0f];
        ReadOnlySpan<(string, string)> headers =
        [
            (":authority", authority),
            (":path", path),
            (":method", "POST"),
            (":scheme", scheme),
            ("content-type", "application/grpc"),
            ("te", "trailers"),
            ("user-agent", "grpc-java-netty/1.64.2"),
            ("grpc-accept-encoding", "gzip"),
        ];
        priority.CopyTo(block);
        var length = priority.Length + _headers.Write(headers, block[priority.Length..]);
        WriteFrame(FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.Priority, streamId, block[..length]);
    }

    private Span<byte> StartFrame(FrameType type, FrameFlags flags, int streamId, int length)
    {
        var frame = Reserve(HeaderBytes + length);
        BinaryPrimitives.WriteInt32BigEndian(frame, length << 8);
        frame[3] = (byte)type;
        frame[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(frame[5..], streamId);
        return frame[HeaderBytes..];
    }

    private Span<byte> Reserve(int length)
    {
        if (_bytes.Length - Length < length)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + length));
        }

        var span = _bytes.AsSpan(Length, length);
        Length += length;
        return span;
    }
}
