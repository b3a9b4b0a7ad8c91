namespace Concord.Client.Configs;

/// <summary>How several drafts are written at once.</summary>
public sealed record DraftingOptions
{
    public required string Author { get; init; }

    /// <summary>Only return what would change, and write nothing.</summary>
    public bool DryRun { get; init; }

    /// <summary>Allows other content to be replaced.</summary>
    public bool Force { get; init; }
}

public enum DraftEffect
{
    Created,
    Changed,
    AlreadyDrafted,
    AlreadyPublished,
}

public sealed record BulkDraft(ConfigurationPath Path, DraftEffect Effect, IReadOnlyList<string> Notes)
{
    /// <summary>A changed document keeps all that it had, as a list of names that grows. That is no conflict.</summary>
    public bool OnlyAdds { get; init; }
}

/// <summary>The documents of an application in all its environments.</summary>
public sealed record ApplicationFiles(
    string Name,
    IReadOnlyDictionary<ConfigurationPath, ConfigurationDocument> Documents
)
{
    public string? Schema { get; init; }

    /// <summary>Identifies the exported state. Changes up to it are no drift.</summary>
    public string Stamp { get; init; } = "";
}

/// <param name="Applications">Those that were ever published. A deleted one has no documents.</param>
/// <param name="Drafts">Empty unless they were asked for.</param>
/// <param name="Deleted">The configurations that are no longer published.</param>
public sealed record ConfigurationExport(
    IReadOnlyList<ApplicationFiles> Applications,
    IReadOnlyList<ConfigurationDraft> Drafts,
    IReadOnlyList<ConfigurationPath> Deleted
)
{
    /// <summary>The caller may publish foreign names.</summary>
    public bool AcceptsForeignNames { get; init; }
}

public sealed record ApplyOptions
{
    public required string Author { get; init; }

    public string Message { get; init; } = "";

    /// <summary>The version of the files, for the history.</summary>
    public string Commit { get; init; } = "";

    /// <summary>Only return the plan. This needs only the right to read.</summary>
    public bool DryRun { get; init; }

    /// <summary>Delete the other configurations and the schemas of the given applications.</summary>
    public bool Prune { get; init; }

    /// <summary>Overwrite drift. Otherwise it is refused with the code <c>conflict</c>.</summary>
    public bool Force { get; init; }

    /// <summary>Request a review even if no policy requires one.</summary>
    public bool Review { get; init; }

    /// <inheritdoc cref="PublishOptions.Confirm"/>
    public IReadOnlyList<string> Confirm { get; init; } = [];
}

/// <summary>A configuration or a schema that differs from its file.</summary>
public sealed record AppliedItem(string Path, ChangeKind Kind, IReadOnlyList<KeyChange> Changes);

/// <summary>A change that the files lack and would overwrite. Drafts and schemas have no release.</summary>
public sealed record ConfigurationDrift(
    string Path,
    string Author,
    long? Release,
    string Message,
    IReadOnlyList<string> Keys
);

public sealed record ApplyResult
{
    public required IReadOnlyList<AppliedItem> Items { get; init; }

    public required IReadOnlyList<ConfigurationDrift> Drift { get; init; }

    /// <summary>What <see cref="ApplyOptions.Prune"/> would delete.</summary>
    public required IReadOnlyList<string> Unmanaged { get; init; }

    public required IReadOnlyList<string> Warnings { get; init; }

    public ChangeImpact? Impact { get; init; }

    public bool NeedsReview { get; init; }

    public long? Release { get; init; }

    public long? Review { get; init; }
}
