using System.Buffers.Binary;
using System.Numerics;

namespace Concord.Mvcc;

/// <summary>
/// The hash that replicas use to compare their histories. It is the sum of the mixed CRC-32C of all versions, each with
/// all its fields. A sum does not depend on the order, so the versions can be read in any order. It detects differences
/// and damage, not manipulation.
/// </summary>
internal static class VersionHash
{
    public static uint Of(KeyVersion version) => Of(VersionFields.Of(version));

    public static uint Of(in VersionFields version)
    {
        var crc = uint.MaxValue;
        crc = BitOperations.Crc32C(crc, ((ulong)version.Key.Length << 32) | (uint)version.SubRevision);
        crc = BitOperations.Crc32C(crc, (ulong)version.CreateRevision);
        crc = BitOperations.Crc32C(crc, (ulong)version.ModRevision);
        crc = BitOperations.Crc32C(crc, (ulong)version.Version);
        crc = BitOperations.Crc32C(crc, (ulong)version.Lease.Value);
        return Mix(Append(Append(crc, version.Key), version.Value));
    }

    private static uint Append(uint crc, ReadOnlySpan<byte> data)
    {
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
        }

        foreach (var one in data)
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return crc;
    }

    /// <summary>
    /// Mixes the bits of a CRC with the last step of MurmurHash3. Without it, differences could cancel out in the sum,
    /// because a CRC is linear.
    /// </summary>
    internal static uint Mix(uint hash)
    {
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return hash ^ (hash >> 16);
    }
}
