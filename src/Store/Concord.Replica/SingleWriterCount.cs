namespace Concord.Replica;

/// <summary>
/// A counter that one thread changes and any thread reads. It needs no lock and no atomic instruction.
/// </summary>
internal sealed class SingleWriterCount
{
    private long _value;

    public long Value => Volatile.Read(ref _value);

    public void Add(long more) => Volatile.Write(ref _value, _value + more);

    public void Set(long value) => Volatile.Write(ref _value, value);
}
