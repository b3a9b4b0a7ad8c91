using System.Runtime.InteropServices;

namespace Concord.Configuration.Storage;

/// <summary>
/// Describes a target by its difference from a source. A delta is the length of the target, and then instructions: a
/// number of literal bytes, these bytes, and the offset and length of a copy from the source. Numbers are varints.
/// </summary>
internal static class ByteDelta
{
    /// <summary>The source is indexed in blocks, not lines, because a JSON document may be a single line.</summary>
    private const int BlockBytes = 16;

    public static byte[] Create(ReadOnlySpan<byte> source, ReadOnlySpan<byte> target)
    {
        var blocks = new Dictionary<UInt128, int>(source.Length / BlockBytes);
        for (var offset = 0; offset + BlockBytes <= source.Length; offset += BlockBytes)
        {
            blocks.TryAdd(MemoryMarshal.Read<UInt128>(source[offset..]), offset);
        }

        using var delta = new MemoryStream();
        using var writer = new BinaryWriter(delta);
        writer.Write7BitEncodedInt(target.Length);
        var (written, at) = (0, 0);
        while (at + BlockBytes <= target.Length)
        {
            if (!blocks.TryGetValue(MemoryMarshal.Read<UInt128>(target[at..]), out var from))
            {
                at++;
                continue;
            }

            while (at > written && from > 0 && target[at - 1] == source[from - 1])
            {
                (at, from) = (at - 1, from - 1);
            }

            var length = target[at..].CommonPrefixLength(source[from..]);
            Write(writer, target[written..at], from, length);
            written = at += length;
        }

        Write(writer, target[written..], 0, 0);
        return delta.ToArray();
    }

    public static byte[] Apply(ReadOnlySpan<byte> source, byte[] delta)
    {
        using var reader = new BinaryReader(new MemoryStream(delta));
        var target = new byte[reader.Read7BitEncodedInt()];
        for (var rest = target.AsSpan(); !rest.IsEmpty; )
        {
            var literal = reader.Read7BitEncodedInt();
            reader.ReadExactly(rest[..literal]);
            var copy = source.Slice(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());
            copy.CopyTo(rest[literal..]);
            rest = rest[(literal + copy.Length)..];
        }

        return target;
    }

    private static void Write(BinaryWriter writer, ReadOnlySpan<byte> literal, int offset, int length)
    {
        writer.Write7BitEncodedInt(literal.Length);
        writer.Write(literal);
        writer.Write7BitEncodedInt(offset);
        writer.Write7BitEncodedInt(length);
    }
}
