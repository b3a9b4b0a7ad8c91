using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Model;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Views;

namespace Concord.Server.Registry.Rest;

/// <summary>
/// Lists instances in the format of Prometheus' HTTP service discovery
/// (https://prometheus.io/docs/prometheus/latest/http_sd/).
/// </summary>
internal static class PrometheusDiscovery
{
    private const string MetricsEndpoint = "metrics";

    private const string Prefix = "__meta_concord_";

    /// <summary>Critical instances are included. Prometheus itself finds out whether it can scrape them.</summary>
    /// <remarks>The targets are made while they are written, because their labels copy the tags and keys.</remarks>
    public static IEnumerable<PrometheusTargets> Of(ResolvedInstances found) =>
        found
            .Instances.Where(static one => one.State != InstanceState.Maintenance && one.Record.Endpoints.Count > 0)
            .Select(static one =>
                Target(
                    one,
                    one.Record.Endpoints.FirstOrDefault(static endpoint => endpoint.Name == MetricsEndpoint)
                        ?? one.Record.Endpoints[0]
                )
            );

    private static PrometheusTargets Target(RegistryInstance one, InstanceEndpoint endpoint)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            [Prefix + "service"] = one.Service,
            [Prefix + "instance"] = one.Id,
            [Prefix + "state"] = one.State.Word(),
            [Prefix + "scheme"] = endpoint.Scheme,
            [Prefix + "zone"] = one.Record.Zone,
            [Prefix + "region"] = one.Record.Region,
            [Prefix + "version"] = one.Record.Version,

            // There is a separator at both ends, so a rule can match one tag without matching a part of another one.
            [Prefix + "tags"] = one.Record.Tags.Count == 0 ? "" : $",{string.Join(',', one.Record.Tags)},",
        };

        // Prometheus uses the scheme in this label instead of the scheme in its own settings. Only http and https are
        // meaningful there.
        if (endpoint.Scheme is "http" or "https")
        {
            labels["__scheme__"] = endpoint.Scheme;
        }

        foreach (var (key, value) in one.Record.Metadata)
        {
            labels[
                $"{Prefix}metadata_{string.Concat(key.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '_'))}"
            ] = value;
        }

        return new([endpoint.Authority], labels);
    }
}
