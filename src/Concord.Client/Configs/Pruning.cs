namespace Concord.Client.Configs;

/// <summary>Set <see cref="Keep"/>, <see cref="OlderThan"/> or both. A version stays if either keeps it.</summary>
public sealed record PruneOptions
{
    /// <summary>Null means all applications.</summary>
    public string? Application { get; init; }

    /// <summary>Null means all environments.</summary>
    public string? Environment { get; init; }

    /// <summary>So many of the newest versions of each configuration stay, counting the live one.</summary>
    public int Keep { get; init; }

    /// <summary>Only versions that were replaced at least this long ago are pruned.</summary>
    public TimeSpan OlderThan { get; init; }

    /// <summary>Only reports what would be pruned.</summary>
    public bool DryRun { get; init; }

    /// <summary>Also prunes if a member cannot say which fixed releases its subscribers use.</summary>
    public bool IgnoreUnreachable { get; init; }

    public string? Author { get; init; }

    /// <summary>Gets the number of versions so far, about once a second.</summary>
    public Action<int>? Progress { get; init; }
}

/// <summary>
/// What was pruned. <paramref name="Compacted"/> is true if the store was full, and its key space was compacted too.
/// </summary>
public sealed record PruneResult(IReadOnlyList<PrunedVersions> Configurations, bool DryRun, bool Compacted);

/// <summary>The number and the stored size of the pruned versions of one configuration.</summary>
public sealed record PrunedVersions(ConfigurationPath Path, int Versions, long Bytes);

/// <summary>A release that is not pruned. <paramref name="Holder"/> is APP/ENV, or a part of the server.</summary>
public sealed record PinnedRelease(long Release, string Holder);
