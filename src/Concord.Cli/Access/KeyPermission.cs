using Concord.Client;
using Concord.Client.Kv;
using PermissionType = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Cli.Access;

[Flags]
internal enum KeyAccess
{
    None = 0,
    Read = 1,
    Write = 2,
    ReadWrite = Read | Write,
}

/// <summary>What a role may do with the keys of a range. A role has at most one for the same range.</summary>
internal sealed record KeyPermission(KeyAccess Access, KeyRange Range);

/// <summary>Reads and changes the permissions of a role.</summary>
internal static class KeyPermissions
{
    public static async Task<IReadOnlyList<KeyPermission>> GetPermissionsAsync(
        this ConcordClient client,
        string role,
        CancellationToken stop = default
    )
    {
        var answer = await client.Auth.RoleGetAsync(new() { Role = role }, cancellationToken: stop);
        return [.. answer.Perm.Select(Of)];
    }

    /// <summary>It replaces the role's permission for the same range.</summary>
    public static Task GrantPermissionAsync(
        this ConcordClient client,
        string role,
        KeyPermission permission,
        CancellationToken stop = default
    )
    {
        var message = new Protocol.Etcd.Permission
        {
            PermType = permission.Access switch
            {
                KeyAccess.Read => PermissionType.Read,
                KeyAccess.Write => PermissionType.Write,
                KeyAccess.ReadWrite => PermissionType.Readwrite,
                _ => throw new ArgumentException("A permission must allow reading or writing.", nameof(permission)),
            },
            Key = permission.Range.Start.ToByteString(),
            RangeEnd = permission.Range.End.ToByteString(),
        };
        return client
            .Auth.RoleGrantPermissionAsync(new() { Name = role, Perm = message }, cancellationToken: stop)
            .ResponseAsync;
    }

    /// <summary>Revokes the permission for exactly this range.</summary>
    public static Task RevokePermissionAsync(
        this ConcordClient client,
        string role,
        KeyRange range,
        CancellationToken stop = default
    )
    {
        var request = new Protocol.Etcd.AuthRoleRevokePermissionRequest
        {
            Role = role,
            Key = range.Start.ToByteString(),
            RangeEnd = range.End.ToByteString(),
        };
        return client.Auth.RoleRevokePermissionAsync(request, cancellationToken: stop).ResponseAsync;
    }

    private static KeyPermission Of(Protocol.Etcd.Permission permission)
    {
        var access = permission.PermType switch
        {
            PermissionType.Read => KeyAccess.Read,
            PermissionType.Write => KeyAccess.Write,
            _ => KeyAccess.ReadWrite,
        };
        var (start, end) = (KvBytes.From(permission.Key), KvBytes.From(permission.RangeEnd));
        return new(access, end.IsEmpty ? KeyRange.Single(start) : KeyRange.Between(start, end));
    }
}
