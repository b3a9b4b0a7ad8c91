using System.Text.Json.Serialization;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Rollouts;

/// <summary>What a subscriber has done with a release. Of two views of an instance, the later value counts.</summary>
internal enum Uptake
{
    /// <summary>It has no name, or has not begun to report yet, so it cannot be a canary.</summary>
    Unreported,
    Superseded,
    Applied,

    /// <summary>The release was sent to an instance that does not report.</summary>
    Delivered,
    Pending,
    Rejected,
}

/// <summary>A connected instance whose settings a release changes.</summary>
internal sealed record Subscriber(string Id, string Host, string Application, string Labels, Uptake Uptake)
{
    public Finding? Rejection { get; init; }

    public bool Reports { get; init; }
    public string? Environment { get; init; }

    /// <summary>It counts as a rejection, because its user may not read the release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLockedOut { get; init; }

    /// <summary>APP/ENV/NAME. Set only in a rollout with restarts.</summary>
    public string? Workload { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsRestart { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RestartMode RestartMode { get; init; }

    /// <inheritdoc cref="ViewSubscription.IsWatched"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWatched { get; init; }

    /// <summary>If it is superseded: pending or rejected, until it has applied the later release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Uptake? Later { get; init; }

    /// <summary>A program whose restarts the <see cref="ProgramPacer"/> permits.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaced { get; init; }

    /// <summary>Set for a Kubernetes workload. Only those with the release count as ready.</summary>
    public WorkloadPods? Pods { get; init; }

    /// <summary>The newest release of its view. One that passes the rollout replaces the pods again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long PodsRelease { get; init; }

    /// <summary>When it connected to its member. 0 if that member does not say.</summary>
    public long ConnectedUnixMs { get; init; }

    /// <summary>APP/ENV.</summary>
    [JsonIgnore]
    public string Scope => $"{Application}/{Environment}";

    /// <summary>Its host, and the names and addresses of its pods.</summary>
    [JsonIgnore]
    public IEnumerable<string> Hosts => Pods?.Hosts.Prepend(Host) ?? [Host];

    /// <summary>What a step chooses.</summary>
    [JsonIgnore]
    public string Name => Workload ?? Id;
}

/// <summary>An instance in the registry.</summary>
/// <param name="Hosts">The names by which a subscriber on its host may call that host.</param>
/// <param name="Addresses">Its endpoints, as HOST:PORT.</param>
/// <param name="Failure">Set if it has become critical during the rollout.</param>
public sealed record RegisteredInstance(
    IReadOnlyList<string> Hosts,
    IReadOnlyList<string> Addresses,
    string Zone,
    bool IsHealthy,
    Finding? Failure
)
{
    /// <summary>It has registered during the rollout, and has not been healthy yet.</summary>
    public bool IsStarting { get; init; }
}

/// <summary>
/// The subscribers of a release, divided into canaries and the rest, with their registrations. Immutable.
/// </summary>
internal sealed class Fleet
{
    private readonly long _release;
    private readonly ILookup<string, RegisteredInstance> _byHost;

    public Fleet(
        long release,
        CanarySet chosen,
        IReadOnlyList<Subscriber> subscribers,
        IReadOnlyList<RegisteredInstance> registered,
        IReadOnlyList<ulong>? retired = null
    )
    {
        (_release, Chosen, Subscribers, Registered) = (release, chosen, subscribers, registered);
        _byHost = registered
            .SelectMany(static one => one.Hosts, static (one, host) => (one, host))
            .ToLookup(static pair => pair.host, static pair => pair.one, StringComparer.OrdinalIgnoreCase);
        Processes = subscribers.ToLookup(static one => one.Name);
        var isChosen = Processes.Select(static same => same.MaxBy(Lag)!).ToLookup(one => chosen.Contains(KeyOf(one)));
        (Canaries, Rest) = ([.. isChosen[true]], [.. isChosen[false]]);
        Retired = retired ?? [];
        Away = [.. Retired.Except(Canaries.Select(KeyOf))];
        var applied = Canaries.Count(static one => one.Uptake == Uptake.Applied);
        var rejected = Canaries.Count(static one => one.Uptake == Uptake.Rejected);
        var delivered = Canaries.Count(static one => one.Uptake == Uptake.Delivered);
        var pending = Canaries.Count - applied - rejected - delivered;
        Counts = new(applied, pending, rejected, Size - Canaries.Count, Rest.Count)
        {
            Delivered = delivered,
            RestartPending = Canaries.Count(static one => one is { Uptake: Uptake.Applied, NeedsRestart: true }),
            ReadyPods = (int)Math.Min(Canaries.Sum(static one => one.Pods?.Ready ?? 0L), int.MaxValue),
            WantedPods = (int)Math.Min(Canaries.Sum(static one => one.Pods?.Wanted ?? 0L), int.MaxValue),
        };
    }

    public CanarySet Chosen { get; }

    /// <inheritdoc cref="Rollout.Retired"/>
    public IReadOnlyList<ulong> Retired { get; }

    /// <summary>The retired workloads that have not come back.</summary>
    public IReadOnlyList<ulong> Away { get; }

    /// <summary>The number of canaries that should be connected.</summary>
    public int Size => Chosen.Count - Away.Count;

    public IReadOnlyList<Subscriber> Subscribers { get; }

    public IReadOnlyList<RegisteredInstance> Registered { get; }

    /// <summary>The subscribers by <see cref="Subscriber.Name"/>.</summary>
    public ILookup<string, Subscriber> Processes { get; }

    /// <summary>The chosen instances that are connected. A workload appears as its process that lags most.</summary>
    public IReadOnlyList<Subscriber> Canaries { get; }

    public IReadOnlyList<Subscriber> Rest { get; }

    public InstanceCounts Counts { get; }

    /// <summary>The canaries that have rejected the release, by whether they are locked out.</summary>
    public ILookup<bool, Subscriber> Rejecting =>
        field ??= Canaries.Where(static one => one.Uptake == Uptake.Rejected).ToLookup(static one => one.IsLockedOut);

    private ILookup<string, Subscriber> ById => field ??= Subscribers.ToLookup(static one => one.Id);

    /// <summary>A process that follows several applications is a workload of each. They count together.</summary>
    public IEnumerable<Subscriber> Linked(Subscriber one) =>
        one.Workload is null
            ? [one]
            : Processes[one.Name].SelectMany(process => ById[process.Id]).DistinctBy(static other => other.Name);

    /// <summary>
    /// The registrations that may belong to canaries. Only the host links the two. So if a canary has no registration
    /// on its host, all count that are not on the host of another subscriber. A workload whose pods are known to
    /// register under their own names needs no such guess, which would count the pods that it has replaced.
    /// </summary>
    /// <param name="onceRegistered">The names of the subscribers that have had a registration.</param>
    public IReadOnlyList<RegisteredInstance> Watched(IReadOnlySet<string> onceRegistered) =>
        Counts.Disconnected == 0
        && Canaries.All(one => IsRegistered(one) || (one.Pods is not null && onceRegistered.Contains(one.Name)))
            ? [.. RegistrationsOf(Canaries)]
            : [.. Registered.Except(Rest.SelectMany(one => _byHost[one.Host])).Union(RegistrationsOf(Canaries))];

    public bool IsRegistered(Subscriber one) => one.Hosts.Any(_byHost.Contains);

    /// <summary>True from the moment that a process stops for a restart until its successor is ready.</summary>
    public bool IsRestarting(Subscriber one) =>
        one.RestartMode == RestartMode.Stopping
        || one.Uptake == Uptake.Unreported
        || (!one.NeedsRestart && _byHost[one.Host].Any(static registered => registered.IsStarting));

    public IEnumerable<RegisteredInstance> RegistrationsOf(IEnumerable<Subscriber> subscribers) =>
        subscribers.SelectMany(static one => one.Hosts).Distinct().SelectMany(host => _byHost[host]).Distinct();

    /// <summary>The canaries after a step has begun. Null if the step matches no instance.</summary>
    /// <param name="isLastShare">No later step has a share below 100%.</param>
    public CanarySet? Choose(RolloutStep step, bool isLastShare = false)
    {
        // Instances that report and are healthy come first, because the gates learn less from the others.
        var matching = Subscribers
            .Where(one => one.Uptake != Uptake.Unreported && Matches(step, one))
            .DistinctBy(static one => one.Name)
            .OrderByDescending(IsChosen)
            .ThenByDescending(static one => one.Reports)
            .ThenByDescending(one => one.Hosts.SelectMany(host => _byHost[host]).Any(static found => found.IsHealthy))
            .ThenBy(KeyOf)
            .ToList();
        var taken = step is RolloutStep.Share share
            ? CanaryShares.Take(matching, share.Percent, isLastShare, IsChosen)
            : matching;
        return matching.Count == 0 ? null : Chosen.With(taken.SelectMany(Linked).Select(KeyOf));

        bool IsChosen(Subscriber one) => Chosen.Contains(KeyOf(one));
    }

    /// <summary>
    /// Replaces the processes that were chosen before the rollout had restarts by their workloads, so that their
    /// successors get the release too. Null if there are none.
    /// </summary>
    public CanarySet? ChooseWorkloads() =>
        Subscribers.Where(one => one.Workload is not null && Chosen.Contains(ProcessKeyOf(one))).ToList()
            is [_, ..] some
            ? Chosen.Replacing(some.Select(ProcessKeyOf), some.SelectMany(Linked).Select(KeyOf))
            : null;

    private ulong ProcessKeyOf(Subscriber one) => CanarySet.KeyOf(_release, one.Id);

    public bool Matches(RolloutStep step, Subscriber one) =>
        step switch
        {
            RolloutStep.Labelled labelled => Labels.Parse(one.Labels, "labels").Match(labelled.Selector),
            RolloutStep.Zone zone => one.Labels.Split(',').Contains($"zone={zone.Name}")
                || _byHost[one.Host].Select(static registered => registered.Zone).Distinct().SequenceEqual([zone.Name]),
            RolloutStep.Named named => named.Names.Contains(one.Id)
                || named.Names.Contains(one.Host, StringComparer.OrdinalIgnoreCase),
            _ => true,
        };

    public ulong KeyOf(Subscriber one) => CanarySet.KeyOf(_release, one.Name);

    private static (bool, bool, bool, bool, Uptake) Lag(Subscriber one) =>
        (
            one.Uptake == Uptake.Rejected,
            one.Uptake is Uptake.Unreported or Uptake.Pending,
            one.RestartMode == RestartMode.Stopping,
            one.NeedsRestart,
            one.Uptake
        );
}
