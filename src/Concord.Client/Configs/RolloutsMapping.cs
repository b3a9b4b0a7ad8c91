using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

internal static class RolloutsMapping
{
    public static V1.RolloutSpec ToMessage(this RolloutOptions options) =>
        new()
        {
            Strategy = options.Strategy,
            Steps = { options.Steps },
            BakeMs = MsOf(options.Bake) ?? 0,
            Manual = options.Manual,
            TimeoutMs = MsOf(options.GateTimeout) ?? 0,
            TolerancePercent = options.TolerancePercent,
            Service = options.Service,
            Gates = { options.Gates.Select(ToMessage) },
        };

    public static V1.RolloutSettings ToMessage(this RolloutSettings settings) =>
        V1.RolloutSettings.Of(
            settings.Steps,
            MsOf(settings.Bake),
            MsOf(settings.GateTimeout),
            settings.TolerancePercent,
            settings.Manual
        );

    public static RolloutSettings ToRecord(this V1.RolloutSettings settings) =>
        new()
        {
            Steps = settings.Steps?.Items.ToList(),
            Bake = settings.HasBakeMs ? TimeSpan.FromMilliseconds(settings.BakeMs) : null,
            Manual = settings.HasManual ? settings.Manual : null,
            GateTimeout = settings.HasTimeoutMs ? TimeSpan.FromMilliseconds(settings.TimeoutMs) : null,
            TolerancePercent = settings.HasTolerancePercent ? settings.TolerancePercent : null,
        };

    public static RolloutProgress ToRecord(this V1.RolloutStatus status) =>
        new()
        {
            Release = status.Release,
            State = (RolloutPhase)status.State,
            Reason = status.Reason,
            Configurations = [.. status.Configurations.Select(static id => id.ToRecord())],
            Author = status.Author,
            Message = status.Message,
            Started = DateTimeOffset.FromUnixTimeMilliseconds(status.StartedUnixMs),
            Ended = TimeOf(status.EndedUnixMs),
            RevertedBy = status.RevertedBy == 0 ? null : status.RevertedBy,
            Steps =
            [
                .. status.Plan.Steps.Select((name, i) => ToRecord(name, status.Steps.ElementAtOrDefault(i) ?? new())),
            ],
            Passed = status.Passed,
            Bake = TimeSpan.FromMilliseconds(status.Plan.BakeMs),
            Baked = TimeSpan.FromMilliseconds(status.BakedMs),
            Instances = ToRecord(status.Instances),
            Gates = [.. status.Gates.Select(ToRecord)],
            RestartsPending = status.RestartsPending,
            IsWaiting = status.IsWaiting,
            Regional = status.Regional is { } all ? ToRecord(all) : null,
        };

    public static ReleaseUptake ToRecord(this V1.GetOutcomeResponse outcome) =>
        new(
            outcome.Applied,
            outcome.Rejected,
            outcome.Pending,
            outcome.Delivered,
            outcome.Superseded,
            [.. outcome.Rejections.Select(ToRecord)],
            [.. outcome.Silent]
        )
        {
            Lost = outcome.Lost,
            RestartPending = outcome.RestartPending,
            Watched = outcome.Watched,
            RejectedLater = outcome.RejectedLater,
        };

    private static long? MsOf(TimeSpan? time) => time is { } some ? (long)Math.Ceiling(some.TotalMilliseconds) : null;

    private static V1.RolloutSpec.Types.Gate ToMessage(RolloutGate gate)
    {
        var message = new V1.RolloutSpec.Types.Gate { Url = gate.Url.OriginalString, Query = gate.Query };
        message.SecretHeaders.Add(gate.SecretHeaders?.ToDictionary() ?? []);
        if (gate.Min is { } min)
        {
            message.Min = min;
        }

        if (gate.Max is { } max)
        {
            message.Max = max;
        }

        return message;
    }

    private static StepProgress ToRecord(string name, V1.RolloutStatus.Types.Step step) =>
        new(name, TimeOf(step.StartedUnixMs), step.Canaries, step.Fleet);

    private static RolloutInstances ToRecord(V1.RolloutStatus.Types.Instances counts) =>
        new(counts.Applied, counts.Pending, counts.Rejected, counts.Disconnected, counts.Stable)
        {
            Delivered = counts.Delivered,
            RestartPending = counts.RestartPending,
            ReadyPods = counts.ReadyPods,
            WantedPods = counts.WantedPods,
        };

    private static GateProgress ToRecord(V1.RolloutStatus.Types.Gate gate) =>
        new(
            gate.Name,
            (GateResult)gate.Verdict,
            gate.HasValue ? gate.Value : null,
            gate.Limit,
            gate.Summary,
            [.. gate.Findings.Select(ToRecord)]
        );

    private static RegionalProgress ToRecord(V1.RegionalStatus all) =>
        new(all.HasEnded, all.AbortReason.Length == 0 ? null : all.AbortReason, [.. all.Regions.Select(ToRecord)]);

    private static RegionProgress ToRecord(V1.RegionalStatus.Types.Part part) =>
        new(part.Name, (RegionPhase)part.Stage, part.Release == 0 ? null : part.Release, part.Detail);

    private static InstanceReason ToRecord(V1.InstanceFinding finding) => new(finding.Instance, finding.Reason);

    private static DateTimeOffset? TimeOf(long unixMs) =>
        unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
}
