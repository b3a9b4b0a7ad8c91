using System.Globalization;

namespace Concord.Gossip;

/// <summary>
/// The address of a member: an IP address, and one port for both packets and streams. IPv4 is stored as an IPv4-mapped
/// IPv6 address (RFC 4291 section 2.5.5.2). The host resolves names. Scoped addresses (RFC 4007) are not supported.
/// </summary>
/// <param name="Ip">The 128 bits, most significant byte first.</param>
/// <param name="Port">0 means that there is no address.</param>
public readonly record struct GossipAddress(UInt128 Ip, ushort Port)
{
    private const ulong MappedPrefix = 0xFFFF;

    // .NET cannot compile a method ahead of time if it takes a type with a field of 128 bits.
    private readonly ulong _upper = (ulong)(Ip >> 64);
    private readonly ulong _lower = (ulong)Ip;

    public UInt128 Ip
    {
        get => new(_upper, _lower);
        init => (_upper, _lower) = ((ulong)(value >> 64), (ulong)value);
    }

    public bool IsNone => Port == 0;

    public bool IsV4 => _upper == 0 && _lower >> 32 == MappedPrefix;

    public static GossipAddress V4(uint ip, ushort port) => new(((UInt128)MappedPrefix << 32) | ip, port);

    public override string ToString()
    {
        if (IsV4)
        {
            uint ip = (uint)Ip;
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{ip >> 24}.{(ip >> 16) & 0xFF}.{(ip >> 8) & 0xFF}.{ip & 0xFF}:{Port}"
            );
        }

        var groups = new string[8];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = ((ushort)(Ip >> (112 - (16 * i)))).ToString("x", CultureInfo.InvariantCulture);
        }

        return string.Create(CultureInfo.InvariantCulture, $"[{string.Join(':', groups)}]:{Port}");
    }
}
