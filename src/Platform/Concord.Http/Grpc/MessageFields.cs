using System.Buffers;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Protocol;
using Google.Protobuf;

namespace Concord.Http.Grpc;

/// <summary>
/// Counts the fields of a request before it is parsed. An empty message in a list has two bytes, and its objects take a
/// hundred times as much.
/// </summary>
public static class MessageFields
{
    /// <summary>The fields of such a message are not counted, because the first use of a descriptor is slow.</summary>
    private const int ShortBytes = 256;

    /// <summary>A short text or a small message in a list takes about this much.</summary>
    private const int FieldBytes = 64;

    /// <summary>The objects of so many fields are part of the fixed cost of a call.</summary>
    private const int FewFields = 128;

    /// <summary>The number of fields of each request that has many. The parser does not know the call.</summary>
    private static readonly ConditionalWeakTable<IMessage, StrongBox<int>> Counts = [];

    public static long Most { get; } = ResourceLimits.MessageFields(ProcessLimits.MemoryBytes);

    /// <param name="empty">Any message of the same type.</param>
    public static bool Exceed(ReadOnlySequence<byte> message, IMessage empty, long most) =>
        message.Length > 2 * most && FieldCount.Of(message, empty.Descriptor) > most;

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
        FieldBytes * FieldCount.Of(message, empty.Descriptor);

    /// <summary>Parses a request, and remembers its number of fields for <see cref="BytesOf"/>.</summary>
    public static IMessage Parse(MessageParser parser, ReadOnlySequence<byte> bytes)
    {
        var request = parser.ParseFrom(bytes);
        if (bytes.Length > ShortBytes && FieldCount.Of(bytes, request.Descriptor) is > FewFields and var count)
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
}
