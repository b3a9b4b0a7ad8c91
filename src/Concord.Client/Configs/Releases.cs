using System.Text.Json.Serialization;

namespace Concord.Client.Configs;

/// <summary>One immutable release: configurations that were published together.</summary>
public sealed record Release
{
    public required long Number { get; init; }

    /// <summary>The revision of the store in which the release was made.</summary>
    public required long Revision { get; init; }

    public required string Author { get; init; }

    public required DateTimeOffset Time { get; init; }

    public required string Message { get; init; }

    /// <summary>The release whose content a rollback restored. Null for a publish.</summary>
    public required long? RollbackTo { get; init; }

    /// <summary>The release whose keys it has taken back.</summary>
    public long? Reverts { get; init; }

    /// <summary>In <see cref="HistoryClient.ListAsync"/>: the APP/ENV that an inherited release comes from.</summary>
    public string? Source { get; init; }

    /// <summary>The review that it came from.</summary>
    public long? Review { get; init; }

    /// <summary>The people who wrote the change. Null if that was only <see cref="Author"/>, the publisher.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WrittenBy { get; init; }

    /// <summary>Null if nobody has approved it.</summary>
    public IReadOnlyList<string>? ApprovedBy { get; init; }

    /// <summary>The reason if it has skipped the policies.</summary>
    public string? Emergency { get; init; }

    /// <summary>The version of the files that it was applied from.</summary>
    public string? Commit { get; init; }

    /// <summary>For people: "rolling out", "aborted" or "rejected by 3 instances". Otherwise null.</summary>
    public string? Status { get; init; }

    public required IReadOnlyList<ReleaseItem> Items { get; init; }
}

/// <summary>One configuration in a release.</summary>
public sealed record ReleaseItem
{
    public required ConfigurationPath Path { get; init; }

    public required DocumentFormat Format { get; init; }

    /// <summary>True if the release removed the configuration.</summary>
    public required bool Removed { get; init; }

    /// <summary>The release of the configuration before this one; 0 if it was new.</summary>
    public required long PreviousRelease { get; init; }
}

/// <summary>A release together with what it changed.</summary>
public sealed record ReleaseDetails(Release Release, IReadOnlyList<KeyChange> Changes)
{
    /// <summary>Some changes are missing, because the versions to compare were pruned.</summary>
    public bool ChangesPruned { get; init; }
}

/// <summary>Releases, the newest first. <paramref name="More"/> is true if there are older ones.</summary>
public sealed record ReleasePage(IReadOnlyList<Release> Releases, bool More);

/// <summary>The author and the reason of a publish or rollback, and whether it is only a trial.</summary>
public sealed record PublishOptions
{
    public required string Author { get; init; }

    public string Message { get; init; } = "";

    /// <summary>Only return what would change, and write nothing.</summary>
    public bool DryRun { get; init; }

    /// <summary>A dry run also returns <see cref="PublishResult.Preview"/>.</summary>
    public bool WithPreview { get; init; }

    /// <summary>
    /// Refuse the release instead of leaving out what others have drafted. This has no effect on a rollback.
    /// </summary>
    public bool OwnOnly { get; init; }

    /// <summary>Skips approvals, freezes and required rollouts for this reason. It needs its own right.</summary>
    public string Emergency { get; init; } = "";

    /// <summary>
    /// The harms that you accept: <c>lock-out</c>, <c>delete</c>, <c>others</c>, <c>secrets</c>, <c>flags</c>,
    /// <c>as-written</c> or <c>reread</c>.
    /// Any other harm is refused with the code <c>unconfirmed</c>.
    /// </summary>
    public IReadOnlyList<string> Confirm { get; init; } = [];

    /// <summary>
    /// The <see cref="PublishResult.Plan"/> of a dry run. The release is refused with the code <c>conflict</c> unless
    /// it changes exactly what that run has shown. Empty: no such condition.
    /// </summary>
    public string IfPlan { get; init; } = "";
}

/// <summary>A configuration in a release that contains drafts by others than the publisher.</summary>
public sealed record DraftedByOthers(ConfigurationPath Path, IReadOnlyList<string> Authors);

/// <summary>The result of a publish or a rollback.</summary>
public sealed record PublishResult
{
    /// <summary>Texts for the publisher, such as instances that may not read the secrets of the release.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The number of the release. For a dry run, the number that it would probably get.</summary>
    public required long Release { get; init; }

    /// <summary>The store's revision of the release; 0 for a dry run.</summary>
    public required long Revision { get; init; }

    public required bool DryRun { get; init; }

    public required ConfigurationDiff Diff { get; init; }

    /// <summary>Null without <see cref="PublishOptions.WithPreview"/>.</summary>
    public ReleasePreview? Preview { get; init; }

    public ChangeImpact? Impact { get; init; }

    /// <summary>The configurations that contained drafts by others.</summary>
    public IReadOnlyList<DraftedByOthers> Others { get; init; } = [];

    /// <summary>Identifies what the release changes, for <see cref="PublishOptions.IfPlan"/>.</summary>
    public string Plan { get; init; } = "";
}
