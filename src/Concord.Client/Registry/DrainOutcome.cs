namespace Concord.Client.Registry;

/// <summary>The result of beginning or ending a drain.</summary>
/// <param name="State">The state of the instance afterwards.</param>
/// <param name="Warning">Set if the drain leaves callers without a healthy instance.</param>
internal sealed record DrainOutcome(bool Changed, InstanceState State, string? Warning);
