using System.Numerics;

namespace Concord.Kernel;

/// <summary>
/// Numbers of variable length. Each byte has seven bits, the lowest first, and all but the last have the high bit set.
/// Signed numbers are numbered 0, -1, 1, -2, …, so that small ones are short, whatever their sign. Readers accept
/// only the shortest form, so that equal content gives equal bytes.
/// </summary>
public static class Varint
{
    public const int BytesMax = 10;

    private const int TooLarge = -1;
    private const int NotShortest = -2;

    public static int SizeOf(ulong value) => (70 - BitOperations.LeadingZeroCount(value | 1)) / 7;

    public static int Write(Span<byte> output, ulong value)
    {
        var length = 0;
        for (; value >= 0x80; value >>= 7)
        {
            output[length++] = (byte)(value | 0x80);
        }

        output[length++] = (byte)value;
        return length;
    }

    public static ulong Fold(long value) => (ulong)((value << 1) ^ (value >> 63));

    public static long Unfold(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <summary>Reads a number and returns its length in bytes, or 0 if the input is incomplete.</summary>
    /// <exception cref="FormatException">The number has more than 64 bits or is longer than necessary.</exception>
    public static int Read(ReadOnlySpan<byte> input, out ulong value) =>
        Decode(input, out value) switch
        {
            TooLarge => throw new FormatException("A number has more than 64 bits."),
            NotShortest => throw new FormatException("A number is longer than necessary."),
            var length => length,
        };

    /// <summary>Reads a number and moves the position past it. False if the number is incomplete or invalid.</summary>
    public static bool TryRead(ReadOnlySpan<byte> input, ref int position, out ulong value)
    {
        var length = Decode(input[position..], out value);
        position += Math.Max(length, 0);
        return length > 0;
    }

    private static int Decode(ReadOnlySpan<byte> input, out ulong value)
    {
        value = 0;
        for (var i = 0; i < input.Length; i++)
        {
            var bits = input[i];
            if (i == BytesMax - 1 && bits > 1)
            {
                return TooLarge;
            }

            value |= (ulong)(bits & 0x7f) << (7 * i);
            if (bits < 0x80)
            {
                return bits == 0 && i > 0 ? NotShortest : i + 1;
            }
        }

        return 0;
    }
}
