using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Protocol.V1;
using RolloutSettings = Concord.Configuration.Model.RolloutSettings;

namespace Concord.Configuration.Reviews;

/// <summary>A review as one caller may see it.</summary>
/// <param name="State">Open: waiting, ready, scheduled or blocked. Closed: published, rejected or withdrawn.</param>
/// <param name="Problem">Why it or its schedule is blocked; otherwise empty.</param>
/// <param name="Requirements">Null if it is closed or blocked.</param>
public sealed record ReviewSummary(
    long Number,
    string State,
    IReadOnlyList<string> Targets,
    long? RollbackTo,
    string Message,
    string Author,
    DateTimeOffset Time,
    DateTimeOffset? PublishAt,
    long? Release,
    bool IsRollout,
    string Problem,
    PolicyRequirements? Requirements
);

/// <param name="IsVoid">It approves an earlier version of the change.</param>
public sealed record TimelineEntry(string Step, string Author, DateTimeOffset Time, string Comment, bool IsVoid);

/// <param name="Change">Its mark is the fingerprint to approve. Null if the review is closed or blocked.</param>
public sealed record ReviewReport(
    ReviewSummary Review,
    IReadOnlyList<TimelineEntry> Timeline,
    ReleasePlan? Change,
    bool MayApprove
)
{
    /// <summary>Only in the answer to publishing it.</summary>
    public ReleaseOutcome? Published { get; init; }

    /// <summary>That of the release, or else that of the change with the present fleet.</summary>
    public ChangeImpact? Impact => (Published?.Plan ?? Change)?.Impact;

    public IReadOnlyList<string> Warnings => Published?.Warnings ?? [.. Impact?.Warnings ?? []];
}

public sealed record ReviewPage(IReadOnlyList<ReviewSummary> Reviews, bool More);

/// <summary>The approvals that one policy requires in one environment.</summary>
public sealed record RequiredApprovals(
    string Environment,
    int Required,
    IReadOnlyList<string> Approvers,
    IReadOnlyList<string> ApprovedBy
);

/// <summary>What the policies ask of a change now, and what the caller may do about it.</summary>
/// <param name="Freeze">Describes the present freeze; otherwise empty.</param>
/// <param name="Review">The open review of the change.</param>
public sealed record PolicyRequirements(
    IReadOnlyList<RequiredApprovals> Approvals,
    string Strategy,
    string Freeze,
    long? Review,
    bool MayPublish,
    bool MayPublishInEmergency
)
{
    /// <summary>Shared settings may reach thousands of environments. Those that still wait come first.</summary>
    private const int ApprovalsListed = 100;

    /// <summary>What the policies change in the strategy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RolloutSettings? Rollout { get; init; }

    public bool IsApproved => Approvals.All(static one => one.ApprovedBy.Count >= one.Required);

    internal static PolicyRequirements Of(PolicyCheck check)
    {
        var rights = check.Context.Before.Rights;
        var mayPublish = check.Context.Change.Paths.All(rights.MayPublish);
        var approvals = check
            .Protections.Where(static one => one.Policy.Approvals > 0)
            .Select(one => new RequiredApprovals(
                one.NameFor(rights),
                one.Policy.Approvals,
                one.Policy.Approvers,
                check.ApprovedBy(one)
            ))
            .OrderBy(static one => one.ApprovedBy.Count >= one.Required);
        var rollout = check.Rollout;
        return new(
            [.. approvals.Take(ApprovalsListed)],
            rollout?.Strategy ?? "",
            check.FreezeAt(check.Context.Time) ?? "",
            check.Review?.Number,
            mayPublish,
            mayPublish && check.Protections.All(one => one.Grants(rights, ConfigurationRight.Emergency))
        )
        {
            Rollout = rollout?.Settings is { IsEmpty: false } settings ? settings : null,
        };
    }
}
