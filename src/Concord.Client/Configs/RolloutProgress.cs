namespace Concord.Client.Configs;

public enum RolloutPhase
{
    Running = 1,

    /// <summary>No step begins or ends. A failed gate still aborts.</summary>
    Paused = 2,
    Completed = 3,
    Aborted = 4,
}

public enum GateResult
{
    Pass = 1,
    Fail = 2,
    NoData = 3,
    Error = 4,

    /// <summary>The gate compares the canaries with the rest, and there is no rest any more.</summary>
    Skipped = 5,
}

/// <summary>A rollout at one moment. It has the number of its release.</summary>
public sealed record RolloutProgress
{
    public required long Release { get; init; }

    public required RolloutPhase State { get; init; }

    /// <summary>Why it waits, is paused or was aborted.</summary>
    public required string Reason { get; init; }

    public required IReadOnlyList<ConfigurationPath> Configurations { get; init; }

    public required string Author { get; init; }

    public required string Message { get; init; }

    public required DateTimeOffset Started { get; init; }

    public required DateTimeOffset? Ended { get; init; }

    /// <summary>The release that an abort has made.</summary>
    public required long? RevertedBy { get; init; }

    public required IReadOnlyList<StepProgress> Steps { get; init; }

    /// <summary>The number of steps that are over.</summary>
    public required int Passed { get; init; }

    public required TimeSpan Bake { get; init; }

    /// <summary>How long all gates have passed in the present step.</summary>
    public required TimeSpan Baked { get; init; }

    public required RolloutInstances Instances { get; init; }

    public required IReadOnlyList<GateProgress> Gates { get; init; }

    /// <summary>Once it is completed: the instances that still need a restart to use it.</summary>
    public int RestartsPending { get; init; }

    /// <summary>It is paused because the present step waits for <see cref="RolloutAction.Continue"/>.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Set for a rollout across regions. All other properties are about this region.</summary>
    public RegionalProgress? Regional { get; init; }
}

/// <param name="Started">Null, with counts of 0, until the step begins.</param>
/// <param name="Canaries">Those of earlier steps included.</param>
/// <param name="Fleet">The connected instances whose settings the release changes.</param>
public sealed record StepProgress(string Name, DateTimeOffset? Started, int Canaries, int Fleet);

/// <summary>The canaries by what they did, and the instances that are still on the stable release.</summary>
public sealed record RolloutInstances(int Applied, int Pending, int Rejected, int Disconnected, int Stable)
{
    /// <summary>Canaries that have got the release and do not report.</summary>
    public int Delivered { get; init; }

    /// <summary>Those of the applied ones that use some values only after a restart.</summary>
    public int RestartPending { get; init; }

    /// <summary>The pods of the canaries that are ready with the release.</summary>
    public int ReadyPods { get; init; }

    /// <summary>0 if no canary is a Kubernetes workload.</summary>
    public int WantedPods { get; init; }
}

/// <param name="Findings">The first five.</param>
public sealed record GateProgress(
    string Name,
    GateResult Verdict,
    double? Value,
    double Limit,
    string Summary,
    IReadOnlyList<InstanceReason> Findings
);

/// <summary>What an instance has said against a release.</summary>
public sealed record InstanceReason(string Instance, string Reason);

/// <summary>Rollouts, the newest first. <paramref name="More"/> is true if there are older ones.</summary>
public sealed record RolloutPage(IReadOnlyList<RolloutProgress> Rollouts, bool More);

/// <summary>What the instances whose settings a release changes have done with it.</summary>
/// <param name="Delivered">Instances that do not report.</param>
/// <param name="Superseded">Instances that have a later release.</param>
/// <param name="Rejections">The first five.</param>
/// <param name="Silent">The members that did not answer. Their instances are not counted.</param>
public sealed record ReleaseUptake(
    int Applied,
    int Rejected,
    int Pending,
    int Delivered,
    int Superseded,
    IReadOnlyList<InstanceReason> Rejections,
    IReadOnlyList<string> Silent
)
{
    /// <summary>Instances that were lost while they were pending. It is counted once none is pending.</summary>
    public int Lost { get; init; }

    /// <summary>Those of the applied ones that use some values only after a restart.</summary>
    public int RestartPending { get; init; }

    /// <summary>Programs within their watch time: they run, but a failure would still reject their settings.</summary>
    public int Watched { get; init; }

    /// <summary>Instances that reject a later release. They count neither as rejected nor as superseded.</summary>
    public int RejectedLater { get; init; }
}
