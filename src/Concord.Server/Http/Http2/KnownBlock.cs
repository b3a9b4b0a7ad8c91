using System.Runtime.CompilerServices;

namespace Concord.Server.Http.Http2;

/// <summary>
/// A header block that Kestrel has received. It stands for all blocks that differ from it only in the value of the
/// deadline, because that is different for each call.
/// </summary>
internal sealed class KnownBlock
{
    /// <summary>gRPC allows eight digits and a unit. One byte with their number comes before them.</summary>
    private const int DeadlineBytesMax = 10;

    private const int LengthMask = 0x7f;

    private readonly byte[] _bytes;

    /// <summary>The bytes before and after the value of the deadline. Without a deadline, all are before it.</summary>
    private readonly int _before,
        _after;

    public KnownBlock(ReadOnlySpan<byte> block, int stream)
    {
        (_bytes, _before, Stream) = (block.ToArray(), block.Length, stream);
        for (var fields = new HeaderFields(block); fields.MoveNext(); )
        {
            if (
                fields is { Name: { } name, Value: { Length: < DeadlineBytesMax } value }
                && block.Slice(name.Start, name.Length).SequenceEqual(name.IsHuffman ? HuffmanName : PlainName)
            )
            {
                _before = name.Start + name.Length;
                _after = block.Length - value.Start - value.Length;
            }
        }
    }

    /// <summary>A stream that Kestrel has received with this block.</summary>
    public int Stream { get; set; }

    /// <summary>Null until the handler of that stream has named it.</summary>
    public IBypassMethod? Method { get; set; }

    private static ReadOnlySpan<byte> PlainName => "grpc-timeout"u8;

    private static ReadOnlySpan<byte> HuffmanName => [0x9a, 0xca, 0xc8, 0xb2, 0x4d, 0x49, 0x4f, 0x6a, 0x7f];

    private bool HasDeadline => _before < _bytes.Length;

    public bool Matches(ReadOnlySpan<byte> block)
    {
        var between = block.Length - _before - _after;
        var fits = HasDeadline
            ? between is > 0 and <= DeadlineBytesMax && (block[_before] & LengthMask) == between - 1
            : between == 0;
        return fits && block.StartsWith(_bytes.AsSpan(.._before)) && block.EndsWith(_bytes.AsSpan(^_after..));
    }

    /// <param name="block">A block that matches.</param>
    public Deadline DeadlineIn(ReadOnlySpan<byte> block)
    {
        Deadline deadline = default;
        block[_before..^_after].CopyTo(deadline);
        return deadline;
    }

    /// <summary>Writes the block of a call as the client has sent it, and returns its frame.</summary>
    public Frame WriteTo(PooledBytes output, int stream, in Deadline deadline)
    {
        var value = deadline[..(HasDeadline ? 1 + (deadline[0] & LengthMask) : 0)];
        var frame = new Frame(_before + value.Length + _after, FrameType.Headers, FrameOptions.EndHeaders, stream);
        frame.WriteTo(output);
        output.Add(_bytes.AsSpan(.._before));
        output.Add(value);
        output.Add(_bytes.AsSpan(^_after..));
        return frame;
    }

    /// <summary>The encoded value of one call's deadline, with its length.</summary>
    [InlineArray(DeadlineBytesMax)]
    internal struct Deadline
    {
        private byte _first;
    }
}
