using Concord.Kernel;

namespace Concord.Mvcc.Snapshots;

/// <summary>
/// Reads a group of numbers from the bytes that have arrived. <see cref="IsComplete"/> tells whether all of them were
/// there.
/// </summary>
internal ref struct SnapshotFields(ReadOnlySpan<byte> input)
{
    private readonly ReadOnlySpan<byte> _input = input;

    public int Consumed { get; private set; }

    public bool IsComplete { get; private set; } = true;

    public byte Byte()
    {
        if (!IsComplete || Consumed == _input.Length)
        {
            IsComplete = false;
            return 0;
        }

        return _input[Consumed++];
    }

    public ulong Unsigned()
    {
        var value = 0UL;
        var length = IsComplete ? Varint.Read(_input[Consumed..], out value) : 0;
        IsComplete = length > 0;
        Consumed += length;
        return value;
    }

    /// <exception cref="FormatException">The number is above <paramref name="max"/>.</exception>
    public long Number(long max = long.MaxValue)
    {
        var value = Unsigned();
        return value <= (ulong)max
            ? (long)value
            : throw new FormatException($"The snapshot has the number {value} where {max} is the highest.");
    }

    public LeaseId Lease() => new(Varint.Unfold(Unsigned()));
}
