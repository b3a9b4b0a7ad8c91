using Concord.Cli.Access;
using Concord.Client;
using ConfigurationGrant = Concord.Protocol.V1.ConfigurationGrant;
using ConfigurationRight = Concord.Protocol.V1.ConfigurationRight;
using WhoAmIResponse = Concord.Protocol.V1.WhoAmIResponse;

namespace Concord.Cli.AccessFiles;

/// <summary>
/// What the caller sees of a cluster's access. Only root sees trust rules, and grants on what it does not own.
/// </summary>
internal sealed class ClusterAccess(WhoAmIResponse caller, AppliedAccess applied)
{
    private List<ConfigurationGrant> _ownGrants = [];

    public WhoAmIResponse Caller => caller;

    public AppliedAccess Applied => applied;

    /// <summary>Everybody is root while access control is off.</summary>
    public bool IsRoot => caller.User.Length == 0 || caller.Roles.Contains(AccessSet.RootRole);

    public Dictionary<string, List<RoleRight>> Roles { get; } = [];

    public AccessSet Set { get; } = new();

    public static async Task<ClusterAccess> ReadAsync(ConcordClient client, CancellationToken stop)
    {
        var cluster = new ClusterAccess(
            await client.Identities.WhoAmIAsync(new(), cancellationToken: stop),
            new(client)
        );
        var shares = await client.Sharing.ListAsync(null, stop);
        cluster.Set.Roles = cluster.Roles;
        cluster.Set.Shares = [.. shares.Select(static one => new Share(one.Application, one.With))];
        cluster.Set.Policies = (await client.Approvals.ListPoliciesAsync(stop)).ToDictionary(static one => one.Pattern);
        await (cluster.IsRoot ? cluster.ReadAsRootAsync(client, stop) : cluster.ReadAsOwnerAsync(client, stop));
        return cluster;
    }

    public bool MayChange(RoleRight right) =>
        IsRoot || (right.Grant is { } grant && Owns(grant.Application, grant.Environment));

    public bool Owns(string application, string environment = "*") =>
        IsRoot || _ownGrants.Exists(one => one.Gives(ConfigurationRight.Owner, application, environment));

    private async Task ReadAsRootAsync(ConcordClient client, CancellationToken stop)
    {
        await applied.ReadAsync(stop);
        var trust = await client.Identities.ListTrustRulesAsync(new(), cancellationToken: stop);
        Set.Trust = trust.Rules.ToDictionary(static one => one.Name);
        var list = await client.Auth.RoleListAsync(new(), cancellationToken: stop);
        foreach (var names in list.Roles.Except([AccessSet.RootRole]).Chunk(16))
        {
            var roles = await Task.WhenAll(names.Select(name => client.GetPermissionsAsync(name, stop)));
            foreach (var (name, permissions) in names.Zip(roles))
            {
                Roles[name] = RoleRight.Describe(permissions);
            }
        }
    }

    private async Task ReadAsOwnerAsync(ConcordClient client, CancellationToken stop)
    {
        var list = await client.Identities.ListRightsAsync(new(), cancellationToken: stop);
        var grants = list.Rights.ToLookup(
            static one => one.Role,
            static one => ConfigPermissions.Grant(one.Target, one.Right)
        );
        _ownGrants = [.. caller.Roles.SelectMany(role => grants[role])];
        foreach (var role in grants.Where(static one => one.Key != AccessSet.RootRole))
        {
            Roles[role.Key] = [.. role.Where(static one => one.CanMatch).Select(RoleRight.Of).Where(MayChange)];
        }
    }
}
