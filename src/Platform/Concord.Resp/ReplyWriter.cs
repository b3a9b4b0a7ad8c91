using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Concord.Resp;

/// <summary>
/// Writes answers in version 2 or 3 of the protocol. Version 3 has maps, a null of its own, and messages that answer no
/// command. In version 2 these are arrays.
/// </summary>
/// <param name="output">Receives the bytes.</param>
/// <param name="isVersion3">The choice of the client in HELLO.</param>
public readonly struct ReplyWriter(IBufferWriter<byte> output, bool isVersion3)
{
    /// <summary>The length of an error. It may quote text of the client.</summary>
    private const int ErrorCharactersMax = 1024;

    /// <summary>A sign, the digits of the greatest number and the end of the line.</summary>
    private const int NumberLineBytes = 24;

    public bool IsVersion3 => isVersion3;

    /// <param name="text">Known to have no line end.</param>
    public void Simple(ReadOnlySpan<byte> text) => Line((byte)'+', text);

    /// <param name="text">Begins with the word that clients check, such as <c>ERR</c>. Characters that would end the
    /// line are replaced.</param>
    public void Error(string text)
    {
        var line = text.Length <= ErrorCharactersMax ? text : text[..ErrorCharactersMax];
        var bytes = Encoding.UTF8.GetBytes(line);
        foreach (ref var one in bytes.AsSpan())
        {
            one = one < 0x20 ? (byte)' ' : one;
        }

        Line((byte)'-', bytes);
    }

    public void Integer(long value) => Number((byte)':', value);

    public void Bulk(ReadOnlySpan<byte> value)
    {
        Number((byte)'$', value.Length);
        var span = output.GetSpan(value.Length + 2);
        value.CopyTo(span);
        "\r\n"u8.CopyTo(span[value.Length..]);
        output.Advance(value.Length + 2);
    }

    public void Bulk(string value) => Bulk(Encoding.UTF8.GetBytes(value));

    /// <summary>A text for people. Version 3 marks it as such.</summary>
    public void Text(string value)
    {
        if (!isVersion3)
        {
            Bulk(value);
            return;
        }

        var text = Encoding.UTF8.GetBytes(value);
        Number((byte)'=', text.Length + 4);
        output.Write("txt:"u8);
        output.Write(text);
        output.Write("\r\n"u8);
    }

    public void Null() => output.Write(isVersion3 ? "_\r\n"u8 : "$-1\r\n"u8);

    /// <summary>Writes a missing list. Version 2 distinguishes it from a missing value.</summary>
    public void NullArray() => output.Write(isVersion3 ? "_\r\n"u8 : "*-1\r\n"u8);

    /// <summary>Starts an array with this number of values.</summary>
    public void Array(int count) => Number((byte)'*', count);

    /// <summary>Starts a map with this number of keys, each followed by its value.</summary>
    public void Map(int count) => Number(isVersion3 ? (byte)'%' : (byte)'*', isVersion3 ? count : 2 * count);

    /// <summary>Starts a set with this number of values. Their order has no meaning.</summary>
    public void Set(int count) => Number(isVersion3 ? (byte)'~' : (byte)'*', count);

    /// <summary>Begins a message that answers no command. This many values follow.</summary>
    public void Push(int count) => Number(isVersion3 ? (byte)'>' : (byte)'*', count);

    /// <summary>Writes bytes that were encoded earlier in the same protocol version.</summary>
    public void Encoded(ReadOnlySpan<byte> reply) => output.Write(reply);

    private void Number(byte sign, long value)
    {
        var span = output.GetSpan(NumberLineBytes);
        span[0] = sign;
        Utf8Formatter.TryFormat(value, span[1..], out var digits);
        span[1 + digits] = (byte)'\r';
        span[2 + digits] = (byte)'\n';
        output.Advance(3 + digits);
    }

    private void Line(byte sign, ReadOnlySpan<byte> text)
    {
        var span = output.GetSpan(text.Length + 3);
        span[0] = sign;
        text.CopyTo(span[1..]);
        "\r\n"u8.CopyTo(span[(1 + text.Length)..]);
        output.Advance(text.Length + 3);
    }
}
