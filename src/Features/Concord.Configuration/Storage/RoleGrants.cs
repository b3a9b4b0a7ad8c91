using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>Plans the changes of a role's permissions that grant or revoke a right on configurations.</summary>
public static class RoleGrants
{
    private static readonly string[] Folders = [ConfigurationRight.Published, ConfigurationRight.Drafts];

    /// <summary>The grants of a role, including those that are stored as key ranges.</summary>
    public static IEnumerable<ConfigurationGrant> Of(AuthRole role)
    {
        var ranges = role.Permissions.Select(FromRange).OfType<ConfigurationGrant>().ToHashSet();
        return ranges
            .Where(grant =>
                grant.Right != ConfigurationRight.Read
                || !ranges.Contains(grant with { Right = ConfigurationRight.Edit })
            )
            .Concat(StoredGrants.Of(role));
    }

    /// <summary>Empty if the role has the grant already.</summary>
    public static IReadOnlyList<AuthChange> ToGrant(AuthRole role, ConfigurationGrant grant) =>
        [
            .. from needed in PermissionsOf(grant)
            let present = Find(role, needed.Range)?.Access ?? Access.None
            where !present.HasFlag(needed.Access)
            select new GrantPermission(role.Name, needed with { Access = needed.Access | present }),
        ];

    /// <summary>Empty if the role does not have the grant. The permission to read the defaults stays.</summary>
    public static IReadOnlyList<AuthChange> ToRevoke(AuthRole role, ConfigurationGrant grant)
    {
        if (!grant.IsKeyRanges)
        {
            return Removal(role, [StoredGrants.PermissionOf(grant).Range]);
        }

        // Editing and publishing use the same two ranges, so the one that stays is granted again.
        var staying = Of(role).Where(one => one.IsKeyRanges && one.Target == grant.Target).ToList();
        return staying.Remove(grant)
            ?
            [
                .. Removal(role, Folders.Select(folder => Range(folder, grant.Target))),
                .. staying.SelectMany(OwnRanges).Select(permission => new GrantPermission(role.Name, permission)),
            ]
            : [];
    }

    /// <summary>Removes all rights on the target of a grant, and patterns that were stored without effect.</summary>
    public static IReadOnlyList<AuthChange> ToRevokeAll(AuthRole role, ConfigurationGrant grant) =>
        Removal(
            role,
            [
                .. from target in new[] { grant.Target, $"{grant.Application}/{grant.Environment}" }.Distinct()
                from folder in Folders
                select Range(folder, target),
                .. ConfigurationRight.All.Select(right =>
                    StoredGrants.PermissionOf(grant with { Right = right }).Range
                ),
            ]
        );

    private static IReadOnlyList<AuthChange> Removal(AuthRole role, IEnumerable<KeyRange> ranges) =>
        [
            .. ranges
                .Where(range => Find(role, range) is not null)
                .Select(range => new RevokePermission(role.Name, range)),
        ];

    private static IEnumerable<Permission> PermissionsOf(ConfigurationGrant grant)
    {
        var defaults = new ConfigurationGrant(ConfigurationRight.Read, grant.Application, ConfigurationGrant.Defaults);
        return !grant.IsKeyRanges ? [StoredGrants.PermissionOf(grant)]
            : grant.Environment is NamePattern.Any or ConfigurationGrant.Defaults ? OwnRanges(grant)
            : OwnRanges(grant).Concat(OwnRanges(defaults));
    }

    private static IEnumerable<Permission> OwnRanges(ConfigurationGrant grant) =>
        grant.Right.Keys.Select(keys => new Permission(
            keys.Writes ? Access.ReadWrite : Access.Read,
            Range(keys.Begin, grant.Target)
        ));

    private static ConfigurationGrant? FromRange(Permission permission)
    {
        var key = Encoding.UTF8.GetString(permission.Range.Start.Span);
        var folder = Array.Find(Folders, one => key.StartsWith(one, StringComparison.Ordinal));
        var right = (folder, permission.Access) switch
        {
            (ConfigurationRight.Published, Access.Read) => ConfigurationRight.Read,
            (ConfigurationRight.Published, Access.ReadWrite) => ConfigurationRight.Publish,
            (ConfigurationRight.Drafts, Access.ReadWrite) => ConfigurationRight.Edit,
            _ => null,
        };
        if (
            right is null
            || NamePattern.IsPattern(key)
            || !AreEqual(permission.Range, KeyRange.Prefix(permission.Range.Start))
        )
        {
            return null;
        }

        return key[folder!.Length..].Split('/') switch
        {
            [var application, ""] => new(right, application, NamePattern.Any),
            [var application, var environment, ""] => new(right, application, environment),
            _ => null,
        };
    }

    private static Permission? Find(AuthRole role, KeyRange range) =>
        role.Permissions.FirstOrDefault(one => AreEqual(one.Range, range));

    private static bool AreEqual(KeyRange left, KeyRange right) =>
        left.Start.Span.SequenceEqual(right.Start.Span) && left.End.Span.SequenceEqual(right.End.Span);

    private static KeyRange Range(string folder, string target) =>
        KeyRange.Prefix(Encoding.UTF8.GetBytes($"{folder}{target}/"));
}
