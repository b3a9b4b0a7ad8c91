using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>An instance that has ended its subscriptions on purpose.</summary>
/// <param name="Name">As <see cref="Subscriber.Name"/>.</param>
/// <param name="Scope">As <see cref="Subscriber.Scope"/>.</param>
internal sealed record Goodbye(string Name, string Scope)
{
    public bool HasRejected { get; init; }

    /// <summary>It is a workload in a rollout with restarts, so its successors start with the release.</summary>
    public bool IsWorkload { get; init; }

    /// <summary>It is a Kubernetes workload. The sync says goodbye for it, also when only the sync restarts.</summary>
    public bool HasPods { get; init; }

    /// <summary>Its name outlasts its process.</summary>
    public bool MayReturn => IsWorkload || HasPods;

    public bool AwaitedRestart { get; init; }

    /// <summary>It has started during the rollout, and stopped just afterwards.</summary>
    public bool StoppedEarly { get; init; }
}

/// <summary>
/// Replaces the canaries that say goodbye, as in a deployment. A release may also cause goodbyes, so two rules hold
/// for each environment in a step. Only one replacement may be older than the step, which keeps such a release from
/// the stable instances. And more than two goodbyes for each canary fail the gate. Pure, and all its state is stored.
/// </summary>
internal static class Succession
{
    public const string GateName = "replaced";

    /// <summary>A deployment may stop a canary, and then the older instance that has replaced it.</summary>
    private const int GoodbyesPerCanary = 2;

    private const string Causes = "because of a deployment, a scale-down or the release itself";

    /// <summary>The missing canaries whose goodbye says nothing against the release.</summary>
    public static List<Goodbye> Excused(Rollout rollout, Observation seen) =>
        [
            .. from one in seen.Goodbyes
            let key = CanarySet.KeyOf(rollout.Release, one.Name)
            where seen.Fleet.Chosen.Contains(key) && !seen.Fleet.Away.Contains(key)
            where !seen.Fleet.Processes.Contains(one.Name) && !one.HasRejected
            // The gate 'restarted' judges whether a workload can start with the release.
            where !(one.IsWorkload && (one.AwaitedRestart || one.StoppedEarly))
            select one,
        ];

    /// <summary>Stops counting on these canaries, and begins the bake time again.</summary>
    public static Transition Release(Rollout rollout, Fleet fleet, List<Goodbye> goodbyes)
    {
        // A step that waits for a person has baked, so the goodbyes before that were not caused by the release.
        var departures = (rollout.IsWaiting ? Forgive(rollout) : rollout).Departures?.ToList() ?? [];
        foreach (var (scope, count) in goodbyes.CountBy(static one => one.Scope))
        {
            var had = count + fleet.Canaries.Count(one => one.Scope == scope);
            var earlier = departures.Find(one => one.Environment == scope) ?? new(scope, had);
            departures.Remove(earlier);

            // A resume accepts fewer canaries. The number never grows, because a successor may precede a goodbye.
            var canaries = earlier.Goodbyes == 0 ? Math.Min(earlier.Canaries, had) : earlier.Canaries;
            departures.Add(earlier with { Canaries = canaries, Goodbyes = earlier.Goodbyes + count });
        }

        var keys = goodbyes.ToLookup(static one => one.MayReturn, one => CanarySet.KeyOf(rollout.Release, one.Name));
        var next = rollout with
        {
            State = rollout.IsWaiting ? RolloutState.Running : rollout.State,
            BakedMs = 0,
            Goodbyes = rollout.Goodbyes + goodbyes.Count,
            Departures = departures,
            Retired = fleet.Away.Concat(keys[true]).ToList() is [_, ..] retired ? retired : null,
            Instances = rollout.Instances with { Disconnected = rollout.Instances.Disconnected - goodbyes.Count },
            Reason = rollout is { State: RolloutState.Paused, IsWaiting: false } ? rollout.Reason : "",
        };
        return new(next, fleet.Chosen.Replacing(keys[false], []));
    }

