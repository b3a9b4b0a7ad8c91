using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Configs;
using Concord.Extensions.References;

namespace Concord.Extensions.Following;

/// <summary>The complete and checked settings of a follower. Sources with equal settings share one follower.</summary>
internal sealed record FollowerSettings
{
    /// <summary>False if Concord is switched off in this process.</summary>
    public bool Enabled { get; init; } = true;

    public ConcordPrecedence Precedence { get; init; }

    public required IReadOnlyList<Uri> Endpoints { get; init; }

    public ConcordTlsOptions Tls { get; init; } = new();

    /// <summary>Null if the client names no user.</summary>
    public ConcordCredentials? Credentials { get; init; }

    public required ConfigurationView View { get; init; }

    public required KeyMapping Mapping { get; init; }

    /// <summary>Null if references are ordinary texts.</summary>
    public ReferenceSettings? References { get; init; }

    public required bool Optional { get; init; }

    public bool StopForRestart { get; init; }

    /// <summary>Null means the host.</summary>
    public string? Workload { get; init; }

    public required TimeSpan StartupBudget { get; init; }

    /// <summary>Null if there is no last known good file.</summary>
    public required string? CacheDirectory { get; init; }

    public ConfigCacheProtector? Protector { get; init; }

    public bool AllowClearSecrets { get; init; }

    public Func<ConcordClientOptions, ConcordClientOptions>? ConfigureClient { get; init; }

    /// <summary>
    /// True if a host says when the service has started. Before that, nothing is reported and no file is written.
    /// </summary>
    public bool ConfirmedByHost { get; init; }

    public ClientKey Client =>
        new(
            string.Join(' ', Endpoints),
            Tls,
            Credentials?.User,
            Credentials?.TokenFile ?? Credentials?.Password,
            ConfigureClient
        );

    public ConcordClientOptions ToClientOptions()
    {
        var options = new ConcordClientOptions
        {
            Endpoints = Endpoints,
            Tls = Tls,
            Credentials = Credentials,
        };
        return ConfigureClient?.Invoke(options) ?? options;
    }

    public FollowerKey Key => new(Client, View.Key, Mapping, References, CacheDirectory, Protector, AllowClearSecrets);

    public string EndpointNames =>
        string.Join(", ", Endpoints.Select(endpoint => endpoint.GetLeftPart(UriPartial.Authority)));
}

/// <summary>Sources with equal keys share a connection.</summary>
internal sealed record ClientKey(
    string Endpoints,
    ConcordTlsOptions Tls,
    string? User,
    string? Password,
    Func<ConcordClientOptions, ConcordClientOptions>? ConfigureClient
);

/// <summary>Sources with equal keys share a subscription.</summary>
internal sealed record FollowerKey(
    ClientKey Client,
    string View,
    KeyMapping Mapping,
    ReferenceSettings? References,
    string? CacheDirectory,
    ConfigCacheProtector? Protector,
    bool AllowClearSecrets
);
