namespace Concord.Client.Configs;

/// <summary>An environment, or without one a whole application.</summary>
public sealed record ConfigurationScope(string Application, string? Environment = null)
{
    public override string ToString() => Environment is null ? Application : $"{Application}/{Environment}";
}

/// <summary>Why a setting is not promoted or cloned.</summary>
public enum SkipReason
{
    None,
    Secret,
    EnvironmentKey,

    /// <summary>A promotion that names the key removes it from the target.</summary>
    OnlyInTarget,
    Imported,

    /// <summary>The flag is off in the target. A promotion that names it switches it on.</summary>
    FlagOff,
}

/// <summary>A column of a comparison. A restricted one may not be read, and is not compared.</summary>
public sealed record ComparedEnvironment(string Name, long Release, bool Restricted, bool HasOverlays);

/// <summary>An effective value. It is null if the document has null.</summary>
public sealed record ComparedValue(string? Value, bool Secret, bool Inherited)
{
    public SettingType? Type { get; init; }
}

/// <summary>A key with its value in each environment, or null where it is not set.</summary>
public sealed record ComparedSetting(
    string Configuration,
    string Key,
    IReadOnlyList<ComparedValue?> Values,
    SkipReason Stays
);

/// <summary>The keys that differ, and the number of all keys. The values of secrets are not compared.</summary>
public sealed record EnvironmentDifferences(
    IReadOnlyList<ComparedEnvironment> Environments,
    IReadOnlyList<ComparedSetting> Differences,
    int Total
);

public sealed record SkippedSetting(ConfigurationPath Path, string Key, SkipReason Reason);

/// <summary>The drafts that a promotion, a clone, a deletion or a restoration has made.</summary>
public sealed record DraftedChanges(
    IReadOnlyList<ConfigurationPath> Drafts,
    IReadOnlyList<KeyChange> Changes,
    IReadOnlyList<SkippedSetting> Skipped,
    IReadOnlyList<string> Notes
)
{
    /// <summary>Only for a promotion: what publishing its drafts would do.</summary>
    public ChangeImpact? Impact { get; init; }
}
