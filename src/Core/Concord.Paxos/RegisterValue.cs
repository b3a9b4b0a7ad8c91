namespace Concord.Paxos;

/// <summary>The value of a register.</summary>
/// <param name="Version">Increases by one with each change. 0 means that the register was never written.</param>
public readonly record struct RegisterValue(long Version, ReadOnlyMemory<byte> Data)
{
    public bool Equals(RegisterValue other) => Version == other.Version && Data.Span.SequenceEqual(other.Data.Span);

    public override int GetHashCode() => Version.GetHashCode();
}
