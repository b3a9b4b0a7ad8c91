namespace Concord.Gossip;

/// <summary>The reasons why bytes are not a valid packet. They are counted by reason.</summary>
public enum PacketRefusal
{
    /// <summary>The packet is valid.</summary>
    None = 0,

    /// <summary>Too short to be a packet, or longer than the limit.</summary>
    Size = 1,

    /// <summary>
    /// The packet has another version of the format. Or it is encrypted although it should not be, or the reverse.
    /// </summary>
    Version = 2,

    /// <summary>The checksum is wrong, so the packet was damaged in transit.</summary>
    Checksum = 3,

    /// <summary>The packet comes from another cluster that knows this address.</summary>
    Cluster = 4,

    /// <summary>The content breaks a rule of the format. The whole packet is ignored.</summary>
    Content = 5,

    /// <summary>The packet is not sealed with a key of this keyring, or it was changed in transit.</summary>
    Seal = 6,
}
