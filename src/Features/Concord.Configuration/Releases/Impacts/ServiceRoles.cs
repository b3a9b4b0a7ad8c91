using System.Runtime.CompilerServices;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>The roles that some user has together, or one role that nobody has yet.</summary>
/// <param name="Applications">The names and patterns that its roles may read, with the role for each.</param>
internal sealed record RoleSet(AccessRights Rights, IReadOnlyList<(string Name, string Role)> Applications);

/// <summary>
/// Finds the roles that name an application, without trying each role on each view. A role that reads everything names
/// none: it is usually that of people, who read secrets as masks. Immutable.
/// </summary>
internal sealed class ServiceRoles
{
    private static readonly ConditionalWeakTable<AuthState, ServiceRoles> Known = [];

    private readonly ILookup<string, (string Role, RoleSet Set)> _byName;
    private readonly string[] _patterns;

    private ServiceRoles(AuthState auth)
    {
        var users = auth
            .Users.Values.Where(static one => !one.IsRoot)
            .DistinctBy(static one => string.Join('\n', one.Roles))
            .ToList();
        var unheld = auth.Roles.Keys.Except(users.SelectMany(static one => one.Roles));
        _byName = (
            from rights in users
                .Select(one => RightsOf(auth, one.Name))
                .OfType<AccessRights>()
                .Concat(unheld.Select(name => AccessRights.OfRole(auth.Roles[name])))
            let set = new RoleSet(rights, [.. rights.Roles.SelectMany(Named).Distinct()])
            from named in set.Applications
            select (named, set)
        ).ToLookup(static one => one.named.Name, static one => (one.named.Role, one.set));
        _patterns = [.. _byName.Select(static one => one.Key).Where(NamePattern.IsPattern)];
    }

    public static ServiceRoles In(AuthState auth) => Known.GetValue(auth, static one => new(one));

    /// <summary>Null if there is no such user.</summary>
    public static AccessRights? RightsOf(AuthState auth, string user) =>
        auth.Identify(new(user, auth.Revision), out var rights) == StoreError.None ? rights : null;

    public IEnumerable<(string Role, RoleSet Set)> Naming(string application) =>
        _patterns
            .Where(one => NamePattern.Matches(one, application))
            .Append(application)
            .SelectMany(one => _byName[one]);

    private static IEnumerable<(string Name, string Role)> Named(AuthRole role) =>
        role
            .Permissions.Select(static one => Encoding.UTF8.GetString(one.Range.Start.Span))
            .Where(static key => key.StartsWith(ConfigurationRight.Published, StringComparison.Ordinal))
            .Select(static key => key[ConfigurationRight.Published.Length..].Split('/')[0])
            .Concat(StoredGrants.Of(role).Select(static grant => grant.Application))
            .Where(static name => name is not ("" or NamePattern.Any))
            .Select(name => (name, role.Name));
}
