namespace Concord.Client.Registry;

/// <summary>An instance, with its state as callers see it.</summary>
public sealed record ServiceInstance
{
    public required string Service { get; init; }

    public required string Id { get; init; }

    /// <summary>Increases with each registration of the id.</summary>
    public required long Generation { get; init; }

    public required IReadOnlyList<ServiceEndpoint> Endpoints { get; init; }

    /// <summary>Such as "prod". Empty: the instance serves the callers of all environments.</summary>
    public string Environment { get; init; } = "";

    public required string Zone { get; init; }

    public required string Region { get; init; }

    public required string Version { get; init; }

    public required int Weight { get; init; }

    public required IReadOnlyList<string> Tags { get; init; }

    public required IReadOnlyDictionary<string, string> Metadata { get; init; }

    public required InstanceState State { get; init; }

    public required string Reason { get; init; }

    /// <summary>True if the instance stays until it is deregistered.</summary>
    public required bool Persistent { get; init; }

    /// <summary>
    /// True if the instance did not answer in time, but keeps its state because too many others did not answer either.
    /// </summary>
    public required bool Held { get; init; }

    /// <summary>
    /// The agent through which the instance was registered. When the agent's host dies, the instance becomes critical.
    /// Empty: none.
    /// </summary>
    public string Node { get; init; } = "";

    /// <summary>The revision of the store at which the instance last changed.</summary>
    public required long Revision { get; init; }

    public required DateTimeOffset Registered { get; init; }

    public required DateTimeOffset StateSince { get; init; }

    public InstanceKey Key => new(Service, Id);
}

/// <summary>Identifies one instance.</summary>
public readonly record struct InstanceKey(string Service, string Id) : IComparable<InstanceKey>
{
    public int CompareTo(InstanceKey other) =>
        string.CompareOrdinal(Service, other.Service) is not 0 and var byService
            ? byService
            : string.CompareOrdinal(Id, other.Id);

    public static bool operator <(InstanceKey left, InstanceKey right) => left.CompareTo(right) < 0;

    public static bool operator <=(InstanceKey left, InstanceKey right) => left.CompareTo(right) <= 0;

    public static bool operator >(InstanceKey left, InstanceKey right) => left.CompareTo(right) > 0;

    public static bool operator >=(InstanceKey left, InstanceKey right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"{Service}/{Id}";
}
