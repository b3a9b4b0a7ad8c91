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
    public static KeyVersion? Read(byte[] record, long modRevision)
    {
        var head = MemoryMarshal.Read<SpillRecord>(record);
        if ((uint)head.KeyLength > record.Length - HeadBytes)
        {
            return null;
        }

        var version = new KeyVersion(
            record,
            head.KeyLength,
            head.CreateRevision,
            modRevision,
            head.SubRevision,
            head.Version,
            new(head.Lease),
            previous: null,
            new(HeadBytes, 0, 0)
        );
        return VersionHash.Of(version) == head.Hash ? version : null;
    }
}
