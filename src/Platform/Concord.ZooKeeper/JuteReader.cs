using System.Buffers.Binary;
using System.Text;

namespace Concord.ZooKeeper;

/// <summary>
/// Reads what <see cref="JuteWriter"/> writes. Each length is compared with the bytes that are there before it is used.
/// </summary>
internal ref struct JuteReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public int Int() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    public long Long() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    public bool Flag() => Take(1)[0] != 0;

    public byte[]? Bytes() => Int() is var length && length < 0 ? null : Take(length).ToArray();

    public string Text() => Int() is var length && length < 0 ? "" : Encoding.UTF8.GetString(Take(length));

    /// <summary>How many elements follow.</summary>
    /// <param name="bytesMin">The minimum size of an element.</param>
    public int Count(int bytesMin)
    {
        var count = Math.Max(Int(), 0);
        return count <= _rest.Length / bytesMin
            ? count
            : throw new ZooKeeperProtocolException($"a list of {count} elements in {_rest.Length} bytes");
    }

    public NodeStat Stat()
    {
        Long(); // czxid
        var modified = Long();
        Long(); // ctime
        Long(); // mtime
        var version = Int();
        Int(); // cversion
        Int(); // aversion
        Long(); // ephemeralOwner
        Int(); // dataLength
        var children = Int();
        Long(); // pzxid
        return new(modified, version, children);
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count < 0 || count > _rest.Length)
        {
            throw new ZooKeeperProtocolException($"a field of {count} bytes where {_rest.Length} are left");
        }

        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
