using Concord.Gossip;
using Concord.Members.Keys;

namespace Concord.Members;

/// <summary>The options of a <see cref="GossipMember"/>.</summary>
public sealed record GossipMemberOptions
{
    /// <summary>The name of the member, which must be unique in the group. It has 1 to 128 bytes.</summary>
    public required string Name { get; init; }

    /// <summary>The address at which other members reach this one.</summary>
    public required GossipAddress Address { get; init; }

    /// <summary>The id of the cluster. Packets of other clusters are refused.</summary>
    public required ulong ClusterId { get; init; }

    public required MemberMetadata Metadata { get; init; }

    /// <summary>The keys for encryption. Null means that nothing is encrypted.</summary>
    public GossipKeys? Keys { get; init; }

    /// <summary>
    /// The file with the <see cref="Keys"/>, which also gets their changes. Null means that they are only in memory.
    /// </summary>
    public KeyringFile? KeyFile { get; init; }

    /// <summary>The speed of the protocol. It must be the same for all members of the group.</summary>
    public GossipProfile Profile { get; init; }

    /// <summary>Changes the protocol's parameters, for tests.</summary>
    public Func<GossipOptions, GossipOptions>? Tune { get; init; }
}
