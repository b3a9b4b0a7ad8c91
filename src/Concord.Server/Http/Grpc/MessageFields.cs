using System.Buffers;
using System.Runtime.CompilerServices;
using Concord.Server.Settings;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Concord.Server.Http.Grpc;

/// <summary>
/// Counts the fields of a request before it is parsed. An empty message in a list has two bytes, and its objects take a
/// hundred times as much.
/// </summary>
internal static class MessageFields
{
    /// <summary>The fields of such a message are not counted, because the first use of a descriptor is slow.</summary>
    private const int ShortBytes = 256;

    /// <summary>The parser refuses deeper messages.</summary>
    private const int DepthMax = 100;

    /// <summary>A short text or a small message in a list takes about this much.</summary>
    private const int FieldBytes = 64;

    /// <summary>So many bytes of packed numbers count as a field. Their list may take eight times their size.</summary>
    private const int PackedBytes = 4;

    /// <summary>The objects of so many fields are part of the fixed cost of a call.</summary>
    private const int FewFields = 128;

    /// <summary>The number of fields of each request that has many. The parser does not know the call.</summary>
    private static readonly ConditionalWeakTable<IMessage, StrongBox<int>> Counts = [];

    /// <summary>The objects of this many fields take about a tenth of the memory.</summary>
    public static long Most { get; } = ProcessLimits.MemoryBytes / 2048;

    /// <param name="empty">Any message of the same type.</param>
    public static bool Exceed(ReadOnlySequence<byte> message, IMessage empty, long most) =>
        message.Length > 2 * most && Count(message, empty.Descriptor, 0) > most;

    /// <summary>
    /// A parser that skips unknown fields. They would take thirty times their size for as long as their call waits.
    /// </summary>
    /// <param name="empty">Any message of the same type.</param>
    public static MessageParser ParserOfKnown(IMessage empty)
    {
        // The generated property needs no descriptor, but trimming may have removed it.
        var parser = empty.GetType().GetProperty("Parser")?.GetValue(null) as MessageParser;
        return (parser ?? empty.Descriptor.Parser).WithDiscardUnknownFields(true);
    }

    /// <summary>The memory that the objects of a request take in addition to its bytes.</summary>
    /// <param name="empty">Any message of the same type.</param>
    public static long ObjectBytes(ReadOnlySequence<byte> message, IMessage empty) =>
        FieldBytes * Count(message, empty.Descriptor, 0);

    /// <summary>Parses a request, and remembers its number of fields for <see cref="BytesOf"/>.</summary>
    public static IMessage Parse(MessageParser parser, ReadOnlySequence<byte> bytes)
    {
        var request = parser.ParseFrom(bytes);
        if (bytes.Length > ShortBytes && Count(bytes, request.Descriptor, 0) is > FewFields and var count)
        {
            Counts.Add(request, new((int)Math.Min(count, Most)));
        }

        return request;
    }

    /// <summary>The memory of a request, which its call keeps until it ends.</summary>
    public static int BytesOf(IMessage request)
    {
        var fields = Counts.TryGetValue(request, out var count) ? count.Value : 0;
        return (int)Math.Min(int.MaxValue, request.CalculateSize() + ((long)FieldBytes * fields));
    }

    /// <summary>It counts up to the first fault, which the parser will report.</summary>
    private static long Count(ReadOnlySequence<byte> message, MessageDescriptor type, int depth)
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
                    ? Count(content, field.MessageType, depth + 1)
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
