using System.Collections.ObjectModel;

namespace Concord.Settings;

/// <summary>The APIs for unmodified clients of other systems. An API without addresses is off.</summary>
public sealed record CompatibleOptions
{
    /// <summary>Nacos clients add this to the configured port for gRPC.</summary>
    public const int NacosGrpcOffset = 1000;

    /// <summary>The environment of requests that name none.</summary>
    public string Environment { get; init; } = "default";

    public IReadOnlyList<Uri> SpringUrls { get; init; } = [];

    public IReadOnlyList<Uri> EurekaUrls { get; init; } = [];

    public IReadOnlyList<Uri> ConsulUrls { get; init; } = [];

    /// <summary>"keys", or the format of the one key "data" that has all settings of an application.</summary>
    public string ConsulConfigFormat { get; init; } = "keys";

    public IReadOnlyList<Uri> DnsUrls { get; init; } = [];

    /// <summary>DNS queries have no credentials, so they get the rights of this user. Empty refuses them.</summary>
    public string DnsUser { get; init; } = "";

    public IReadOnlyList<Uri> NacosUrls { get; init; } = [];

    /// <summary>Other names for namespaces and groups, such as an environment for a UUID.</summary>
    public IReadOnlyDictionary<string, string> NacosNames { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>"tcp" or "none": the check that a persistent instance gets when it registers.</summary>
    public string NacosHealthCheck { get; init; } = "tcp";

    public IReadOnlyList<Uri> ApolloUrls { get; init; } = [];

    /// <summary>The APIs that are on.</summary>
    public CompatibleListener[] Listeners =>
        Array.FindAll<CompatibleListener>(
            [
                new("spring", SpringUrls),
                new("eureka", EurekaUrls),
                new("consul", ConsulUrls),
                new("dns", DnsUrls),
                new("nacos", [.. NacosUrls.Union(NacosUrls.Where(static url => url.Port != 0).Select(NacosGrpcUrl))]),
                new("apollo", ApolloUrls),
            ],
            static one => one.Urls.Count > 0
        );

    private static Uri NacosGrpcUrl(Uri url) => new UriBuilder(url) { Port = url.Port + NacosGrpcOffset }.Uri;
}

public sealed record CompatibleListener(string Name, IReadOnlyList<Uri> Urls)
{
    public string Flag => $"--listen-{Name}-urls";
}
