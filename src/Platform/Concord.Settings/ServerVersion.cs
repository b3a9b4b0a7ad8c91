using System.Reflection;
using System.Text.Json.Serialization;

namespace Concord.Settings;

/// <summary>The versions that this server reports.</summary>
public static class ServerVersion
{
    /// <summary>The version of etcd's API. Clients use it to decide which features they may use.</summary>
    public const string EtcdApi = "3.6.14";

    public static string Product { get; } =
        typeof(ServerVersion)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
        ?? "unknown";

    /// <summary>
    /// The version without the patch number. All members of a cluster report the same, and this version of etcd can
    /// read their snapshots.
    /// </summary>
    private const string Cluster = "3.6.0";

    public static VersionAnswer Answer { get; } = new(EtcdApi, Cluster, Cluster, Product);
}

/// <param name="Storage">The version of etcd that can read a snapshot of this server.</param>
public sealed record VersionAnswer(
    [property: JsonPropertyName("etcdserver")] string EtcdServer,
    [property: JsonPropertyName("etcdcluster")] string EtcdCluster,
    [property: JsonPropertyName("storage")] string Storage,
    [property: JsonPropertyName("concord")] string Concord
);
