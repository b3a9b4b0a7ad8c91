using System.Text.Json.Nodes;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The list of instances that a client gets.</summary>
internal static class NacosHosts
{
    /// <summary>Null if the instance came through another API.</summary>
    public static NacosInstance? AsSent(this RegistryInstance instance) =>
        instance.SourceAs(NacosService.Api, NacosJson.Default.NacosInstance);

    public static JsonObject InfoOf(
        this NacosService service,
        ResolvedInstances view,
        NacosClock clock,
        bool healthyOnly = false
    ) =>
        new()
        {
            ["name"] = service.Name,
            ["groupName"] = service.Group.Name,
            ["clusters"] = service.Clusters,
            ["cacheMillis"] = 10_000,
            ["lastRefTime"] = clock.TimeOf(view.Revision),
            ["checksum"] = "",
            ["allIPs"] = false,
            ["reachProtectionThreshold"] = false,
            ["hosts"] = new JsonArray([
                .. HostsOf(service, view.Instances)
                    .GroupBy(static one => one.Address)
                    .Select(all =>
                        WithOperatorChanges(all)
                            .Where(one => healthyOnly ? one.Instance.State.IsHealthy() : IsListed(one.Instance))
                    )
                    .SelectMany(Distinct)
                    .Select(one => one.ToJson(service)),
            ]),
        };

    /// <summary>The instance at an address, also if lists leave it out. Null if there is none.</summary>
    public static JsonObject? DetailOf(this NacosService service, ResolvedInstances view, string ip, int port)
    {
        var found = HostsOf(service, view.Instances).Where(one => one.Address == (ip, port)).ToList();
        if (found.Count == 0)
        {
            return null;
        }

        var detail = Distinct(found).First().ToJson(service);
        detail["service"] = $"{service.Group.Name}@@{service.Name}";
        return detail;
    }

    private static IEnumerable<Host> HostsOf(NacosService service, IEnumerable<RegistryInstance> instances) =>
        instances
            .Where(one => service.Group.Has(one, service.Scope))
            .Select(static one => new Host(one, one.AsSent()))
            .Where(one =>
                one.Address is not null
                && (service.Clusters.Length == 0 || service.Clusters.Split(',').Contains(one.Cluster))
            );

    private static bool IsEnabled(RegistryInstance instance) =>
        instance.State is not (InstanceState.Draining or InstanceState.Maintenance);

    /// <summary>Some clients ignore "healthy", so an instance whose process has gone is left out.</summary>
    private static bool IsListed(RegistryInstance instance) =>
        IsEnabled(instance)
        && instance.Record
            is not (
                { IsSilent: true }
                or { State: InstanceState.Critical, Persistent: false, Said: not InstanceState.Critical }
            );

    /// <summary>An operator means an address, so all its entries in a batch share drain and override.</summary>
    private static IEnumerable<Host> WithOperatorChanges(IEnumerable<Host> atOneAddress)
    {
        foreach (var host in atOneAddress)
        {
            var batch = atOneAddress
                .Where(one => one.Sent is not null && one.Cluster == host.Cluster)
                .Select(static one => one.Instance.Record);
            if (host.Sent is null)
            {
                yield return host;
            }
            else if (
                !batch.Any(static one => one is { State: InstanceState.Draining, Said: not InstanceState.Draining })
            )
            {
                yield return host with
                {
                    Override = batch.Select(static one => one.Override).FirstOrDefault(static one => one is not null),
                };
            }
        }
    }

    /// <summary>An address may be registered through several APIs. Only clusters and batches repeat it.</summary>
    private static IEnumerable<Host> Distinct(IEnumerable<Host> atOneAddress)
    {
        var best = atOneAddress.OrderBy(static one => (!one.Instance.State.IsHealthy(), one.Sent is null)).ToList();
        return best is [{ Sent: null }, ..]
            ? best.Take(1)
            : best.Where(static one => one.Sent is not null).DistinctBy(static one => one.Instance.Record.Source);
    }

    private sealed record Host(RegistryInstance Instance, NacosInstance? Sent)
    {
        public (string Ip, int Port)? Address { get; } =
            Instance.MainEndpoint() is { } endpoint ? (endpoint.Host, endpoint.Port)
            : Sent is { Ip: { } ip } ? (ip, 0)
            : null;

        public InstanceOverride? Override { get; init; } = Instance.Record.Override;

        public string Cluster => NacosService.ClusterOf(Sent is null ? Instance.Record.Zone : Sent.ClusterName);

        public JsonObject ToJson(NacosService service) =>
            new()
            {
                ["instanceId"] = Sent?.InstanceId is [_, ..] id ? id : Instance.Id,
                ["ip"] = Sent?.Ip ?? Address!.Value.Ip,
                ["port"] = Address!.Value.Port,
                ["weight"] =
                    (Override?.Factor ?? Sent?.Weight) is { } weight && double.IsFinite(weight)
                        ? weight
                        : (double)Instance.Record.Weight / RegistryLimits.WeightDefault,
                ["healthy"] = Instance.State.IsHealthy(),
                ["enabled"] = IsEnabled(Instance),
                ["ephemeral"] = !Instance.Record.Persistent,
                ["clusterName"] = Cluster,
                ["serviceName"] = $"{service.Group.Name}@@{service.Name}",
                ["metadata"] = new JsonObject(
                    from entry in Metadata()
                    select KeyValuePair.Create<string, JsonNode?>(entry.Key, entry.Value ?? "")
                ),
            };

        private IEnumerable<KeyValuePair<string, string>> Metadata() =>
            Override is { } set && Sent?.Metadata is { } own
                ? set.Metadata.Concat(own).DistinctBy(static one => one.Key)
                : Sent?.Metadata ?? Instance.ShownMetadata();
    }
}
