using Concord.Protocol.V1;

namespace Concord.Cli.Access;

/// <summary>Rights on configurations are stored as permissions on keys. This names them as they were granted.</summary>
internal static class PermissionMeaning
{
    public static (string Right, string On) Of(KeyPermission permission)
    {
        var keys = PermissionText.KeysOf(permission.Range);
        if (
            permission is { Access: KeyAccess.ReadWrite, Range.IsSingle: true }
            && ConfigurationGrant.FromKey(keys) is { } grant
        )
        {
            return (grant.Right.Name, $"configurations of {grant.Target}");
        }

        var access = PermissionText.WordOf(permission.Access);
        if (keys.StartsWith("/concord/config/", StringComparison.Ordinal) && NamePattern.IsPattern(keys[..^1]))
        {
            return (access, $"{keys} (no effect; grant it again with grant-config)");
        }

        return (permission.Access, Below(ConfigurationRight.Published), Below(ConfigurationRight.Drafts)) switch
        {
            (KeyAccess.Read, { } target, _) => (ConfigurationRight.Read.Name, $"configurations of {target}"),
            (KeyAccess.ReadWrite, { } target, _) => (ConfigurationRight.Publish.Name, $"configurations of {target}"),
            (KeyAccess.Read, _, { } target) => (ConfigurationRight.Read.Name, $"drafts of {target}"),
            (KeyAccess.ReadWrite, _, { } target) => (ConfigurationRight.Edit.Name, $"configurations of {target}"),
            _ => (access, keys),
        };

        string? Below(string folder) =>
            permission.Range.IsSingle || !keys.StartsWith(folder, StringComparison.Ordinal)
                ? null
                : keys[folder.Length..] switch
                {
                    "*" => "*",
                    [.. var target, '/', '*'] => target,
                    _ => null,
                };
    }
}
