using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Concord.Http.Grpc;
using Grpc.Core;

namespace Concord.Http.Http2;

/// <summary>
/// The frames of a unary gRPC call. The headers of an answer use only the static table of HPACK, because the dynamic
/// one belongs to Kestrel.
/// </summary>
public static class GrpcFrames
{
    /// <summary>Status texts are short sentences. This keeps even a wrong one within one frame.</summary>
    private const int TextBytesMax = 8 << 10;

    /// <summary>Entry 8 is ":status 200", and entry 31 has the name "content-type".</summary>
    private static readonly byte[] Headers = [0x88, 0x0f, 0x10, 0x10, .. "application/grpc"u8];

    private static ReadOnlySpan<byte> Ok => "\0\vgrpc-status\u00010"u8;

    /// <summary>False unless the bytes are exactly one message without compression.</summary>
    public static bool TryReadMessage(ReadOnlySpan<byte> data, out ReadOnlySpan<byte> message)
    {
        message = data[Math.Min(LeanCall.PrefixBytes, data.Length)..];
        return data is [0, _, _, _, _, ..] && BinaryPrimitives.ReadInt32BigEndian(data[1..]) == message.Length;
    }

    public static void WriteHeaders(PooledBytes output, int stream) =>
        Frame.Write(output, FrameType.Headers, FrameOptions.EndHeaders, stream, Headers);

    public static void WriteMessage<TAnswer, TWriter>(PooledBytes output, TAnswer answer, int size)
        where TWriter : IAnswerWriter<TWriter, TAnswer>
    {
        var prefix = output.GetSpan(LeanCall.PrefixBytes + size);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], size);
        output.Advance(LeanCall.PrefixBytes);
        TWriter.Write(answer, size, output);
    }

    public static void WriteTrailers(PooledBytes output, int stream) =>
        Frame.Write(output, FrameType.Headers, FrameOptions.EndHeaders | FrameOptions.EndStream, stream, Ok);

    /// <summary>Writes an answer that has only a status.</summary>
    public static void WriteRefusal(PooledBytes output, int stream, Status status)
    {
        List<byte> block = [.. Headers];
        AddField(block, "grpc-status", ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture));
        if (GrpcMessage.Encode(status.Detail) is { Length: > 0 } text)
        {
            AddField(block, "grpc-message", text[..Math.Min(text.Length, TextBytesMax)]);
        }

        Frame.Write(output, FrameType.Headers, FrameOptions.EndHeaders | FrameOptions.EndStream, stream, [.. block]);
    }

    /// <summary>Adds a field that goes into no table (RFC 7541, section 6.2.2).</summary>
    private static void AddField(List<byte> block, string name, string value)
    {
        block.Add(0);
        AddText(block, name);
        AddText(block, value);
    }

    private static void AddText(List<byte> block, string text)
    {
        const int Prefix = 0x7f;
        block.Add((byte)Math.Min(text.Length, Prefix));
        if (text.Length >= Prefix)
        {
            var rest = text.Length - Prefix;
            for (; rest > 0x7f; rest >>= 7)
            {
                block.Add((byte)(rest | 0x80));
            }

            block.Add((byte)rest);
        }

        block.AddRange(Encoding.ASCII.GetBytes(text));
    }
}
