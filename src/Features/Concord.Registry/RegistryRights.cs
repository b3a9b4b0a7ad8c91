using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Store;

namespace Concord.Registry;

/// <summary>
/// The permissions of a caller for services. They follow from its permissions for three ranges of keys. Read
/// permission for the keys of a service's instances shows them. Write permission for the key of an instance allows
/// registering it, renewing it and reporting its health. Write permission for a maintenance key allows taking the
/// instance out of service.
/// </summary>
/// <param name="user">The name for refusals.</param>
public sealed class RegistryRights(AccessRights rights, string user)
{
    public static RegistryRights Everything { get; } = new(AccessRights.Everything, "");

    public bool MaySee(string service) => rights.Allows(Access.Read, RegistryKeys.Instances(service));

    public void RequireSee(string service) =>
        Require(Access.Read, RegistryKeys.Instances(service), $"see the instances of {service}");

    /// <summary>
    /// A caller may only follow a view that it may see completely. A view with gaps would reveal that there is
    /// something secret.
    /// </summary>
    public void RequireSee(InstanceQuery query)
    {
        if (query.Service.Length > 0)
        {
            RequireSee(query.Service);
        }
        else
        {
            Require(
                Access.Read,
                RegistryKeys.InstancesFrom(query.Prefix),
                query.Prefix.Length == 0 ? "follow all services" : $"follow the services that begin with {query.Prefix}"
            );
        }
    }

    public bool MayRegister(string service, string id) =>
        rights.Allows(Access.Write, KeyRange.Single(RegistryKeys.Instance(service, id)));

    public void RequireRegister(string service, string id) =>
        Require(Access.Write, KeyRange.Single(RegistryKeys.Instance(service, id)), $"register {service}/{id}");

    public void RequireMaintain(string service, string id) =>
        Require(Access.Write, KeyRange.Single(RegistryKeys.Maintenance(service, id)), $"maintain {service}/{id}");

    public void RequireMaintainZone(string zone) =>
        Require(Access.Write, KeyRange.Single(RegistryKeys.Zone(zone)), $"switch maintenance for the zone {zone}");

    public void RequireConfigure(string service) =>
        Require(Access.Write, KeyRange.Single(RegistryKeys.Service(service)), $"configure {service}");

    public static IReadOnlyList<RequiredRight> ToRegister(string service, string id) =>
        Write(RegistryKeys.Instance(service, id));

    public static IReadOnlyList<RequiredRight> ToMaintain(string service, string id) =>
        Write(RegistryKeys.Maintenance(service, id));

    public static IReadOnlyList<RequiredRight> ToMaintainZone(string zone) => Write(RegistryKeys.Zone(zone));

    public static IReadOnlyList<RequiredRight> ToConfigure(string service) => Write(RegistryKeys.Service(service));

    /// <summary>For rejected credentials, and for refusals that concern no single key.</summary>
    public static RegistryException Refused(StoreError error)
    {
        var (_, message, remedy) = AuthRefusals.Of(error).Describe();
        return new(
            error == StoreError.PermissionDenied
                ? RegistryErrorCode.PermissionDenied
                : RegistryErrorCode.Unauthenticated,
            message,
            "",
            remedy
        );
    }

    private static IReadOnlyList<RequiredRight> Write(ReadOnlyMemory<byte> key) =>
        [new(Access.Write, KeyRange.Single(key))];

    private void Require(Access access, KeyRange range, string what)
    {
        if (!rights.Allows(access, range))
        {
            // A new grant replaces an earlier one for the same keys.
            var wanted = access == Access.Read && !rights.Allows(Access.Write, range) ? "read" : "readwrite";
            var keys = $"{Encoding.UTF8.GetString(range.Start.Span)}{(range.IsSingle ? "" : " --prefix")}";
            throw new RegistryException(
                RegistryErrorCode.PermissionDenied,
                $"Permission denied: user {user} may not {what}.",
                "",
                $"Ask for a role with this permission: 'concord role grant ROLE {wanted} {keys}' grants it."
            );
        }
    }
}
