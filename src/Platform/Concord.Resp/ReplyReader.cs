using System.Buffers.Text;

namespace Concord.Resp;

/// <summary>Reads answers of both versions, for clients.</summary>
public static class ReplyReader
{
    /// <summary>The deepest nesting of answers. The entries of a stream have four levels.</summary>
    private const int DepthMax = 16;

    /// <summary>The most values in one answer. No hash of a configuration has more.</summary>
    private const int ItemsMax = 1_000_000;

    /// <summary>The length of the next answer in bytes. 0 if it is not complete.</summary>
    /// <exception cref="RespProtocolException">The bytes are not an answer.</exception>
    public static int Measure(ReadOnlySpan<byte> bytes) => Measure(bytes, out _);

    /// <inheritdoc cref="Measure(ReadOnlySpan{byte})"/>
    /// <param name="items">The values in all its lists, including nested ones.</param>
    public static int Measure(ReadOnlySpan<byte> bytes, out long items)
    {
        var (position, due) = (0, 1L);
        items = 0;
        while (due > 0)
        {
            if (!TryReadHead(bytes, ref position, out var head))
            {
                return 0;
            }

            due += head.Items - 1;
            items += head.Items;
            if (items > ItemsMax)
            {
                throw new RespProtocolException($"the answer has more than {ItemsMax} values");
            }

            position += head.Bytes;
            if (position > bytes.Length)
            {
                return 0;
            }
        }

        return position;
    }

    /// <param name="bytes">Complete, as <see cref="Measure(ReadOnlySpan{byte})"/> has found out.</param>
    /// <exception cref="RespProtocolException">The bytes are not a valid answer.</exception>
    public static RespValue Read(ReadOnlyMemory<byte> bytes)
    {
        var position = 0;
        return Read(bytes, ref position, 0);
    }

    /// <param name="Bytes">The length of a bulk string with the end of its line. 0 for others.</param>
    private readonly record struct Head(byte Sign, int Start, int Length, int Bytes, int Items);

    private static RespValue Read(ReadOnlyMemory<byte> bytes, ref int position, int depth)
    {
        if (depth > DepthMax || !TryReadHead(bytes.Span, ref position, out var head))
        {
            throw new RespProtocolException(
                depth > DepthMax ? "the answer is nested too deeply" : "the answer is cut off"
            );
        }

        switch (head.Sign)
        {
            case (byte)'*' or (byte)'~' or (byte)'%' or (byte)'>' when head.Items >= 0 && !IsNull(bytes.Span, head):
                var items = new RespValue[head.Items];
                for (var i = 0; i < items.Length; i++)
                {
                    items[i] = Read(bytes, ref position, depth + 1);
                }

                return new(head.Sign == (byte)'>' ? RespKind.Push : RespKind.Many, default, items);
            case (byte)'$' or (byte)'=' or (byte)'!' when head.Bytes > 0:
                var value = bytes.Slice(position, head.Bytes - 2);
                position += head.Bytes;
                return new(
                    head.Sign == (byte)'!' ? RespKind.Error : RespKind.Value,
                    head.Sign == (byte)'=' && value.Length >= 4 ? value[4..] : value,
                    []
                );
            case (byte)'-':
                return new(RespKind.Error, bytes.Slice(head.Start, head.Length), []);
            case (byte)'+' or (byte)':' or (byte)',' or (byte)'#' or (byte)'(':
                return new(RespKind.Value, bytes.Slice(head.Start, head.Length), []);
            default:
                return RespValue.Null;
        }
    }

    private static bool IsNull(ReadOnlySpan<byte> bytes, Head head) => bytes[head.Start] == (byte)'-';

    /// <summary>Reads the line that an answer begins with.</summary>
    private static bool TryReadHead(ReadOnlySpan<byte> bytes, ref int position, out Head head)
    {
        head = default;
        var length = bytes[position..].IndexOf("\r\n"u8);
        if (length < 0)
        {
            return false;
        }

        var sign = length == 0 ? (byte)0 : bytes[position];
        var text = length == 0 ? default : bytes.Slice(position + 1, length - 1);
        var (size, items) = sign switch
        {
            (byte)'+' or (byte)'-' or (byte)':' or (byte)',' or (byte)'#' or (byte)'(' or (byte)'_' => (0, 0),
            (byte)'$' or (byte)'=' or (byte)'!' => (Number(text) is >= 0 and var count ? count + 2 : 0, 0),
            (byte)'*' or (byte)'~' or (byte)'>' => (0, Math.Max(0, Number(text))),
            (byte)'%' => (0, 2 * Math.Max(0, Number(text))),
            _ => throw new RespProtocolException("the answer is not Redis' protocol"),
        };
        head = new(sign, position + 1, length - 1, size, items);
        position += length + 2;
        return true;
    }

    private static int Number(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out int number, out var used) && used == text.Length && number < 1 << 30
            ? number
            : throw new RespProtocolException("a length is not a number");
}
