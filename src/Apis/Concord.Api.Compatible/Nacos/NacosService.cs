using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Registry.Model;
using Concord.Registry.Views;
using Concord.Settings;

namespace Concord.Api.Compatible.Nacos;

/// <summary>A service as a client names it, and its instances in both directions.</summary>
/// <param name="Name">As the client has sent it, like <paramref name="Group"/> and <paramref name="Clusters"/>.</param>
/// <param name="Service">The name in the registry.</param>
internal sealed record NacosService(string Name, string Group, string Clusters, string Service, string Environment)
{
    public const string GroupMark = ".g-";

    private const string Api = "nacos";
    private const string DefaultCluster = "DEFAULT";
    private const int ClustersCharactersMax = 512;

    public static NacosService Of(NacosRequest body, CompatibleOptions options) =>
        new(
            body.ServiceName ?? "",
            body.GroupName ?? NacosNames.DefaultGroup,
            RegistryNames.Text(body.Clusters ?? body.Cluster ?? "", ClustersCharactersMax, "clusters"),
            RegistryNames.Service(body.ServiceName + SuffixOf(body, options), "serviceName"),
            RegistryNames.Environment(options.NacosEnvironment(body.Namespace), "namespace")
        );

    public static string SuffixOf(NacosRequest body, CompatibleOptions options) =>
        options.NacosGroup(body.GroupName) is { } group ? GroupMark + group : "";

    public Registration RegistrationOf(NacosInstance? instance)
    {
        if (instance is null || !double.IsFinite(instance.Weight ?? 1))
        {
            throw AdapterErrors.Invalid("The instance is missing or not valid.", "instance", "Give its ip and port.");
        }

        var metadata = instance.Metadata ?? [];
        var scheme = metadata.GetValueOrDefault("secure") == "true" ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var endpoint = InstanceEndpoint.From("", scheme, instance.Ip ?? "", instance.Port ?? 0, "instance");

        // An id is unique across environments, and two namespaces may use the same address.
        return new ForeignInstance(Service, $"{endpoint.Authority}@{Environment}".TrimEnd('@'))
        {
            Source = new(Api, JsonSerializer.Serialize(instance, NacosJson.Default.NacosInstance)),
            Environment = Environment,
            Endpoints = [endpoint],
            Zone = instance.ClusterName is null or "" or DefaultCluster ? null : instance.ClusterName,
            Weight = (int)Math.Round((instance.Weight ?? 1) * RegistryLimits.WeightDefault),
            Metadata = metadata,
            State =
                instance.Enabled == false ? InstanceState.Draining
                : instance.Healthy == false ? InstanceState.Critical
                : InstanceState.Passing,
        }.ToRegistration();
    }

    public JsonObject InfoOf(ResolvedInstances view, bool healthyOnly = false) =>
        new()
        {
            ["name"] = Name,
            ["groupName"] = Group,
            ["clusters"] = Clusters,
            ["cacheMillis"] = 10_000,
            // Clients ignore a list if this goes back, as the clock of another member could.
            ["lastRefTime"] = view.Revision,
            ["checksum"] = "",
            ["allIPs"] = false,
            ["reachProtectionThreshold"] = false,
            ["hosts"] = new JsonArray([
                .. view.Instances.Where(one => !healthyOnly || one.State.IsHealthy()).Select(HostOf).OfType<JsonNode>(),
            ]),
        };

    /// <summary>Null if the client must not call the instance.</summary>
    private JsonObject? HostOf(RegistryInstance instance)
    {
        var source = instance.SourceAs(Api, NacosJson.Default.NacosInstance);
        var cluster = (source is null ? instance.Record.Zone : source.ClusterName) is { Length: > 0 } named
            ? named
            : DefaultCluster;
        if (
            instance.State is InstanceState.Draining or InstanceState.Maintenance
            || instance.MainEndpoint() is not { } endpoint
            || (Clusters.Length > 0 && !Clusters.Split(',').Contains(cluster))
            // The registry may fall back on other environments, but Nacos' users rely on separate namespaces.
            || (source is not null && instance.Environment != Environment)
        )
        {
            return null;
        }

        return new()
        {
            ["instanceId"] = instance.Id,
            ["ip"] = endpoint.Host,
            ["port"] = endpoint.Port,
            ["weight"] =
                source?.Weight is { } weight && double.IsFinite(weight)
                    ? weight
                    : (double)instance.Record.Weight / RegistryLimits.WeightDefault,
            ["healthy"] = instance.State.IsHealthy(),
            ["enabled"] = true,
            ["ephemeral"] = !instance.Record.Persistent,
            ["clusterName"] = cluster,
            ["serviceName"] = $"{Group}@@{Name}",
            ["metadata"] = new JsonObject(
                from entry in source?.Metadata ?? instance.ShownMetadata()
                select KeyValuePair.Create<string, JsonNode?>(entry.Key, entry.Value ?? "")
            ),
        };
    }
}
