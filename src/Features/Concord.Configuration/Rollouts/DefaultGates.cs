using Concord.Configuration.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Rollouts;

/// <summary>The gates of every rollout. Each counts the canaries that speak against the release. Pure.</summary>
internal static class DefaultGates
{
    public const string HealthName = "healthy";

    public static GateReading Accepted(Fleet fleet) =>
        Rejections("accepted", fleet, fleet.Rejecting[false], "rejected the release");

    public static GateReading Authorized(Fleet fleet) =>
        Rejections("authorized", fleet, fleet.Rejecting[true], "got locked out, without the right to read the release");

    public static GateReading Applied(Fleet fleet, bool isOverdue)
    {
        var counts = fleet.Counts;
        var gate = Count("applied", fleet, counts.Pending, 0, FailIf(isOverdue), "did not answer the release");
        return counts.WantedPods == 0
            ? gate
            : gate with
            {
                Summary = $"{gate.Summary}; {PodText.Of(counts.ReadyPods, counts.WantedPods)} ready",
            };
    }

    public static GateReading Connected(Fleet fleet, int limit, bool isOverdue) =>
        Count("connected", fleet, fleet.Counts.Disconnected, limit, FailIf(isOverdue), "disconnected");

    public static GateReading Healthy(
        Fleet fleet,
        IReadOnlyList<RegisteredInstance> watched,
        int limit,
        int unregistered
    )
    {
        var failures = watched.Select(static one => one.Failure).OfType<Finding>().ToList();
        if (failures.Count <= limit && failures.Count + unregistered > limit)
        {
            // An outage also ends registrations, so this is not held against the release.
            return new(HealthName, GateVerdict.NoData, null, limit, "a connected canary has lost its registration");
        }

        if (failures.Count <= limit && !watched.Any(static one => one.IsHealthy))
        {
            return new(HealthName, GateVerdict.NoData, null, limit, "no canary has a healthy registration");
        }

        var gate = Count(HealthName, fleet, failures.Count, limit, GateVerdict.Fail, "became unhealthy");
        return gate with
        {
            Findings = [.. failures.Take(Finding.KeptMax)],

            // One workload has many registrations, so they are no share of the canaries.
            Summary =
                fleet.Counts.WantedPods == 0
                    ? gate.Summary
                    : $"{failures.Count} of the canaries' registrations became unhealthy (limit {limit})",
        };
    }

    public static GateVerdict FailIf(bool isOverdue) => isOverdue ? GateVerdict.Fail : GateVerdict.NoData;

    public static GateReading Count(string name, Fleet fleet, int value, int limit, GateVerdict beyond, string did) =>
        new(
            name,
            value > limit ? beyond : GateVerdict.Pass,
            value,
            limit,
            $"{value} of {fleet.Size} {(fleet.Size == 1 ? "canary" : "canaries")} {did} (limit {limit})"
        );

    private static GateReading Rejections(string name, Fleet fleet, IEnumerable<Subscriber> canaries, string did) =>
        Count(name, fleet, canaries.Count(), 0, GateVerdict.Fail, did) with
        {
            Findings = [.. canaries.Select(static one => one.Rejection).OfType<Finding>().Take(Finding.KeptMax)],
        };
}
