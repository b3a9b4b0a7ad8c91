using System.Buffers;

namespace Concord.Raft;

/// <summary>Writes the fields of messages and records. Numbers are <see cref="Varint"/>s.</summary>
internal ref struct VarintWriter(IBufferWriter<byte> output)
{
    public readonly void Byte(byte value)
    {
        output.GetSpan(1)[0] = value;
        output.Advance(1);
    }

    public readonly void Unsigned(ulong value) => output.Advance(Varint.Write(output.GetSpan(Varint.BytesMax), value));

    public readonly void Index(LogIndex index) => Unsigned(checked((ulong)index.Value));

    public readonly void Term(Term term) => Unsigned(checked((ulong)term.Value));

    public readonly void Member(MemberId member) => Unsigned(member.Value);

    public readonly void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    public readonly void Bytes(ReadOnlySpan<byte> bytes)
    {
        Unsigned((ulong)bytes.Length);
        output.Write(bytes);
    }
}

/// <summary>
/// Reads what <see cref="VarintWriter"/> wrote. After the first fault everything reads as zero and <see cref="Failed"/>
/// stays set, so a decoder checks once, at its end.
/// </summary>
/// <param name="copies">The results do not refer to the input.</param>
internal ref struct VarintReader(ReadOnlyMemory<byte> input, bool copies = false)
{
    private readonly ReadOnlyMemory<byte> _input = input;
    private int _position;

    public bool Failed { get; private set; }

    public readonly int Remaining => _input.Length - _position;

    public readonly bool AtEnd => !Failed && Remaining == 0;

    public byte Byte()
    {
        if (Failed || Remaining == 0)
        {
            Failed = true;
            return 0;
        }

        return _input.Span[_position++];
    }

    public ulong Unsigned()
    {
        if (!Failed && Varint.TryRead(_input.Span, ref _position, out ulong value))
        {
            return value;
        }

        Failed = true;
        return 0;
    }

    public LogIndex Index() => new(Signed());

    public Term Term() => new(Signed());

    public MemberId Member() => new(Unsigned());

    public bool Flag()
    {
        byte value = Byte();
        Failed |= value > 1;
        return value == 1;
    }

    /// <summary>
    /// A count of elements that take at least <paramref name="minBytes"/> each. A count that cannot be right is refused
    /// before anything is allocated for it.
    /// </summary>
    public int Count(int max, int minBytes)
    {
        ulong value = Unsigned();
        if (value > (ulong)max || value * (ulong)minBytes > (ulong)Remaining)
        {
            Failed = true;
            return 0;
        }

        return (int)value;
    }

    /// <summary>A slice of the input, or a copy of it.</summary>
    public ReadOnlyMemory<byte> Bytes(int max)
    {
        int length = Count(max, 1);
        var bytes = _input.Slice(_position, length);
        _position += length;
        return copies ? bytes.ToArray() : bytes;
    }

    private long Signed()
    {
        ulong value = Unsigned();
        Failed |= value > long.MaxValue;
        return Failed ? 0 : (long)value;
    }
}
