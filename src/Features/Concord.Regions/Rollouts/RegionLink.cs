using Concord.Protocol.V1;

namespace Concord.Regions.Rollouts;

internal static class RegionLink
{
    /// <summary>Runs a step in one region. Another cluster at its address gets nothing.</summary>
    /// <exception cref="RegionException">The region does not answer, or does not have this list of regions.</exception>
    public static async Task<RegionStepResult> RunAsync(
        this RegionDirectory regions,
        RegionPart part,
        RegionStep step,
        CancellationToken cancellation
    )
    {
        if (regions.Connected is not { } group || group.List.Find(part.Id) is not { } region)
        {
            throw new RegionException($"Region '{part.Name}' is not in the list of regions.");
        }

        var epoch = new RegionEpoch(group.List.Number, part.Id, IsStopped: false).Encode();
        var guarded = step with
        {
            Conditions = [.. step.Conditions, RegionalRecords.Same(RegionKeys.Number, epoch)],
            Read = [.. step.Read, RegionKeys.Number],
        };
        var result = await group.Stores[group.List.Regions.ToList().IndexOf(region)].RunAsync(guarded, cancellation);
        return epoch.AsSpan().SequenceEqual(result.Values[^1])
            ? result
            : throw new RegionException($"Region '{part.Name}' has another list of regions, or was replaced.");
    }
}
