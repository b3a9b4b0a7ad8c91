using System.Text;

namespace Concord.Http.Http2;

/// <summary>
/// Finds the <c>:authority</c> of a request in its header block (RFC 7541, section 6) without a header table. If the
/// value is not a host name, it is replaced by one that is.
/// </summary>
/// <remarks>
/// The replacement has the same length before and after encoding. The decoded length determines when the table drops
/// entries, and the encoded one is part of the frame. Its content does not matter, because the server does not use the
/// authority.
/// </remarks>
internal static class AuthorityField
{
    /// <summary>The entry with the name ":authority" in the static table.</summary>
    private const int AuthorityIndex = 1;

    private const int BitsPerByte = 8;

    /// <summary>Letters with 5, 6, 7 and 8 bits, and their codes.</summary>
    private static readonly (char Letter, int Code)[] Letters = [('a', 0x03), ('b', 0x23), ('v', 0x77), ('X', 0xfc)];

    private const int ShortestBits = 5;

    /// <summary>True if the authority was not a host name and was replaced.</summary>
    public static bool Repair(Span<byte> block)
    {
        if (Find(block) is not { } field)
        {
            return false;
        }

        var value = block.Slice(field.Start, field.Length);
        if (!field.IsHuffman)
        {
            if (IsHost(Encoding.ASCII.GetString(value)))
            {
                return false;
            }

            value.Fill((byte)Letters[0].Letter);
            return true;
        }

        string text;
        try
        {
            text = HpackHuffman.Decode(value);
        }
        catch (InvalidDataException)
        {
            // No real client sends such a name. Kestrel refuses it.
            return false;
        }

        return !IsHost(text) && WriteLetters(text.Length, value);
    }

    /// <summary>
    /// Letters, digits, dots, dashes and underscores, and a port if there is one. Anything in brackets is allowed too
    /// (IPv6), because Kestrel checks it.
    /// </summary>
    internal static bool IsHost(string text)
    {
        if (text.StartsWith('['))
        {
            return true;
        }

        var colon = text.IndexOf(':');
        var name = colon < 0 ? text : text[..colon];
        var port = colon < 0 ? "" : text[(colon + 1)..];
        return (name.Length > 0 || colon < 0)
            && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_')
            && port.All(char.IsAsciiDigit);
    }

    private static (int Start, int Length, bool IsHuffman)? Find(ReadOnlySpan<byte> block)
    {
        for (var fields = new HeaderFields(block); fields.MoveNext(); )
        {
            if (fields is { Index: AuthorityIndex, Value: { } value })
            {
                return value;
            }
        }

        return null;
    }

    /// <summary>
    /// Writes letters whose Huffman codes fill the output exactly. Returns false if that is not possible.
    /// </summary>
    private static bool WriteLetters(int letters, Span<byte> output)
    {
        var longer = (output.Length * BitsPerByte) - (letters * ShortestBits);
        // The padding has fewer than eight bits, so a text of the longest letters may leave some bits unused.
        var longest = Letters.Length - 1;
        longer = Math.Min(longer, letters * longest);
        if (longer < 0 || (output.Length * BitsPerByte) - (letters * ShortestBits) - longer >= BitsPerByte)
        {
            return false;
        }

        output.Fill(byte.MaxValue);
        var bit = 0;
        for (var i = 0; i < letters; i++)
        {
            var extra = Math.Min(longest, longer);
            longer -= extra;
            var length = ShortestBits + extra;
            for (var j = length - 1; j >= 0; j--, bit++)
            {
                if (((Letters[extra].Code >> j) & 1) == 0)
                {
                    output[bit / BitsPerByte] &= (byte)~(0x80 >> (bit % BitsPerByte));
                }
            }
        }

        return true;
    }
}
