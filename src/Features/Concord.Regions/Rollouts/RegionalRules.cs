using Concord.Configuration.Model;

namespace Concord.Regions.Rollouts;

internal enum RegionDuty
{
    None,
    Start,
    Skip,
    Report,
    Abort,
    Revert,
}

/// <summary>The state machine of a rollout across regions. It is pure, and all of its state is stored.</summary>
internal static class RegionalRules
{
    /// <summary>The step of the first region. The result must be stored before another region gets it.</summary>
    /// <param name="reports">Each part as read after <paramref name="stored"/>, or else the known one.</param>
    public static RegionalRollout Next(RegionalRollout stored, IReadOnlyList<RegionPart> reports)
    {
        var reason = stored.AbortReason ?? reports.Select(Failure).FirstOrDefault(static one => one is not null);
        var turn = reports.TakeWhile(static part => part.Stage == RegionStage.Completed).Count();
        var parts = reports
            .Select(
                (part, index) =>
                    part.Stage != RegionStage.Waiting ? part
                    : reason is not null ? part with { Stage = RegionStage.Skipped }
                    : index == turn ? part with { Stage = RegionStage.Starting }
                    : part
            )
            .ToList();
        return stored.HasEnded || parts.SequenceEqual(stored.Parts)
            ? stored
            : new(stored.Id, stored.Sequence + 1, parts, reason);
    }

    public static RegionalRollout Abort(RegionalRollout stored, string reason) =>
        stored is { HasEnded: false, AbortReason: null }
            ? stored with
            {
                Sequence = stored.Sequence + 1,
                AbortReason = reason,
            }
            : stored;

    /// <summary>Without the first region, the outcome is unknown. So nothing is started or taken back.</summary>
    public static RegionalRollout Abandon(RegionalRollout copy) =>
        copy.HasEnded
            ? copy
            : new(
                copy.Id,
                long.MaxValue,
                [.. copy.Parts.Select(static part => part with { Stage = RegionStage.Unknown, Detail = "" })],
                "This region or the first one has left the group. Nothing is taken back, so check each region."
            );

    public static bool Replaces(RegionalRollout sent, RegionalRollout? copy) =>
        copy is null || sent.Sequence > copy.Sequence;

    /// <summary>The step of each region. A start and a revert must commit together with the new part.</summary>
    /// <param name="local">The state of the region's own rollout, if it has one.</param>
    public static RegionDuty DutyOf(RegionalRollout copy, RegionPart own, RolloutState? local) =>
        (IsAborted: copy.AbortReason is not null, own, local) switch
        {
            (_, { Stage: RegionStage.Waiting or > RegionStage.Completed }, _) => RegionDuty.None,
            (false, { Stage: RegionStage.Starting }, _) => RegionDuty.Start,
            (false, { Stage: RegionStage.Completed }, _) => RegionDuty.None,
            (true, { Release: 0 }, _) => RegionDuty.Skip,
            (true, _, RolloutState.Running or RolloutState.Paused) => RegionDuty.Abort,
            (true, _, RolloutState.Completed) => RegionDuty.Revert,
            _ => RegionDuty.Report,
        };

    public static RegionStage StageOf(RolloutState? local) =>
        local switch
        {
            RolloutState.Running => RegionStage.Running,
            RolloutState.Paused => RegionStage.Paused,
            RolloutState.Completed => RegionStage.Completed,
            RolloutState.Aborted => RegionStage.Aborted,
            _ => RegionStage.Unknown,
        };

    private static string? Failure(RegionPart part) =>
        part.Stage switch
        {
            RegionStage.Aborted => $"It was aborted in region {part.Name}.",
            RegionStage.Refused => $"Region {part.Name} has refused it.",
            RegionStage.Unknown => $"Its state in region {part.Name} is unknown.",
            _ => null,
        };
}
