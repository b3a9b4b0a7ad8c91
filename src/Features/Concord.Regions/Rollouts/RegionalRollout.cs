using System.Text.Json.Serialization;

namespace Concord.Regions.Rollouts;

/// <summary>The numbers are stored, and are those of the API.</summary>
public enum RegionStage
{
    Waiting = 1,

    /// <summary>It has the turn, so it may have started without the first region knowing.</summary>
    Starting = 2,
    Running = 3,
    Paused = 4,
    Completed = 5,
    Aborted = 6,
    Refused = 7,
    Reverted = 8,
    Skipped = 9,

    /// <summary>It may keep the change: it has left the group, or has pruned the release.</summary>
    Unknown = 10,
}

/// <summary>What one region has done with a rollout.</summary>
/// <param name="Id">The <see cref="Region.Id"/>.</param>
/// <param name="Release">The number of its own rollout; 0 if it has none.</param>
/// <param name="Detail">It may quote settings of that region.</param>
public sealed record RegionPart(string Name, string Id, RegionStage Stage, long Release = 0, string Detail = "");

/// <summary>A rollout across regions. The first region has the original, and the others have copies.</summary>
/// <param name="Sequence">It grows with each change, so that a former leader cannot bring an older copy back.</param>
/// <param name="AbortReason">Null unless it is aborted. It never quotes settings.</param>
public sealed record RegionalRollout(
    string Id,
    long Sequence,
    IReadOnlyList<RegionPart> Parts,
    string? AbortReason = null
)
{
    /// <summary>All regions have the change, or none has anything left to take back.</summary>
    [JsonIgnore]
    public bool HasEnded =>
        Parts.All(part =>
            AbortReason is null ? part.Stage == RegionStage.Completed : part.Stage > RegionStage.Completed
        );
}
