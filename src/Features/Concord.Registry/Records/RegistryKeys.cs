using System.Security.Cryptography;
using System.Text;
using Concord.Mvcc;

namespace Concord.Registry.Records;

/// <summary>
/// Where the registry keeps things in the store.
/// <code>
/// /concord/registry/instances/SERVICE/ID               what the instance is and how it does (InstanceRecord)
/// /concord/registry/beats/SERVICE/ID                   on a lease: the instance is alive (its stream's attempt)
/// /concord/registry/beats/SERVICE/ID/HASH              empty, on a lease: a TTL check of its list was renewed in time
/// /concord/registry/maintenance/instances/SERVICE/ID   out of service (MaintenanceRecord); may outlive the instance
/// /concord/registry/maintenance/zones/ZONE             all that are in the zone are out of service
/// /concord/registry/services/SERVICE                   what operators have said about the service (ServiceRecord)
/// /concord/registry/environments/ENV/SERVICE           empty: the service has had an instance in the environment
/// /concord/registry/checkers/MEMBER                    empty, on a lease: the member runs health checks
/// /concord/registry/agents/NODE/USER                   empty, on a lease: an agent runs health checks as this user
/// /concord/check-requests/SERVICE/ID                   its CheckRequests; no permission for the registry shows them
/// /concord/lost-services/SERVICE/ENV                   empty: its last instance there has expired (LostServices)
/// </code>
/// </summary>
internal static class RegistryKeys
{
    public const string Prefix = "/concord/registry/";

    public const string InstancesPrefix = Prefix + "instances/";
    public const string BeatsPrefix = Prefix + "beats/";
    public const string InstanceMaintenancePrefix = Prefix + "maintenance/instances/";
    public const string ZoneMaintenancePrefix = Prefix + "maintenance/zones/";
    public const string ServicesPrefix = Prefix + "services/";
    public const string EnvironmentsPrefix = Prefix + "environments/";
    public const string CheckersPrefix = Prefix + "checkers/";
    public const string AgentsPrefix = Prefix + "agents/";

    /// <summary>More than the longest prefix, service name and id have together.</summary>
    private const int KeyBytesMax = 400;

    public static KeyRange All { get; } = Under(Prefix);

    public static KeyRange Zones { get; } = Under(ZoneMaintenancePrefix);

    public static KeyRange Environments { get; } = Under(EnvironmentsPrefix);

    public static KeyRange Checkers { get; } = Under(CheckersPrefix);

    public static ReadOnlyMemory<byte> Instance(string service, string id) => Bytes($"{InstancesPrefix}{service}/{id}");

    public static KeyRange Instances(string service) => Under($"{InstancesPrefix}{service}/");

    /// <summary>The instances of all services whose names begin with this text.</summary>
    public static KeyRange InstancesFrom(string prefix) => Under(InstancesPrefix + prefix);

    public static ReadOnlyMemory<byte> Beat(string service, string id) => Bytes($"{BeatsPrefix}{service}/{id}");

    /// <summary>The hash keeps the key below <see cref="KeyBytesMax"/>.</summary>
    public static ReadOnlyMemory<byte> CheckBeat(string service, string id, string check) =>
        Bytes($"{BeatsPrefix}{service}/{id}/{Convert.ToHexStringLower(SHA256.HashData(Bytes(check)), 0, 8)}");

    public static ReadOnlyMemory<byte> CheckRequests(string service, string id) =>
        Bytes($"/concord/check-requests/{service}/{id}");

    public static KeyRange Beats(string service) => Under($"{BeatsPrefix}{service}/");

    public static KeyRange BeatsFrom(string prefix) => Under(BeatsPrefix + prefix);

    public static ReadOnlyMemory<byte> Maintenance(string service, string id) =>
        Bytes($"{InstanceMaintenancePrefix}{service}/{id}");

    public static KeyRange Maintenances(string service) => Under($"{InstanceMaintenancePrefix}{service}/");

    public static KeyRange MaintenancesFrom(string prefix) => Under(InstanceMaintenancePrefix + prefix);

    public static ReadOnlyMemory<byte> Zone(string zone) => Bytes(ZoneMaintenancePrefix + zone);

    public static ReadOnlyMemory<byte> Service(string service) => Bytes(ServicesPrefix + service);

    public static ReadOnlyMemory<byte> Environment(string environment, string service) =>
        Bytes($"{EnvironmentsPrefix}{environment}/{service}");

    public static ReadOnlyMemory<byte> Checker(string member) => Bytes(CheckersPrefix + member);

    /// <param name="user">Empty if the agent has no user.</param>
    public static ReadOnlyMemory<byte> Agent(string node, string user) => Bytes($"{AgentsPrefix}{node}/{user}");

    public static KeyRange Agents(string node) => Under($"{AgentsPrefix}{node}/");

    /// <summary>Takes the service and the id from the end of a key.</summary>
    public static (string Service, string Id) NameOf(KeyVersion item, string prefix)
    {
        var tail = Tail(item, prefix);
        var slash = tail.IndexOf('/', StringComparison.Ordinal);
        return slash < 0 ? (tail, "") : (tail[..slash], tail[(slash + 1)..]);
    }

    public static string Tail(KeyVersion item, string prefix) => Encoding.UTF8.GetString(item.KeySpan[prefix.Length..]);

    /// <summary>
    /// True if only a plain put can have made the key. The registry ignores it, because each list would make a text of
    /// twice its size. The keys of agents have longer names, and no list keeps them.
    /// </summary>
    public static bool IsTooLong(KeyVersion item) => item.KeySpan.Length > KeyBytesMax && !IsUnder(item, AgentsPrefix);

    public static bool IsUnder(KeyVersion item, string prefix) =>
        item.KeySpan.Length >= prefix.Length && Ascii.Equals(item.KeySpan[..prefix.Length], prefix);

    private static KeyRange Under(string prefix) => KeyRange.Prefix(Bytes(prefix));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
