using Concord.Client.Approvals;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;

namespace Concord.Cli.AccessFiles;

internal sealed record Share(string Application, string With)
{
    public override string ToString() => $"{Application} with {With}";
}

/// <summary>What the access files say, or what a cluster has. A section that is not managed is null.</summary>
internal sealed class AccessSet
{
    /// <summary>It has all rights, whatever permissions it has. So files leave it out.</summary>
    public const string RootRole = "root";

    public Dictionary<string, List<RoleRight>>? Roles { get; set; }

    public HashSet<Share>? Shares { get; set; }

    public Dictionary<string, JwtTrustRule>? Trust { get; set; }

    public Dictionary<string, PublishPolicy>? Policies { get; set; }

    /// <summary>Where the files define each entry, by a name such as "role orders".</summary>
    public Dictionary<string, Place> Places { get; } = [];
}
