using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Users;
using ConfigurationGrant = Concord.Protocol.V1.ConfigurationGrant;
using ConfigurationRight = Concord.Protocol.V1.ConfigurationRight;

namespace Concord.Cli.AccessFiles;

/// <summary>
/// What the caller sees of a cluster's access. Only root sees trust rules, and grants on what it does not own.
/// </summary>
internal sealed class ClusterAccess(CallerIdentity caller, AppliedAccess applied)
{
    private List<ConfigurationGrant> _ownGrants = [];

    public CallerIdentity Caller => caller;

    public AppliedAccess Applied => applied;

    /// <summary>Everybody is root while access control is off.</summary>
    public bool IsRoot => string.IsNullOrEmpty(caller.User) || caller.Roles.Contains(AccessSet.RootRole);

    public Dictionary<string, List<RoleRight>> Roles { get; } = [];

    public AccessSet Set { get; } = new();

    public static async Task<ClusterAccess> ReadAsync(ConcordClient client, CancellationToken stop)
    {
        var cluster = new ClusterAccess(await client.Identities.WhoAmIAsync(stop), new(client));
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
        Set.Trust = (await client.Identities.ListTrustRulesAsync(stop)).ToDictionary(static one => one.Name);
        foreach (var names in (await client.Users.ListRolesAsync(stop)).Except([AccessSet.RootRole]).Chunk(16))
        {
            var roles = await Task.WhenAll(names.Select(name => client.Users.GetRoleAsync(name, stop)));
            foreach (var (name, permissions) in names.Zip(roles))
            {
                Roles[name] = RoleRight.Describe(permissions);
            }
        }
    }

    private async Task ReadAsOwnerAsync(ConcordClient client, CancellationToken stop)
    {
        var grants = (await client.Identities.ListGrantsAsync(null, stop)).ToLookup(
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
