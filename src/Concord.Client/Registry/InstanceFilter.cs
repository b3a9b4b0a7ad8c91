namespace Concord.Client.Registry;

/// <summary>Selects instances. All given conditions must hold.</summary>
public sealed record InstanceFilter
{
    /// <summary>The name of one service. Empty: the services whose names begin with <see cref="Prefix"/>.</summary>
    public string Service { get; init; } = "";

    /// <summary>If this and the service are empty, the filter selects all services.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>
    /// The caller's environment. Once a service is known there, the caller gets only its instances there and those
    /// without an environment. Empty: all instances.
    /// </summary>
    public string Environment { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];

    public string Zone { get; init; } = "";

    public string Version { get; init; } = "";

    /// <summary>Instances in any of these states. Empty: in every state.</summary>
    public IReadOnlyList<InstanceState> States { get; init; } = [];

    /// <summary>
    /// Only passing and warning instances. If a service has too few of them, its critical ones are returned too, and
    /// its summary reports this.
    /// </summary>
    public bool Healthy { get; init; }

    public static InstanceFilter Of(string service) => new() { Service = service };
}
