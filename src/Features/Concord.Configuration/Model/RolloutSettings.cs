using System.Text.Json.Serialization;

namespace Concord.Configuration.Model;

/// <summary>What a policy or a request changes in a strategy. Null leaves the strategy's value.</summary>
/// <inheritdoc cref="RolloutPlan"/>
public sealed record RolloutSettings(
    IReadOnlyList<string>? Steps = null,
    long? BakeMs = null,
    long? TimeoutMs = null,
    int? TolerancePercent = null,
    bool? Manual = null
)
{
    public static RolloutSettings None { get; } = new();

    [JsonIgnore]
    public bool IsEmpty => Equals(None);

    /// <summary>In an edit, null keeps a setting, and an empty list, 0 or false clears it.</summary>
    public RolloutSettings Edited(RolloutSettings edit) =>
        new(
            edit.Steps is [] ? null : edit.Steps ?? Steps,
            edit.BakeMs == 0 ? null : edit.BakeMs ?? BakeMs,
            edit.TimeoutMs == 0 ? null : edit.TimeoutMs ?? TimeoutMs,
            edit.TolerancePercent == 0 ? null : edit.TolerancePercent ?? TolerancePercent,
            edit.Manual == false ? null : edit.Manual ?? Manual
        );

    /// <summary>A stored schedule is compared with the one that was read earlier.</summary>
    public bool Equals(RolloutSettings? other) =>
        other is not null
        && (Steps ?? []).SequenceEqual(other.Steps ?? [])
        && (BakeMs, TimeoutMs, TolerancePercent) == (other.BakeMs, other.TimeoutMs, other.TolerancePercent)
        && Manual == other.Manual;

    public override int GetHashCode() => HashCode.Combine(BakeMs, TimeoutMs, TolerancePercent, Manual);

    public override string ToString() => Protocol.V1.RolloutText.Of(Steps, BakeMs, TimeoutMs, TolerancePercent, Manual);
}
