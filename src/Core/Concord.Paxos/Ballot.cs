using System.Buffers.Binary;

namespace Concord.Paxos;

/// <summary>
/// The number of an attempt to change a register. A higher ballot wins over a lower one. Each attempt has its own
/// ballot.
/// </summary>
/// <param name="Counter">Increases with each attempt of a proposer.</param>
/// <param name="Proposer">The id of one run of one proposer. A restarted proposer needs a new id, because it does not
/// know which counters it has used.</param>
public readonly record struct Ballot(ulong Counter, ulong Proposer) : IComparable<Ballot>
{
    public const int Bytes = 2 * sizeof(ulong);

    /// <summary>Lower than all others.</summary>
    public static readonly Ballot None;

    public int CompareTo(Ballot other) =>
        Counter != other.Counter ? Counter.CompareTo(other.Counter) : Proposer.CompareTo(other.Proposer);

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    /// <summary>
    /// Writes the ballot as bytes that sort in the order of the ballots, so that a store can compare them.
    /// </summary>
    public void Write(Span<byte> output)
    {
        BinaryPrimitives.WriteUInt64BigEndian(output, Counter);
        BinaryPrimitives.WriteUInt64BigEndian(output[sizeof(ulong)..], Proposer);
    }

    /// <exception cref="FormatException">The input has the wrong length.</exception>
    public static Ballot Read(ReadOnlySpan<byte> input) =>
        input.Length == Bytes
            ? new(
                BinaryPrimitives.ReadUInt64BigEndian(input),
                BinaryPrimitives.ReadUInt64BigEndian(input[sizeof(ulong)..])
            )
            : throw new FormatException($"A ballot has {Bytes} bytes, not {input.Length}.");

    public override string ToString() => $"{Counter}.{Proposer:x}";
}
