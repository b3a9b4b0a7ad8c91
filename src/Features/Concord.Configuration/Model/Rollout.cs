using System.Text.Json.Serialization;
using Concord.Documents.Model;

namespace Concord.Configuration.Model;

[JsonConverter(typeof(CamelCaseEnum<RolloutState>))]
public enum RolloutState
{
    Running = 1,

    /// <summary>No step begins or ends. A failed gate still aborts.</summary>
    Paused = 2,
    Completed = 3,
    Aborted = 4,
}

[JsonConverter(typeof(CamelCaseEnum<GateVerdict>))]
public enum GateVerdict
{
    Pass = 1,
    Fail = 2,
    NoData = 3,

    /// <summary>The source of the gate gave no usable answer.</summary>
    Error = 4,

    /// <summary>The gate compares the canaries with the rest, and there is no rest any more.</summary>
    Skipped = 5,
}

/// <summary>The stored state of a rollout. It has the number of its release.</summary>
/// <param name="StableRelease">The last release that changed one of the paths before; 0 if all are new.</param>
public sealed record Rollout(
    long Release,
    long StableRelease,
    RolloutPlan Plan,
    IReadOnlyList<string> Paths,
    string Author,
    string Message,
    long StartedUnixMs
)
{
    public RolloutState State { get; init; } = RolloutState.Running;

    /// <summary>A policy demands this rollout, so skipping its steps is an emergency.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The steps that have begun.</summary>
    public IReadOnlyList<BegunStep> Steps { get; init; } = [];

    /// <summary>The number of steps that are over: all that have begun, or all but the last.</summary>
    public int Passed { get; init; }

    /// <summary>How long all gates have passed in the present step.</summary>
    public long BakedMs { get; init; }

    /// <summary>The last step that a person has continued, counted from 1.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Continued { get; init; }

    /// <summary>The canaries that have said goodbye, in all steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Goodbyes { get; init; }

    /// <summary>The instances that have taken their places.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Replacements { get; init; }

    /// <summary>The environments that have lost a canary to a goodbye in the present step. Null if none has.</summary>
    public IReadOnlyList<Departure>? Departures { get; init; }

    /// <summary>
    /// The keys of workloads that have said goodbye. Nobody misses them, but they stay in the <see cref="CanarySet"/>:
    /// a workload may come back under its name, and must not return to the stable release then.
    /// </summary>
    public IReadOnlyList<ulong>? Retired { get; init; }

    public InstanceCounts Instances { get; init; } = new(0, 0, 0, 0, 0);

    public IReadOnlyList<GateReading> Gates { get; init; } = [];

    /// <summary>Why it waits, is paused or was aborted. It never quotes an instance.</summary>
    public string Reason { get; init; } = "";

    public long EndedUnixMs { get; init; }

    /// <summary>The release that an abort has made.</summary>
    public long RevertedBy { get; init; }

    /// <summary>The release that its completion has made, because other releases had passed it. Otherwise 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long CompletedBy { get; init; }

    [JsonIgnore]
    public bool IsActive => State is RolloutState.Running or RolloutState.Paused;

    /// <summary>
    /// The present step cannot end until a person continues it. The last of several has nobody left to protect, and
    /// new processes would get the stable release while it waited.
    /// </summary>
    [JsonIgnore]
    public bool NeedsPerson => Plan.Manual && Continued <= Passed && Passed < Math.Max(1, Plan.Steps.Count - 1);

    /// <summary>The present step has baked, and is paused until a person continues it.</summary>
    [JsonIgnore]
    public bool IsWaiting => State == RolloutState.Paused && NeedsPerson && BakedMs >= Plan.BakeMs;

    /// <summary>Some instances may have got the release only with its completion, so no gate has seen them.</summary>
    [JsonIgnore]
    public bool HasUnseenInstances => Instances.Stable + Instances.Pending > 0 || Passed < Plan.Steps.Count;

    /// <summary>
    /// Once it is completed: the instances that still need a restart to use it. Until they are counted again, it is
    /// the count at the end, where unseen instances are taken to be like the canaries.
    /// </summary>
    [JsonIgnore]
    public int RestartsPending =>
        State != RolloutState.Completed
            ? 0
            : CountedRestarts
                ?? Instances.RestartPending
                    + (Plan.Restarts || Instances.RestartPending > 0 ? Instances.Stable + Instances.Pending : 0);

    [JsonIgnore]
    public int? CountedRestarts { get; init; }

    public IEnumerable<ConfigPath> ConfigPaths() => Paths.Select(static path => ConfigPath.Parse(path));

    public IReadOnlyList<Scope> Scopes() =>
        [.. ConfigPaths().Select(static path => new Scope(path.Application, path.Environment)).Distinct()];
}

