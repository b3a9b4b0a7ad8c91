using Concord.Configuration.Model;
using Concord.Documents.Merging;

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

    /// <summary>Overwrites drift.</summary>
    public bool Force { get; init; }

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

    public bool NeedsReview { get; init; }

    public long Release { get; init; }

    public long Review { get; init; }
}
