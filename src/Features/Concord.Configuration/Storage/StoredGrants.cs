using System.Runtime.CompilerServices;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>Converts between a <see cref="ConfigurationGrant"/> and the permission that stands for it.</summary>
public static class StoredGrants
{
    private static readonly ConditionalWeakTable<AuthRole, ConfigurationGrant[]> OfRoles = [];

    public static IReadOnlyList<ConfigurationGrant> Of(AuthRole role) => OfRoles.GetValue(role, Read);

    public static Permission PermissionOf(ConfigurationGrant grant) =>
        new(Access.ReadWrite, KeyRange.Single(Encoding.UTF8.GetBytes(grant.Key)));

    private static ConfigurationGrant[] Read(AuthRole role) =>
        [
            .. role
                .Permissions.Where(static one => one is { Access: Access.ReadWrite, Range.IsSingle: true })
                .Select(static one => ConfigurationGrant.FromKey(Encoding.UTF8.GetString(one.Range.Start.Span)))
                .OfType<ConfigurationGrant>(),
        ];
}
