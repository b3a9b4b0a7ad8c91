using Concord.Cli.Output;
using Concord.Protocol.V1;

namespace Concord.Cli.Members;

/// <summary>The servers and agents that a server knows, for scripts.</summary>
internal sealed record GossipGroupJson(
    string From,
    string ClusterId,
    bool Encrypted,
    IReadOnlyList<GossipMemberJson> Members
)
{
    public static GossipGroupJson Of(ListGossipMembersResponse group) =>
        new(
            group.From,
            Cluster.MemberArguments.Hex(group.ClusterId),
            group.Encrypted,
            [.. group.Members.Select(GossipMemberJson.Of)]
        );
}

internal sealed record GossipMemberJson(
    string Name,
    string Status,
    string? Role,
    string? Id,
    string Address,
    string? Zone,
    string? Version,
    IReadOnlyList<string> ClientUrls
)
{
    public static GossipMemberJson Of(GossipMember member) =>
        new(
            member.Name,
            Word(member.Status),
            Json.Optional(member.Role),
            Json.Optional(member.Id),
            member.Address,
            Json.Optional(member.Zone),
            Json.Optional(member.Version),
            member.ClientUrls
        );

    public static string Word(GossipStatus status) =>
        status switch
        {
            GossipStatus.Alive => "alive",
            GossipStatus.Suspect => "suspect",
            GossipStatus.Dead => "dead",
            GossipStatus.Left => "left",
            _ => "unknown",
        };
}

/// <param name="Payload">The payload, if it is text.</param>
/// <param name="PayloadBase64">The payload, if it is not text.</param>
internal sealed record MemberEventJson(string Name, string? Payload, string? PayloadBase64, string Origin, ulong Time);

internal sealed record MemberKeyringJson(string Member, string? Error, IReadOnlyList<string> Keys);

/// <param name="Fingerprint">The key that the command has changed; left out by 'keyring list'.</param>
internal sealed record KeyringJson(string? Fingerprint, IReadOnlyList<MemberKeyringJson> Members);
