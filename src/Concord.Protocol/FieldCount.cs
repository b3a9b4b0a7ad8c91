using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Concord.Protocol;

/// <summary>Counts the fields of an encoded message.</summary>
internal static class FieldCount
{
    /// <summary>The parser refuses deeper messages.</summary>
    private const int DepthMax = 100;

    /// <summary>So many bytes of packed numbers count as a field. Their list may take eight times their size.</summary>
    private const int PackedBytes = 4;

    /// <summary>It counts up to the first fault, which the parser will report.</summary>
    public static long Of(ReadOnlySequence<byte> message, MessageDescriptor type, int depth = 0)
    {
        var reader = new SequenceReader<byte>(message);
        var count = 0L;
        while (!reader.End)
        {
            count++;
            var tag = ReadNumber(ref reader);
            var form = WireFormat.GetTagWireType(tag);
            var length = form switch
            {
                WireFormat.WireType.LengthDelimited => ReadNumber(ref reader),
                WireFormat.WireType.Fixed32 => 4u,
                WireFormat.WireType.Fixed64 => 8u,
                _ => 0u,
            };
            var content = reader.UnreadSequence.Slice(0, Math.Min(length, reader.Remaining));
            reader.Advance(content.Length);
            if (form == WireFormat.WireType.Varint)
            {
                ReadNumber(ref reader);
                continue;
            }

            count += type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) switch
            {
                { FieldType: FieldType.Message } field => depth < DepthMax
                    ? Of(content, field.MessageType, depth + 1)
                    : 0,
                { IsRepeated: true, FieldType: not (FieldType.String or FieldType.Bytes) } => content.Length
                    / PackedBytes,
                _ => 0,
            };
        }

        return count;
    }

    /// <summary>The lower 32 bits of a varint.</summary>
    private static uint ReadNumber(ref SequenceReader<byte> reader)
    {
        var number = 0u;
        for (var shift = 0; reader.TryRead(out var octet); shift += 7)
        {
            number |= shift < 32 ? (uint)(octet & 0x7f) << shift : 0;
            if (octet < 0x80)
            {
                break;
            }
        }

        return number;
    }
}
