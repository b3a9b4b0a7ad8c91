namespace Concord.Http.Http2;

/// <summary>
/// A header block that Kestrel has received. It stands for all blocks that differ from it only in the deadline and in
/// the id of the trace. These change with each call, and the bypass uses neither.
/// </summary>
public sealed class KnownBlock
{
    /// <summary>The length of a shorter value takes one byte. Its first bit says how the value is encoded.</summary>
    private const int LengthMask = 0x7f;

    /// <summary>One for the deadline and one for the trace. The values of repeated fields must be equal.</summary>
    private const int GapsMax = 2;

    private readonly byte[] _bytes;

    /// <summary>The values that may differ, with their lengths.</summary>
    private readonly Range[] _gaps = [];

    public KnownBlock(ReadOnlySpan<byte> block, int stream)
    {
        (_bytes, Stream) = (block.ToArray(), stream);
        for (var fields = new HeaderFields(block); _gaps.Length < GapsMax && fields.MoveNext(); )
        {
            if (
                fields is { Name: { } name, Value: { Length: < LengthMask } value }
                && MayDiffer(block.Slice(name.Start, name.Length), name.IsHuffman)
            )
            {
                _gaps = [.. _gaps, (name.Start + name.Length)..(value.Start + value.Length)];
            }
        }
    }

    /// <summary>A stream that Kestrel has received with this block.</summary>
    public int Stream { get; set; }

    /// <summary>Null until the handler of that stream has named it.</summary>
    public IBypassMethod? Method { get; set; }

    private static ReadOnlySpan<byte> HuffmanTimeout => [0x9a, 0xca, 0xc8, 0xb2, 0x4d, 0x49, 0x4f, 0x6a, 0x7f];

    private static ReadOnlySpan<byte> HuffmanTraceParent => [0x4d, 0x83, 0x21, 0x6b, 0x1d, 0x85, 0xa9, 0x3f];

    public bool Matches(ReadOnlySpan<byte> block)
    {
        Index start = 0;
        foreach (var gap in _gaps)
        {
            var same = _bytes.AsSpan(start..gap.Start);
            if (block.Length <= same.Length || !block.StartsWith(same))
            {
                return false;
            }

            var length = block[same.Length] & LengthMask;
            var end = same.Length + 1 + length;
            if (length == LengthMask || end > block.Length)
            {
                return false;
            }

            block = block[end..];
            start = gap.End;
        }

        return block.SequenceEqual(_bytes.AsSpan(start..));
    }

    /// <summary>The bytes of a block that matches. They are copied only if they can differ.</summary>
    public byte[] Keep(ReadOnlySpan<byte> block) => _gaps.Length == 0 ? _bytes : block.ToArray();

    private static bool MayDiffer(ReadOnlySpan<byte> name, bool isHuffman) =>
        name.SequenceEqual(isHuffman ? HuffmanTimeout : "grpc-timeout"u8)
        || name.SequenceEqual(isHuffman ? HuffmanTraceParent : "traceparent"u8);
}
