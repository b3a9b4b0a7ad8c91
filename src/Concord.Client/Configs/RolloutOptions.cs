namespace Concord.Client.Configs;

/// <summary>The steps and gates of a rollout. What is not set comes from the strategy.</summary>
public sealed record RolloutOptions
{
    /// <summary>"canary" (the default), "restart", "linear", "all-at-once" or "quick".</summary>
    public string Strategy { get; init; } = "";

    /// <summary>
    /// Such as "10%", "track=canary", "zone:eu-1" or "instance:web-1+web-2". The last is always 100%.
    /// </summary>
    public IReadOnlyList<string> Steps { get; init; } = [];

    /// <summary>How long all gates must pass in each step.</summary>
    public TimeSpan? Bake { get; init; }

    /// <summary>
    /// Each step waits for <see cref="RolloutAction.Continue"/> after its bake time, except the last of several. The
    /// bake time is then one second, unless <see cref="Bake"/> or a policy sets it.
    /// </summary>
    public bool Manual { get; init; }

    /// <summary>How long canaries may take to apply the release, and a gate may have no data.</summary>
    public TimeSpan? GateTimeout { get; init; }

    /// <summary>The share of the canaries that may disconnect or become unhealthy.</summary>
    public int TolerancePercent { get; init; }

    /// <summary>The name in the registry, if it is not that of the application.</summary>
    public string Service { get; init; } = "";

    /// <summary>Gates in addition to those that every rollout has.</summary>
    public IReadOnlyList<RolloutGate> Gates { get; init; } = [];

    /// <summary>
    /// The regions that run the rollout in turn, beginning with the one that this client uses. It needs root.
    /// </summary>
    public IReadOnlyList<string> Regions { get; init; } = [];
}

/// <summary>Asks Prometheus if it has a query and one limit, and otherwise a webhook.</summary>
public sealed record RolloutGate(Uri Url)
{
    /// <summary><c>$canaries</c> and <c>$stable</c> become regular expressions for the instances.</summary>
    public string Query { get; init; } = "";

    public double? Min { get; init; }

    public double? Max { get; init; }

    /// <summary>
    /// For each header, the published secret that is its value: <c>APP/ENV:KEY</c> or <c>APP/ENV/NAME:KEY</c>.
    /// </summary>
    public IReadOnlyDictionary<string, string>? SecretHeaders { get; init; }
}
