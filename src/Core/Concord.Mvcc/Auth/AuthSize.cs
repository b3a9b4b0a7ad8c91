namespace Concord.Mvcc.Auth;

/// <summary>Estimates the memory of users and roles, including their computed permissions.</summary>
internal static class AuthSize
{
    /// <summary>A user or a role without its texts, with its place in the dictionary.</summary>
    private const int EntryBytes = 400;

    /// <summary>A role of a user, without the characters of its name.</summary>
    private const int GrantBytes = 100;

    /// <summary>A permission without its keys, with its intervals for reading and for writing.</summary>
    private const int PermissionBytes = 300;

    /// <summary>The keys are in the permission, in the intervals for reading and in those for writing.</summary>
    private const int CopiesOfKeys = 3;

    public static long Of(AuthState state) => state.Users.Values.Sum(Of) + state.Roles.Values.Sum(Of);

    /// <summary>The size after a change. It measures only what the change concerns.</summary>
    public static long After(AuthState before, AuthState after, AuthChange change)
    {
        return change switch
        {
            AddUser one => WithUser(one.User),
            DeleteUser one => WithUser(one.User),
            ChangePassword one => WithUser(one.User),
            GrantRole one => WithUser(one.User),
            RevokeRole one => WithUser(one.User),
            AddRole one => WithRole(one.Role),
            GrantPermission one => WithRole(one.Role),
            RevokePermission one => WithRole(one.Role),
            DeleteRole => Of(after),
            _ => before.SizeBytes,
        };

        long WithUser(string name) => before.SizeBytes - Of(before.User(name)) + Of(after.User(name));

        long WithRole(string name) => before.SizeBytes - Of(before.Role(name)) + Of(after.Role(name));
    }

    private static long Of(AuthUser? user) =>
        user is null
            ? 0
            : EntryBytes
                + (sizeof(char) * (user.Name.Length + user.PasswordHash.Length))
                + user.Roles.Sum(static role => GrantBytes + (sizeof(char) * (long)role.Length));

    private static long Of(AuthRole? role) =>
        role is null
            ? 0
            : EntryBytes
                + (sizeof(char) * role.Name.Length)
                + role.Permissions.Sum(static one => PermissionBytes + (CopiesOfKeys * KeyBytes(one.Range)));

    /// <summary>The interval of a single key has the key twice.</summary>
    private static long KeyBytes(KeyRange range) =>
        range.Start.Length + (range.IsSingle ? range.Start : range.End).Length;
}
