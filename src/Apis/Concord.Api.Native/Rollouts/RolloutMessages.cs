using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Protocol.V1;
using Concord.Regions.Rollouts;
using RolloutSettings = Concord.Configuration.Model.RolloutSettings;
using SettingsMessage = Concord.Protocol.V1.RolloutSettings;

namespace Concord.Api.Native.Rollouts;

/// <summary>Rollouts as gRPC carries them. The enums have the same numbers on both sides.</summary>
internal static class RolloutMessages
{
    public static RolloutPlan Plan(RolloutSpec spec) =>
        RolloutPlan.From(
            spec.Strategy,
            new(
                spec.Steps,
                spec.BakeMs,
                spec.TimeoutMs,
                spec.TolerancePercent,
                spec.Service,
                [.. spec.Gates.Select(Gate)]
            )
            {
                Restarts = spec.Restarts,
                Manual = spec.Manual,
            }
        );

    public static RolloutSettings? Settings(SettingsMessage? message) =>
        message is null
            ? null
            : new(
                message.Steps?.Items,
                message.HasBakeMs ? message.BakeMs : null,
                message.HasTimeoutMs ? message.TimeoutMs : null,
                message.HasTolerancePercent ? message.TolerancePercent : null,
                message.HasManual ? message.Manual : null
            );

    public static SettingsMessage? Settings(RolloutSettings? settings) =>
        settings is null
            ? null
            : SettingsMessage.Of(
                settings.Steps,
                settings.BakeMs,
                settings.TimeoutMs,
                settings.TolerancePercent,
                settings.Manual
            );

    public static RolloutSpec Spec(RolloutPlan plan) =>
        new()
        {
            Steps = { plan.Steps },
            BakeMs = plan.BakeMs,
            Restarts = plan.Restarts,
            Manual = plan.Manual,
            TimeoutMs = plan.TimeoutMs,
            TolerancePercent = plan.TolerancePercent,
            Service = plan.Service,
            Gates = { plan.Gates.Select(Gate) },
        };

    public static RolloutStatus Status(Rollout rollout) =>
        new()
        {
            Release = rollout.Release,
            StableRelease = rollout.StableRelease,
            IsRequired = rollout.IsRequired,
            Plan = Spec(rollout.Plan),
            Configurations = { rollout.ConfigPaths().Select(Messages.Id) },
            Author = rollout.Author,
            Message = rollout.Message,
            State = (RolloutStatus.Types.State)rollout.State,
            Reason = rollout.Reason,
            StartedUnixMs = rollout.StartedUnixMs,
            EndedUnixMs = rollout.EndedUnixMs,
            Steps = { rollout.Steps.Select(Step) },
            Passed = rollout.Passed,
            BakedMs = rollout.BakedMs,
            Instances = new()
            {
                Applied = rollout.Instances.Applied,
                Delivered = rollout.Instances.Delivered,
                RestartPending = rollout.Instances.RestartPending,
                ReadyPods = rollout.Instances.ReadyPods,
                WantedPods = rollout.Instances.WantedPods,
                Pending = rollout.Instances.Pending,
                Rejected = rollout.Instances.Rejected,
                Disconnected = rollout.Instances.Disconnected,
                Stable = rollout.Instances.Stable,
            },
            Gates = { rollout.Gates.Select(Reading) },
            RevertedBy = rollout.RevertedBy,
            RestartsPending = rollout.RestartsPending,
            IsWaiting = rollout.IsWaiting,
        };

    public static GetOutcomeResponse Outcome(DeliveryOutcome outcome) =>
        new()
        {
            Applied = outcome.Applied,
            Rejected = outcome.Rejected,
            Pending = outcome.Pending,
            Delivered = outcome.Delivered,
            Superseded = outcome.Superseded,
            RestartPending = outcome.RestartPending,
            Watched = outcome.Watched,
            RejectedLater = outcome.RejectedLater,
            Lost = outcome.Lost,
            Rejections = { outcome.Rejections.Select(Finding) },
            Silent = { outcome.Silent },
        };

    public static RegionalStatus Regional(RegionalRollout all) =>
        new()
        {
            HasEnded = all.HasEnded,
            AbortReason = all.AbortReason ?? "",
            Regions = { all.Parts.Select(Part) },
        };

    private static RegionalStatus.Types.Part Part(RegionPart part) =>
        new()
        {
            Name = part.Name,
            Stage = (RegionalStatus.Types.Stage)part.Stage,
            Release = part.Release,
            Detail = part.Detail,
        };

    private static RemoteGate Gate(RolloutSpec.Types.Gate gate) =>
        new(gate.Url, gate.Query, gate.HasMin ? gate.Min : null, gate.HasMax ? gate.Max : null)
        {
            Headers = GateHeader.From(gate.SecretHeaders),
        };

    private static RolloutSpec.Types.Gate Gate(RemoteGate gate) =>
        gate switch
        {
            { Min: { } min } => new()
            {
                Url = gate.Url,
                Query = gate.Query,
                Min = min,
            },
            { Max: { } max } => new()
            {
                Url = gate.Url,
                Query = gate.Query,
                Max = max,
            },
            _ => new() { Url = gate.Url },
        };

    private static RolloutStatus.Types.Step Step(BegunStep step) =>
        new()
        {
            StartedUnixMs = step.StartedUnixMs,
            Canaries = step.Canaries,
            Fleet = step.Fleet,
        };

    private static RolloutStatus.Types.Gate Reading(GateReading gate)
    {
        var message = new RolloutStatus.Types.Gate
        {
            Name = gate.Name,
            Verdict = (RolloutStatus.Types.Verdict)gate.Verdict,
            Limit = gate.Limit,
            Summary = gate.Summary,
            Findings = { gate.Findings.Select(Finding) },
            Samples = { gate.Samples.Select(Sample) },
        };
        if (gate.Value is { } value)
        {
            message.Value = value;
        }

        return message;
    }

    private static RolloutStatus.Types.Sample Sample(GateSample one) =>
        new() { TimeUnixMs = one.TimeUnixMs, Value = one.Value };

    private static InstanceFinding Finding(Finding one) => new() { Instance = one.Instance, Reason = one.Reason };
}
