using System.Text;

namespace Concord.Http.Http2;

/// <summary>
/// Decodes the Huffman code of RFC 7541 (appendix B) for printable characters. The code is canonical, so it follows
/// from the lengths alone.
/// </summary>
public static class HpackHuffman
{
    private const int FirstCharacter = 32;
    private const int LongestPrintable = 19;

    /// <summary>The number of bits for each character from space to tilde, in base 36.</summary>
    private const string Lengths =
        "6aacd68baa8b8666"
        + "555666666678f6ca"
        + "d677777777777777"
        + "77777777878djde6"
        + "f565656665776665"
        + "67655677777fbed";

    /// <summary>The shortest length that other characters have too, and the number of these characters.</summary>
    private const int NulLength = 13;

    /// <summary>The characters of each length have consecutive codes. So no bit needs a search.</summary>
    private static readonly (int FirstCode, string Characters)[] OfLength = Build();

    /// <exception cref="InvalidDataException">A character is not printable ASCII.</exception>
    public static string Decode(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder(data.Length * 2);
        var (code, length) = (0, 0);
        foreach (var octet in data)
        {
            for (var bit = 7; bit >= 0; bit--)
            {
                code = (code << 1) | ((octet >> bit) & 1);
                if (++length > LongestPrintable)
                {
                    throw new InvalidDataException("A header has characters that are not printable.");
                }

                var (first, characters) = OfLength[length];
                if (code >= first && code - first < characters.Length)
                {
                    text.Append(characters[code - first]);
                    (code, length) = (0, 0);
                }
            }
        }

        // The rest is padding: fewer than eight bits, all of them 1.
        return text.ToString();
    }

    private static (int FirstCode, string Characters)[] Build()
    {
        var ofLength = new (int, string)[LongestPrintable + 1];
        var code = 0;
        // Control characters and bytes above 127 have long codes too, and their order is not needed here. The only
        // printable character among them is '\' with 19 bits, and it is the first of its length.
        for (var length = 1; length <= LongestPrintable; length++)
        {
            code <<= 1;
            code += length == NulLength ? 1 : 0;
            var characters = new StringBuilder();
            for (var i = 0; i < Lengths.Length; i++)
            {
                var digit = Lengths[i];
                if (length == (digit <= '9' ? digit - '0' : digit - 'a' + 10))
                {
                    characters.Append((char)(FirstCharacter + i));
                }
            }

            ofLength[length] = (code, characters.ToString());
            code += characters.Length;
        }

        return ofLength;
    }
}
