using System.Text.Json.Serialization;
using Concord.Registry.Model;

namespace Concord.Registry.Records;

/// <summary>The stored form of an instance. It is compact JSON, so any key-value client can show it.</summary>
/// <param name="Generation">A revision of the store that grows with each registration of the id.</param>
public sealed record InstanceRecord(
    long Generation,
    InstanceState State,
    string Reason,
    long StateSinceUnixMs,
    long RegisteredUnixMs
)
{
    /// <summary>
    /// The reason for instances whose time to live has ended. This text is stored, and every version uses it to
    /// recognize why an instance is critical.
    /// </summary>
    public const string NoSignOfLife = "no sign of life: its time to live is over";

    public IReadOnlyList<InstanceEndpoint> Endpoints { get; init; } = [];

    /// <summary>Null if the instance serves all environments.</summary>
    public string? Environment { get; init; }

    public string Zone { get; init; } = "";

    public string Region { get; init; } = "";

    public string Version { get; init; } = "";

    public int Weight { get; init; }

    public IReadOnlyList<string> Tags { get; init; } = [];

    public IReadOnlyDictionary<string, string> Metadata { get; init; } = new Dictionary<string, string>();

    /// <summary><see cref="Weight"/> and <see cref="Metadata"/> include it. Null if there is none.</summary>
    public InstanceOverride? Override { get; init; }

    public bool Persistent { get; init; }

    public HealthCheck? Check { get; init; }

    /// <inheritdoc cref="Registration.Checks"/>
    public IReadOnlyList<InstanceCheck>? Checks { get; init; }

    /// <summary>For APIs in which an instance has one check.</summary>
    [JsonIgnore]
    public HealthCheck? FirstCheck => Check ?? Checks?[0].Check;

    /// <summary>
    /// The agent through which the instance was registered, by its name in the gossip group. Null if there was none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Node { get; init; }

    /// <summary>
    /// The state before the host was lost. The instance gets it again when the host comes back. Null if the host is not
    /// lost.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstanceState? BeforeLoss { get; init; }

    /// <summary>
    /// Takes the place of <see cref="BeforeLoss"/> when the gossip group forgets the host. The instance still gets this
    /// state when the host comes back, but a reported state takes effect at once and replaces it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstanceState? BeforeForgotten { get; init; }

    /// <summary>The state to which the end of a drain returns. Null if <see cref="Said"/> is newer.</summary>
    public InstanceState? BeforeDrain { get; init; }

    /// <summary>The state that the instance gets when its host comes back. Null if it does not wait for that.</summary>
    [JsonIgnore]
    public InstanceState? OnReturn => BeforeLoss ?? BeforeForgotten;

    /// <summary>
    /// The run of the host's agent that was lost. Null if the host is not lost, or if the agent does not report runs.
    /// See <see cref="Concord.Registry.Expiry.HostView.Runs"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? LostRun { get; init; }

    /// <summary>
    /// The last state that the instance itself has reported. When the instance continues its registration and reports
    /// the same state again, a state that others have set since then stays. Null if the record comes from a server
    /// version that did not store this.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstanceState? Said { get; init; }

    /// <inheritdoc cref="Registration.Nonce"/>
    public long Nonce { get; init; }

    /// <inheritdoc cref="Registration.Source"/>
    public InstanceSource? Source { get; init; }

    /// <inheritdoc cref="Registration.RemoveAfterSeconds"/>
    public int RemoveAfterSeconds { get; init; }

    /// <summary>True if the instance is critical only because its time to live has ended.</summary>
    [JsonIgnore]
    public bool IsSilent => State == InstanceState.Critical && Reason == NoSignOfLife;

    [JsonIgnore]
    public bool NeedsRenewal => !Persistent || Check is { Kind: HealthCheckKind.Ttl };

    public static InstanceRecord Of(Registration registration, long generation, long now) =>
        new(generation, registration.State, registration.Reason, now, now)
        {
            Endpoints = registration.Endpoints,
            Environment = registration.Environment.Length > 0 ? registration.Environment : null,
            Zone = registration.Zone,
            Region = registration.Region,
            Version = registration.Version,
            Weight = registration.Weight,
            Tags = registration.Tags,
            Metadata = registration.Metadata,
            Persistent = registration.Persistent,
            Check = registration.Check,
            Checks = registration
                .Checks?.Select(one => one.SinceUnixMs == 0 ? one with { SinceUnixMs = now } : one)
                .ToList(),
            Node = registration.Node,
            Said = registration.State,
            Nonce = registration.Nonce,
            Source = registration.Source,
            RemoveAfterSeconds = registration.RemoveAfterSeconds,
        };

    /// <summary>True if the instance has been critical for as long as its registration allows.</summary>
    public bool IsOverdue(long unixMs) =>
        State == InstanceState.Critical
        && (
            Checks?.Any(one => one.IsOverdue(unixMs))
            ?? (RemoveAfterSeconds > 0 && unixMs - StateSinceUnixMs >= RemoveAfterSeconds * 1000L)
        );
}

/// <summary>Marks an instance or a zone as out of service.</summary>
public sealed record MaintenanceRecord(string Reason, string Author, long TimeUnixMs)
{
    /// <summary>
    /// Begins the reason of a maintenance that ends when its instance is removed, as in Consul and Eureka. This text is
    /// stored.
    /// </summary>
    public const string UntilRemoved = "until it deregisters: ";

    public static bool EndsWithInstance(string reason) => reason.StartsWith(UntilRemoved, StringComparison.Ordinal);
}

/// <summary>The settings of operators for a service.</summary>
public sealed record ServiceRecord(int PanicPercent);