    /// <summary>Fills the free places, and begins the bake time again. Null if no instance may take one.</summary>
    public static Transition? Refill(Rollout rollout, Fleet fleet)
    {
        if (rollout.Departures is null)
        {
            return null;
        }

        // The newest instance is the least likely to be stopped next.
        var steps = rollout.Plan.Steps.Take(rollout.Steps.Count).Select(static one => RolloutStep.Parse(one)).ToList();
        var candidates = fleet
            .Rest.Where(one => one.Uptake != Uptake.Unreported && steps.Exists(step => fleet.Matches(step, one)))
            .OrderByDescending(static one => (one.Reports, one.ConnectedUnixMs))
            .ToLookup(static one => one.Scope);
        var present = fleet.Canaries.CountBy(static one => one.Scope).ToDictionary();
        List<Subscriber> taken = [];
        List<Departure> departures = [];
        foreach (var one in rollout.Departures)
        {
            var isNew = candidates[one.Environment]
                .ToLookup(instance => instance.ConnectedUnixMs > rollout.Steps[^1].StartedUnixMs);
            var found = isNew[true]
                .Concat(isNew[false].Take(one.HasBorrowed ? 0 : 1))
                .Take(one.Canaries - present.GetValueOrDefault(one.Environment))
                .ToList();
            taken.AddRange(found);
            departures.Add(one with { HasBorrowed = one.HasBorrowed || found.Count > isNew[true].Count() });
        }

        var canaries = fleet.Chosen.With(taken.SelectMany(fleet.Linked).Select(fleet.KeyOf));
        var (counts, added) = (rollout.Instances, canaries.Count - fleet.Chosen.Count);
        var next = rollout with
        {
            BakedMs = 0,
            Replacements = rollout.Replacements + added,
            Departures = departures,
            Instances = counts with { Pending = counts.Pending + added, Stable = counts.Stable - added },
            Reason = "",
        };
        return added == 0 ? null : new(next, canaries);
    }

    /// <summary>A person has resumed the step. It no longer waits for the missing successors.</summary>
    public static Rollout Forgive(Rollout rollout) =>
        rollout with
        {
            Departures = rollout
                .Departures?.Select(static one => new Departure(one.Environment, one.Canaries))
                .ToList(),
        };

    /// <summary>The step waits for the successors, because its survivors say nothing about those that left.</summary>
    public static GateReading Measure(IReadOnlyList<Departure> departures, Fleet fleet, int tolerancePercent)
    {
        var worst = departures.MaxBy(static one => one.Goodbyes - (GoodbyesPerCanary * one.Canaries))!;
        var (goodbyes, limit) = (worst.Goodbyes, GoodbyesPerCanary * worst.Canaries);
        var present = fleet.Canaries.CountBy(static one => one.Scope).ToDictionary();
        var open = departures.Where(static one => one.Goodbyes > 0).ToList();
        var isVacant = fleet.Size == 0 || open.Exists(one => !present.ContainsKey(one.Environment));
        var missing = open.Sum(one => Math.Max(0, one.Canaries - present.GetValueOrDefault(one.Environment)));
        var isShort = missing > (fleet.Canaries.Count + missing) * tolerancePercent / 100;
        var (verdict, outcome) =
            goodbyes > limit ? (GateVerdict.Fail, ", so the release may be stopping them")
            : isVacant ? (GateVerdict.NoData, ", and no successor is connected yet")
            : isShort ? (GateVerdict.NoData, $", and the step lacks {missing}, {Causes}")
            : (GateVerdict.Pass, "");
        return new(GateName, verdict, goodbyes, limit, $"{Canaries(goodbyes)} said goodbye (limit {limit}){outcome}");
    }

    public static string Canaries(int count) => $"{count} {(count == 1 ? "canary" : "canaries")}";
}
