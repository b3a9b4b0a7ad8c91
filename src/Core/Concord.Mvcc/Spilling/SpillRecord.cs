using System.Runtime.InteropServices;

namespace Concord.Mvcc.Spilling;

/// <summary>
/// The head of a spilled version. Its key and its value follow. No other process reads these bytes, so the layout may
/// change in any release. The hash also covers the mod revision, which stays in memory. So the record of another
/// version is never taken for this one.
/// </summary>
[StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
internal readonly record struct SpillRecord(
    long CreateRevision,
    long Version,
    long Lease,
    int SubRevision,
    int KeyLength,
    uint Hash
)
{
    public const int HeadBytes = (3 * sizeof(long)) + (3 * sizeof(int));

    public static void Write(KeyVersion version, ISpilledBytes output)
    {
        var head = new SpillRecord(
            version.CreateRevision,
            version.Version,
            version.Lease.Value,
            version.SubRevision,
            version.KeyLength,
            VersionHash.Of(version)
        );
        output.Append(MemoryMarshal.AsBytes(new ReadOnlySpan<SpillRecord>(in head)));
        output.Append(version.KeySpan);
        output.Append(version.ValueSpan);
    }

    /// <summary>The version keeps the array. Null if the record is damaged.</summary>
    public static KeyVersion? Read(byte[] record, long modRevision) =>
        TryRead(record, modRevision, out var version, out _)
            ? new(
                record,
                version.Key.Length,
                version.CreateRevision,
                modRevision,
                version.SubRevision,
                version.Version,
                version.Lease,
                previous: null,
                new(HeadBytes, 0, 0)
            )
            : null;

    /// <summary>False if the record is damaged.</summary>
    public static bool TryRead(ReadOnlySpan<byte> record, long modRevision, out VersionFields version, out uint hash)
    {
        var head = MemoryMarshal.Read<SpillRecord>(record);
        var body = record[HeadBytes..];
        hash = head.Hash;
        if ((uint)head.KeyLength > body.Length)
        {
            version = default;
            return false;
        }

        version = new()
        {
            Key = body[..head.KeyLength],
            Value = body[head.KeyLength..],
            CreateRevision = head.CreateRevision,
            ModRevision = modRevision,
            SubRevision = head.SubRevision,
            Version = head.Version,
            Lease = new(head.Lease),
        };
        return VersionHash.Of(version) == hash;
    }
}
