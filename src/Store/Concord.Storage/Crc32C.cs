using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;

namespace Concord.Storage;

/// <summary>
/// CRC-32C (Castagnoli polynomial, RFC 3720 appendix B.4). It detects every error of up to 5 bits in a disk sector, and
/// processors have an instruction for it. A checksum can be continued: <c>Append(Append(0, a), b) == Append(0, ab)</c>.
/// </summary>
public static class Crc32C
{
    private const uint Polynomial = 0x82F63B78;
    private static readonly uint[] Table = BuildTable();

    public static uint Compute(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>The checksum of two parts together, from the checksum of each.</summary>
    /// <remarks>A CRC is linear. So the first part has the same effect as if the second had only zeros.</remarks>
    public static uint Combine(uint first, uint second, int secondLength)
    {
        for (; secondLength >= sizeof(ulong); secondLength -= sizeof(ulong))
        {
            first = BitOperations.Crc32C(first, 0UL);
        }

        for (; secondLength > 0; secondLength--)
        {
            first = BitOperations.Crc32C(first, (byte)0);
        }

        return first ^ second;
    }

    public static uint Append(uint crc, ReadOnlySpan<byte> bytes)
    {
        if (Sse42.X64.IsSupported)
        {
            return ~AppendX64(~crc, bytes);
        }

        if (Crc32.Arm64.IsSupported)
        {
            return ~AppendArm64(~crc, bytes);
        }

        return AppendSoftware(crc, bytes);
    }

    internal static uint AppendSoftware(uint crc, ReadOnlySpan<byte> bytes)
    {
        crc = ~crc;
        foreach (byte value in bytes)
        {
            crc = Table[(byte)(crc ^ value)] ^ (crc >> 8);
        }

        return ~crc;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint AppendX64(uint crc, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            crc = (uint)Sse42.X64.Crc32(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (byte value in bytes)
        {
            crc = Sse42.Crc32(crc, value);
        }

        return crc;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint AppendArm64(uint crc, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            crc = Crc32.Arm64.ComputeCrc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (byte value in bytes)
        {
            crc = Crc32.ComputeCrc32C(crc, value);
        }

        return crc;
    }

    private static uint[] BuildTable()
    {
        var table = new uint[256];
        for (uint i = 0; i < table.Length; i++)
        {
            uint value = i;
            for (int bit = 0; bit < 8; bit++)
            {
                value = (value & 1) != 0 ? Polynomial ^ (value >> 1) : value >> 1;
            }

            table[i] = value;
        }

        return table;
    }
}
