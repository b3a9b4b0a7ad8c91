using Concord.Configuration.Model;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <param name="Commit">The version of the files, or empty.</param>
public sealed record ApplyRequest(
    IReadOnlyList<ApplicationFiles> Applications,
    string Author,
    string Message,
    string Commit
)
{
    public bool DryRun { get; init; }

    /// <summary>Deletes the configurations and schemas of these applications that have no file.</summary>
    public bool Prune { get; init; }

    public FileSelection Selection { get; init; } = FileSelection.All;

    /// <summary>Overwrites all drift of the selection.</summary>
    public bool Force { get; init; }

    /// <summary>Overwrites the drift of these documents.</summary>
    public IReadOnlyList<PathPattern> Forced { get; init; } = [];

    /// <summary>Requests a review even if no policy requires one.</summary>
    public bool Review { get; init; }

    public Confirmations Confirmed { get; init; } = Confirmations.None;
}

/// <param name="Path">A configuration or a schema.</param>
public sealed record ApplyItem(string Path, KeyChangeKind Kind, IReadOnlyList<KeyDifference> Changes);

/// <param name="Unmanaged">What <see cref="ApplyRequest.Prune"/> would delete.</param>
public sealed record ApplyReport(
    IReadOnlyList<ApplyItem> Items,
    IReadOnlyList<Drift> Drift,
    IReadOnlyList<string> Unmanaged,
    IReadOnlyList<string> Notes
)
{
    public ChangeImpact Impact { get; init; } = ChangeImpact.None;

    public IReadOnlyList<string> Warnings => [.. Notes, .. Impact.Warnings];

    /// <summary>The published secrets that stay although their files lack them, each as "PATH KEY".</summary>
    public IReadOnlyList<string> KeptSecrets { get; init; } = [];

    public IReadOnlyList<PartReport> Parts { get; init; } = [];
}

/// <summary>The numbers are those of the protocol.</summary>
public enum PartState
{
    /// <summary>A dry run has found nothing against it.</summary>
    Planned = 1,

    Published = 2,

    InReview = 3,

    /// <summary>It waits for drift to be resolved, for a rollout, or for a document that is not selected.</summary>
    Blocked = 4,

    Refused = 5,
}

/// <summary>Configurations and schemas that are published or reviewed together.</summary>
public sealed record PartReport(IReadOnlyList<string> Paths, PartState State)
{
    public bool NeedsReview { get; init; }

    /// <summary>0 also for schemas alone, which are no release.</summary>
    public long Release { get; init; }

    public long Review { get; init; }

    /// <summary>Set if it is blocked or refused.</summary>
    public ConfigError? Error { get; init; }
}
