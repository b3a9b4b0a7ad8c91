namespace Concord.EtcdBackend.Bolt;

/// <summary>
/// Enumerates the pairs of a bucket in key order. The sizes can be read without the bytes, because the writer first
/// reads only the sizes to compute the length of the file.
/// </summary>
public abstract class BoltPairs
{
    public abstract int KeyLength { get; }

    public abstract int ValueLength { get; }

    /// <summary>Moves to the next pair. False at the end.</summary>
    public abstract bool MoveNext();

    /// <param name="destination">Must have exactly <see cref="KeyLength"/> bytes.</param>
    public abstract void CopyKey(Span<byte> destination);

    /// <param name="destination">Must have exactly <see cref="ValueLength"/> bytes.</param>
    public abstract void CopyValue(Span<byte> destination);
}