/// <param name="Canaries">Those of earlier steps included.</param>
/// <param name="Fleet">The connected instances whose settings the release changes.</param>
public sealed record BegunStep(long StartedUnixMs, int Canaries, int Fleet);

/// <param name="Environment">APP/ENV.</param>
/// <param name="Canaries">How many it had before the goodbyes.</param>
/// <param name="Goodbyes">Since the step began, or a person resumed it.</param>
/// <param name="HasBorrowed">An instance that is older than the step has replaced a canary in that time.</param>
public sealed record Departure(string Environment, int Canaries, int Goodbyes = 0, bool HasBorrowed = false);

/// <summary>The canaries by what they did, and the instances that are still on the stable release.</summary>
public sealed record InstanceCounts(int Applied, int Pending, int Rejected, int Disconnected, int Stable)
{
    /// <summary>Canaries that have got the release and do not report.</summary>
    public int Delivered { get; init; }

    /// <summary>Those of the applied ones that use some values only after a restart.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int RestartPending { get; init; }

    /// <summary>The pods of the canaries that are ready with the release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ReadyPods { get; init; }

    /// <summary>0 if no canary is a Kubernetes workload.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int WantedPods { get; init; }
}

/// <param name="Summary">The value and the limit in words.</param>
public sealed record GateReading(string Name, GateVerdict Verdict, double? Value, double Limit, string Summary)
{
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <summary>Earlier values for a plot, oldest first.</summary>
    public IReadOnlyList<GateSample> Samples { get; init; } = [];
}

public readonly record struct GateSample(long TimeUnixMs, double Value);

/// <summary>What an instance has said against a release. It may quote settings, so not everybody may see it.</summary>
/// <param name="Sources">The configurations that a viewer must be allowed to read.</param>
/// <param name="Service">The service that a viewer must be allowed to see, if it comes from the registry.</param>
public sealed record Finding(string Instance, string Reason, IReadOnlyList<string> Sources, string? Service = null)
{
    /// <summary>A fleet rarely has more different reasons.</summary>
    public const int KeptMax = 5;
}

/// <summary>What the instances whose settings a release changes have done with it.</summary>
/// <param name="Delivered">Instances that do not report.</param>
/// <param name="Superseded">Instances that have a later release.</param>
/// <param name="Silent">The members that did not answer. Their instances are not counted.</param>
public sealed record DeliveryOutcome(
    int Applied,
    int Rejected,
    int Pending,
    int Delivered,
    int Superseded,
    IReadOnlyList<Finding> Rejections,
    IReadOnlyList<string> Silent
)
{
    /// <summary>Instances that were lost while they were pending. They may come back, so it is not stored.</summary>
    [JsonIgnore]
    public int Lost { get; init; }

    /// <summary>Those of the applied ones that need a restart now.</summary>
    [JsonIgnore]
    public int RestartPending { get; init; }

    /// <summary>Programs that run now, and whose failure would still reject their settings.</summary>
    [JsonIgnore]
    public int Watched { get; init; }

    /// <summary>Instances that now reject a later release.</summary>
    [JsonIgnore]
    public int RejectedLater { get; init; }
}
