namespace Concord.Client.Configs;

public enum RegionPhase
{
    /// <summary>An earlier region has the turn.</summary>
    Waiting = 1,
    Starting = 2,
    Running = 3,
    Paused = 4,
    Completed = 5,
    Aborted = 6,
    Refused = 7,

    /// <summary>It had completed the rollout, and has taken it back.</summary>
    Reverted = 8,
    Skipped = 9,

    /// <summary>It may keep the change: it has left the group, or has pruned the release.</summary>
    Unknown = 10,
}

/// <summary>A rollout across regions at one moment.</summary>
/// <param name="HasEnded">All regions have the change, or none has anything left to take back.</param>
/// <param name="AbortReason">Null unless it is aborted.</param>
public sealed record RegionalProgress(bool HasEnded, string? AbortReason, IReadOnlyList<RegionProgress> Regions);

/// <param name="Release">The number of the rollout in that region, if it has one.</param>
/// <param name="Detail">Its step, or why it waits or has failed. Empty unless the caller is root.</param>
public sealed record RegionProgress(string Name, RegionPhase State, long? Release, string Detail);
