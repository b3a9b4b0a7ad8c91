using System.Runtime.CompilerServices;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Store;
using NamePattern = Concord.Protocol.V1.NamePattern;

namespace Concord.Registry;

/// <summary>
/// The permissions of a caller for services. They follow from its permissions for three ranges of keys. Read
/// permission for the keys of a service's instances shows them. Write permission for the key of an instance allows
/// registering it, renewing it and reporting its health. Write permission for a maintenance key allows taking the
/// instance out of service. A permission for the key of a service in an environment allows seeing or registering
/// instances only there. The environment in that key may be a pattern, such as <c>pr-*</c>.
/// </summary>
/// <param name="user">The name for refusals.</param>
public sealed class RegistryRights(AccessRights rights, string user)
{
    /// <summary>Rights are checked for each instance of a list, and a role may have thousands of permissions.</summary>
    private static readonly ConditionalWeakTable<AuthRole, string[]> PatternsOfRoles = [];

    public static RegistryRights Everything { get; } = new(AccessRights.Everything, "");

    public bool MaySee(string service) => rights.Allows(Access.Read, RegistryKeys.Instances(service));

    public bool MaySee(string service, string environment) =>
        MaySee(service) || AllowsIn(Access.Read, environment, service);

    public bool MaySee(RegistryInstance instance) => MaySee(instance.Service, instance.Environment);

    /// <summary>True if the caller may see or register any instance.</summary>
    public bool MayUseSome() =>
        Array.Exists([Access.Read, Access.Write], access =>
            rights.AllowsSome(access, RegistryKeys.InstancesFrom(""))
            || rights.AllowsSome(access, RegistryKeys.Environments)
        );

    /// <summary>True if the caller may see the services of the query in all environments.</summary>
    public bool MaySeeAll(InstanceQuery query) =>
        query.Service.Length > 0
            ? MaySee(query.Service)
            : rights.Allows(Access.Read, RegistryKeys.InstancesFrom(query.Prefix));

    public void RequireSee(string service) =>
        Require(Access.Read, RegistryKeys.Instances(service), $"see the instances of {service}");

    /// <summary>
    /// A caller may only follow a view that it may see completely. A view with gaps would reveal that there is
    /// something secret.
    /// </summary>
    public void RequireSee(InstanceQuery query)
    {
        if (
            query.Environment.Length > 0
            && NamesFor(query.Environment).Any(name => rights.Allows(Access.Read, EnvironmentKeys(query, name)))
        )
        {
            return;
        }

        if (
            query is { Service.Length: > 0, Environment: "" }
            && rights.AllowsSome(Access.Read, RegistryKeys.Environments)
        )
        {
            Require(
                Access.Read,
                RegistryKeys.Instances(query.Service),
                $"see the instances of {query.Service} in all environments, and the request names none"
            );
        }
        else if (query.Service.Length > 0)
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

    public bool MayRegister(string service, string id, string environment = "") =>
        rights.Allows(Access.Write, KeyRange.Single(RegistryKeys.Instance(service, id)))
        || AllowsIn(Access.Write, environment, service);

    /// <returns>The permission that allows it, to be checked again when the write is applied.</returns>
    public IReadOnlyList<RequiredRight> RequireRegister(string service, string id, string environment)
    {
        var (key, where) =
            environment.Length == 0 || MayRegister(service, id)
                ? (RegistryKeys.Instance(service, id), "")
                : (KeyIn(Access.Write, environment, service), $" in {environment}");
        Require(Access.Write, KeyRange.Single(key), $"register {service}/{id}{where}");
        return Write(key);
    }

    /// <param name="id">Empty for the whole service.</param>
    public bool MayMaintain(string service, string id) =>
        rights.Allows(Access.Write, KeyRange.Single(RegistryKeys.Maintenance(service, id)));

    public bool MayMaintainZone(string zone) => rights.Allows(Access.Write, KeyRange.Single(RegistryKeys.Zone(zone)));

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

    private static KeyRange EnvironmentKeys(InstanceQuery query, string environment) =>
        query.Service.Length > 0
            ? KeyRange.Single(RegistryKeys.Environment(environment, query.Service))
            : KeyRange.Prefix(RegistryKeys.Environment(environment, query.Prefix));

    private static string[] PatternsIn(AuthRole role) =>
        [
            .. role
                .Permissions.Select(static one => Encoding.UTF8.GetString(one.Range.Start.Span))
                .Where(static key => key.StartsWith(RegistryKeys.EnvironmentsPrefix, StringComparison.Ordinal))
                .Select(static key => key[RegistryKeys.EnvironmentsPrefix.Length..].Split('/')[0])
                .Where(NamePattern.IsPattern)
                .Distinct(),
        ];

    private bool AllowsIn(Access access, string environment, string service) =>
        environment.Length > 0 && rights.Allows(access, KeyRange.Single(KeyIn(access, environment, service)));

    /// <summary>The key whose permission gives the access, or else the one to ask for.</summary>
    private ReadOnlyMemory<byte> KeyIn(Access access, string environment, string service) =>
        NamesFor(environment)
            .Select(name => RegistryKeys.Environment(name, service))
            .FirstOrDefault(
                key => rights.Allows(access, KeyRange.Single(key)),
                RegistryKeys.Environment(environment, service)
            );

    /// <summary>What stands for an environment in the caller's permissions.</summary>
    private IEnumerable<string> NamesFor(string environment)
    {
        // The registry shortens production to prod, but a role may have the long name.
        string[] names = RegistryNames.LongName(environment) is { } twin ? [environment, twin] : [environment];
        var patterns = rights.Roles.SelectMany(static role => PatternsOfRoles.GetValue(role, PatternsIn));
        return names.Concat(patterns.Where(pattern => names.Any(name => NamePattern.Matches(pattern, name))));
    }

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
