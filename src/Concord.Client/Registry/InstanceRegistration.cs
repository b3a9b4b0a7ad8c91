namespace Concord.Client.Registry;

/// <summary>The data with which an instance registers.</summary>
public sealed record InstanceRegistration
{
    public required string Service { get; init; }

    /// <summary>Unique within the service. A registration with the same id replaces the instance.</summary>
    public required string Id { get; init; }

    public IReadOnlyList<ServiceEndpoint> Endpoints { get; init; } = [];

    /// <summary>Such as "prod". Empty: the instance serves the callers of all environments.</summary>
    public string Environment { get; init; } = "";

    public string Zone { get; init; } = "";

    public string Region { get; init; } = "";

    public string Version { get; init; } = "";

    /// <summary>Its weight among the instances, 0 to 10000; with 0 it gets no calls. Null: 100.</summary>
    public int? Weight { get; init; }

    public IReadOnlyList<string> Tags { get; init; } = [];

    public IReadOnlyDictionary<string, string> Metadata { get; init; } = new Dictionary<string, string>();

    /// <summary>Null: passing, or starting for a persistent instance with a health check.</summary>
    public InstanceState? State { get; init; }

    /// <summary>The reason of the state, for people.</summary>
    public string Reason { get; init; } = "";
}
