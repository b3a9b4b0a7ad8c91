using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Native.Registry.Rest;

/// <summary>
/// Lists instances in the format of Prometheus' HTTP service discovery
/// (https://prometheus.io/docs/prometheus/latest/http_sd/).
/// </summary>
internal static class PrometheusDiscovery
{
    private const string MetricsEndpoint = "metrics";

    private const string Prefix = "__meta_concord_";

    /// <summary>Critical instances are included. Prometheus itself finds out whether it can scrape them.</summary>
    /// <remarks>
    /// The targets are made while they are written, because their labels copy the tags and keys. The answer counts by
    /// the size of its JSON, so it must not keep the instances or the parts of records that it leaves out.
    /// </remarks>
    public static IEnumerable<PrometheusTargets> Of(ResolvedInstances found) =>
        found
            .Instances.Where(static one => one.State != InstanceState.Maintenance && one.Record.Endpoints.Count > 0)
            .Select(static one => new Listed(one))
            .ToArray()
            .Select(Target);

    private static PrometheusTargets Target(Listed one)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            [Prefix + "service"] = one.Service,
            [Prefix + "instance"] = one.Id,
            [Prefix + "state"] = one.State.Word(),
            [Prefix + "scheme"] = one.Endpoint.Scheme,
            [Prefix + "zone"] = one.Zone,
            [Prefix + "region"] = one.Region,
            [Prefix + "version"] = one.Version,

            // There is a separator at both ends, so a rule can match one tag without matching a part of another one.
            [Prefix + "tags"] = one.Tags.Count == 0 ? "" : $",{string.Join(',', one.Tags)},",
        };

        // Prometheus uses the scheme in this label instead of the scheme in its own settings. Only http and https are
        // meaningful there.
        if (one.Endpoint.Scheme is "http" or "https")
        {
            labels["__scheme__"] = one.Endpoint.Scheme;
        }

        if (one.Environment.Length > 0)
        {
            labels[Prefix + "environment"] = one.Environment;
        }

        foreach (var (key, value) in one.Metadata)
        {
            labels[
                $"{Prefix}metadata_{string.Concat(key.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '_'))}"
            ] = value;
        }

        return new([one.Endpoint.Authority], labels);
    }

    /// <summary>The parts of an instance that its target shows.</summary>
    private sealed class Listed(RegistryInstance one)
    {
        public string Service { get; } = one.Service;

        public string Id { get; } = one.Id;

        public InstanceState State { get; } = one.State;

        public InstanceEndpoint Endpoint { get; } =
            one.Record.Endpoints.FirstOrDefault(static endpoint => endpoint.Name == MetricsEndpoint)
            ?? one.Record.Endpoints[0];

        public string Environment { get; } = one.Environment;

        public string Zone { get; } = one.Record.Zone;

        public string Region { get; } = one.Record.Region;

        public string Version { get; } = one.Record.Version;

        public IReadOnlyList<string> Tags { get; } = one.Record.Tags;

        public IReadOnlyDictionary<string, string> Metadata { get; } = one.Record.Metadata;
    }
}
