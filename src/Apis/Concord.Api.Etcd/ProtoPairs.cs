using Concord.Kernel;
using Concord.Mvcc;

namespace Concord.Api.Etcd;

/// <summary>
/// Writes etcd's KeyValue and other parts of frequent answers directly from the stored versions into a span.
/// </summary>
/// <remarks>
/// The format is proto3. The fields are in the order of their numbers, and fields with their default value are left
/// out. All field numbers here are below 16, so a tag is one byte. The caller computes the size first and gives a span
/// that is long enough. The methods return the position after the written bytes.
/// </remarks>
internal static class ProtoPairs
{
    /// <summary>The maximum number of bytes that a tag and a length can take.</summary>
    public const int FieldBytesMax = 1 + 10;

    private const byte KeyTag = 1 << 3 | 2;
    private const byte CreateRevisionTag = 2 << 3;
    private const byte ModRevisionTag = 3 << 3;
    private const byte VersionTag = 4 << 3;
    private const byte ValueTag = 5 << 3 | 2;
    private const byte LeaseTag = 6 << 3;

    public static int PairSize(KeyVersion version, bool keysOnly = false) =>
        BytesSize(version.KeySpan.Length)
        + NumberSize(version.CreateRevision)
        + NumberSize(version.ModRevision)
        + NumberSize(version.Version)
        + (keysOnly ? 0 : BytesSize(version.ValueSpan.Length))
        + NumberSize(version.Lease.Value);

    public static int WritePair(Span<byte> span, int at, byte tag, KeyVersion version, bool keysOnly, int size)
    {
        at = WriteLength(span, at, tag, size);
        at = WriteBytes(span, at, KeyTag, version.KeySpan);
        at = WriteNumber(span, at, CreateRevisionTag, version.CreateRevision);
        at = WriteNumber(span, at, ModRevisionTag, version.ModRevision);
        at = WriteNumber(span, at, VersionTag, version.Version);
        at = keysOnly ? at : WriteBytes(span, at, ValueTag, version.ValueSpan);
        return WriteNumber(span, at, LeaseTag, version.Lease.Value);
    }

    /// <summary>For a deleted key, clients only get its name and the revision of the deletion.</summary>
    public static int TombstoneSize(KeyVersion version) =>
        BytesSize(version.KeySpan.Length) + NumberSize(version.ModRevision);

    public static int WriteTombstone(Span<byte> span, int at, byte tag, KeyVersion version, int size)
    {
        at = WriteLength(span, at, tag, size);
        at = WriteBytes(span, at, KeyTag, version.KeySpan);
        return WriteNumber(span, at, ModRevisionTag, version.ModRevision);
    }

    /// <summary>
    /// The bytes of <see cref="WritePair"/> or <see cref="WriteTombstone"/> in pieces. Key and value are not copied.
    /// </summary>
    public static ReadOnlyMemory<byte>[] PairPieces(byte tag, KeyVersion version)
    {
        var rest = new byte[7 * FieldBytesMax];
        var key = WriteLength(rest, 0, tag, version.IsTombstone ? TombstoneSize(version) : PairSize(version));
        key = version.Key.IsEmpty ? key : WriteLength(rest, key, KeyTag, version.Key.Length);
        if (version.IsTombstone)
        {
            var last = WriteNumber(rest, key, ModRevisionTag, version.ModRevision);
            return [rest.AsMemory(..key), version.Key, rest.AsMemory(key..last)];
        }

        var value = WriteNumber(rest, key, CreateRevisionTag, version.CreateRevision);
        value = WriteNumber(rest, value, ModRevisionTag, version.ModRevision);
        value = WriteNumber(rest, value, VersionTag, version.Version);
        value = version.Value.IsEmpty ? value : WriteLength(rest, value, ValueTag, version.Value.Length);
        var end = WriteNumber(rest, value, LeaseTag, version.Lease.Value);
        return [rest.AsMemory(..key), version.Key, rest.AsMemory(key..value), version.Value, rest.AsMemory(value..end)];
    }

    /// <summary>The size of a field with content of this size, including tag and length.</summary>
    public static int FieldSize(int size) => 1 + Varint.SizeOf((ulong)size) + size;

    public static int NumberSize(long value) => value == 0 ? 0 : 1 + Varint.SizeOf((ulong)value);

    public static int WriteLength(Span<byte> span, int at, byte tag, int length)
    {
        span[at] = tag;
        return at + 1 + Varint.Write(span[(at + 1)..], (ulong)length);
    }

    public static int WriteNumber(Span<byte> span, int at, byte tag, long value)
    {
        if (value == 0)
        {
            return at;
        }

        span[at] = tag;
        return at + 1 + Varint.Write(span[(at + 1)..], (ulong)value);
    }

    private static int BytesSize(int length) => length == 0 ? 0 : FieldSize(length);

    private static int WriteBytes(Span<byte> span, int at, byte tag, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
        {
            return at;
        }

        at = WriteLength(span, at, tag, value.Length);
        value.CopyTo(span[at..]);
        return at + value.Length;
    }
}
