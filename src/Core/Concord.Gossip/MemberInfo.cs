namespace Concord.Gossip;

/// <summary>
/// What a member tells about itself. Immutable. Only the member itself can change it, with a new incarnation.
/// </summary>
public sealed class MemberInfo
{
    /// <summary>
    /// The most bytes of a name in UTF-8. A name is part of every rumour about its member, so it must not fill a
    /// packet.
    /// </summary>
    public const int NameBytesMax = 128;

    /// <summary>Small enough to fit into a packet together with a name and another rumour.</summary>
    public const int MetadataBytesMax = 512;

    /// <exception cref="ArgumentException">A limit is exceeded. The message names the field.</exception>
    public MemberInfo(
        string name,
        GossipAddress address,
        ReadOnlyMemory<byte> metadata = default,
        byte protocol = PacketCodec.Version
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (WireText.Bytes(name) > NameBytesMax)
        {
            throw new ArgumentException($"a member's name has at most {NameBytesMax} bytes: shorten it", nameof(name));
        }

        if (address.IsNone)
        {
            throw new ArgumentException("a member needs an address with a port that others reach", nameof(address));
        }

        if (metadata.Length > MetadataBytesMax)
        {
            throw new ArgumentException(
                $"metadata has at most {MetadataBytesMax} bytes, not {metadata.Length}: store large data elsewhere",
                nameof(metadata)
            );
        }

        Name = name;
        Address = address;
        Metadata = metadata;
        Protocol = protocol;
    }

    /// <summary>
    /// Unique in the cluster. The name identifies the member, while an address can belong to another member later.
    /// </summary>
    public string Name { get; }

    public GossipAddress Address { get; }

    /// <summary>Bytes of the host. Gossip does not interpret them.</summary>
    public ReadOnlyMemory<byte> Metadata { get; }

    /// <summary>The newest version of the packet format that the member reads.</summary>
    public byte Protocol { get; }

    public bool SameAs(MemberInfo other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return ReferenceEquals(this, other)
            || (
                Name == other.Name
                && Address == other.Address
                && Protocol == other.Protocol
                && Metadata.Span.SequenceEqual(other.Metadata.Span)
            );
    }

    public override string ToString() => $"{Name} at {Address}";
}
