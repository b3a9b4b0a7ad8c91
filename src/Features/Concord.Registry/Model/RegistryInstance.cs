using Concord.Registry.Records;

namespace Concord.Registry.Model;

/// <summary>
/// An instance as callers see it: its record, whether it renews in time, and what operators have set.
/// </summary>
/// <param name="Revision">The revision of the record.</param>
/// <param name="BeatRevision">The revision of the key that is deleted when the lease ends. 0 if there is no such
/// key.</param>
/// <param name="Lease">The lease of that key. 0 if there is none.</param>
/// <param name="Maintenance">The reason for the maintenance. Null if the instance is in service.</param>
public sealed record RegistryInstance(
    string Service,
    string Id,
    InstanceRecord Record,
    long Revision,
    long BeatRevision,
    long Lease,
    string? Maintenance
)
{
    /// <summary>The size of the record in the store. A message about the instance is about as long.</summary>
    public int StoredBytes { get; init; }

    /// <summary>The revision of a maintenance that ends with the instance. 0 if there is none.</summary>
    public long BoundMaintenanceRevision { get; init; }

    /// <summary>0 if the instance is in service, or if the time is not known.</summary>
    public long MaintenanceSinceUnixMs { get; init; }

    public InstanceState State => Maintenance is null ? Record.State : InstanceState.Maintenance;

    /// <summary>Empty if the instance serves all environments.</summary>
    public string Environment => Record.Environment ?? "";

    public string Reason => Maintenance ?? Record.Reason;

    /// <summary>True if the instance did not renew in time.</summary>
    public bool IsExpired => Record.NeedsRenewal && BeatRevision == 0;

    /// <summary>
    /// True if the instance has expired but still has its former state, because too many instances expired at once.
    /// </summary>
    public bool IsHeld => IsExpired && Record.State is not (InstanceState.Critical or InstanceState.Draining);

    public bool Serves(string environment) => Environment.Length == 0 || Environment == environment;

    /// <summary>True if callers see no difference between the two.</summary>
    public bool LooksLike(RegistryInstance other) =>
        Revision == other.Revision && IsHeld == other.IsHeld && Maintenance == other.Maintenance;
}
