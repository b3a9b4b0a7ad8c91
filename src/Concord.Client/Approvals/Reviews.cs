using Concord.Client.Configs;

namespace Concord.Client.Approvals;

/// <summary>A request to publish drafts, or to roll back.</summary>
public sealed record Review
{
    public required long Number { get; init; }

    /// <summary>Open: waiting, ready, scheduled or blocked. Closed: published, rejected or withdrawn.</summary>
    public required string State { get; init; }

    public required IReadOnlyList<string> Targets { get; init; }

    public required string Message { get; init; }

    public required string Author { get; init; }

    public required DateTimeOffset Time { get; init; }

    public long? RollbackTo { get; init; }

    public DateTimeOffset? PublishAt { get; init; }

    public long? Release { get; init; }

    /// <summary>Its release was started as a rollout, which has the same number.</summary>
    public bool IsRollout { get; init; }

    /// <summary>Why it or its schedule is blocked.</summary>
    public string? Problem { get; init; }

    /// <summary>Empty if it is closed or blocked, or if no policy requires any.</summary>
    public IReadOnlyList<RequiredApprovals> Approvals { get; init; } = [];

    /// <summary>The rollout strategy that a policy requires.</summary>
    public string? Strategy { get; init; }

    /// <summary>What the policies change in that strategy.</summary>
    public RolloutSettings? Rollout { get; init; }

    /// <summary>Describes the present freeze.</summary>
    public string? Freeze { get; init; }
}

/// <summary>The approvals that one policy requires in one environment.</summary>
public sealed record RequiredApprovals(
    string Environment,
    int Required,
    IReadOnlyList<string> Approvers,
    IReadOnlyList<string> ApprovedBy
);

/// <summary>A step of a review. An approval is void if it was for an earlier version of the change.</summary>
public sealed record ReviewEntry(string Step, string Author, DateTimeOffset Time, string Comment, bool IsVoid);

/// <summary>A review with its timeline, and with its change unless it is closed or blocked.</summary>
public sealed record ReviewDetails(
    Review Review,
    IReadOnlyList<ReviewEntry> Timeline,
    PublishResult? Change,
    bool MayApprove
)
{
    /// <summary>Those of the impact, and in the answer to publishing it all those of the release.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>With the present fleet, or that of the release in the answer to publishing it.</summary>
    public ChangeImpact? Impact { get; init; }
}

/// <summary>Reviews, the newest first. <paramref name="More"/> is true if there are older ones.</summary>
public sealed record ReviewPage(IReadOnlyList<Review> Reviews, bool More);

public sealed record ReviewRequest
{
    public required string Author { get; init; }

    /// <summary>It becomes the message of the release.</summary>
    public string Message { get; init; } = "";

    /// <summary>Review a rollback to this release instead of the drafts.</summary>
    public long? RollbackTo { get; init; }

    /// <summary>Also schedule it. That needs the right to publish.</summary>
    public DateTimeOffset? At { get; init; }

    /// <inheritdoc cref="PublishOptions.IfPlan"/>
    public string IfPlan { get; init; } = "";

    /// <inheritdoc cref="PublishOptions.Confirm"/>
    public IReadOnlyList<string> Confirm { get; init; } = [];
}

public enum ReviewAction
{
    Comment,
    Approve,
    Reject,
    Withdraw,
    Publish,
    Schedule,
    Unschedule,
}

public sealed record ReviewOptions
{
    public required string Author { get; init; }

    public string Comment { get; init; } = "";

    /// <summary>The plan of the <see cref="ReviewDetails.Change"/> that was seen. Empty: as it was requested.</summary>
    public string Plan { get; init; } = "";

    /// <summary>Only for <see cref="ReviewAction.Schedule"/>.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>To publish or schedule: a rollout strategy. Empty means the required one, if any.</summary>
    public string Strategy { get; init; } = "";

    /// <summary>To publish or schedule. Settings start a rollout, also without a strategy.</summary>
    public RolloutSettings? Rollout { get; init; }

    /// <inheritdoc cref="PublishOptions.Confirm"/>
    public IReadOnlyList<string> Confirm { get; init; } = [];
}
