namespace Concord.Client.Configs;

/// <summary>What a policy or a review changes in a rollout's strategy. Null leaves a value as it is.</summary>
public sealed record RolloutSettings
{
    /// <inheritdoc cref="RolloutOptions.Steps"/>
    public IReadOnlyList<string>? Steps { get; init; }

    /// <inheritdoc cref="RolloutOptions.Bake"/>
    public TimeSpan? Bake { get; init; }

    /// <inheritdoc cref="RolloutOptions.Manual"/>
    public bool? Manual { get; init; }

    /// <inheritdoc cref="RolloutOptions.GateTimeout"/>
    public TimeSpan? GateTimeout { get; init; }

    /// <inheritdoc cref="RolloutOptions.TolerancePercent"/>
    public int? TolerancePercent { get; init; }
}
