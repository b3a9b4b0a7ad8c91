using Concord.Configuration.Model;

namespace Concord.Configuration.Webhooks;

/// <summary>What webhooks are told. It has no settings, and no text from an instance, which may quote one.</summary>
/// <param name="Type">One of <see cref="EventTypes"/>.</param>
/// <param name="Summary">A sentence for people.</param>
public sealed record ConfigEvent(
    string Type,
    DateTimeOffset Time,
    string Actor,
    IReadOnlyList<Scope> Scopes,
    string Summary
)
{
    public long? Release { get; init; }

    public long? Rollout { get; init; }

    public long? Review { get; init; }

    /// <summary>For a new release that others than <see cref="Actor"/> have written.</summary>
    public IReadOnlyList<string>? WrittenBy { get; init; }

    public IReadOnlyList<string>? ApprovedBy { get; init; }

    /// <summary>Only counts. Null for an event that neither proposes nor makes a change.</summary>
    public ChangeImpact? Impact { get; init; }

    /// <summary>Chats get only the summary, so it ends with the warnings.</summary>
    internal ConfigEvent With(ChangeImpact? impact) =>
        this with
        {
            Impact = impact,
            Summary = string.Join(
                '\n',
                (impact?.Lines ?? []).Where(static one => one.IsWarning).Select(static one => one.Text).Prepend(Summary)
            ),
        };
}

public static class EventTypes
{
    public const string ReleasePublished = "release.published";
    public const string ReleaseRolledBack = "release.rolled_back";
    public const string ReleaseEmergency = "release.emergency";
    public const string ReleaseRejected = "release.rejected";
    public const string RolloutStarted = "rollout.started";
    public const string RolloutAdvanced = "rollout.advanced";
    public const string RolloutPaused = "rollout.paused";
    public const string RolloutResumed = "rollout.resumed";
    public const string RolloutCompleted = "rollout.completed";
    public const string RolloutAborted = "rollout.aborted";

    /// <summary>Only sent on request, to one webhook.</summary>
    public const string Test = "webhook.test";

    public static IReadOnlyList<string> All { get; } =
    [
        ReleasePublished,
        ReleaseRolledBack,
        ReleaseEmergency,
        ReleaseRejected,
        RolloutStarted,
        RolloutAdvanced,
        RolloutPaused,
        RolloutResumed,
        RolloutCompleted,
        RolloutAborted,
        .. ReviewStep.All.Select(static step => step.EventType),
    ];
}
