using System.Globalization;
using Concord.Protocol.V1;
using Concord.Regions.Rollouts;
using static Concord.Protocol.V1.GetSpreadResponse.Types;

namespace Concord.Regions;

/// <summary>Asks each region what it has done with a shared release.</summary>
internal static class SpreadReport
{
    public static async Task<Part> OfAsync(
        RegionDirectory regions,
        Region region,
        string target,
        long version,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<byte[]?> values;
        try
        {
            var step = new RegionStep(
                [],
                [RegionKeys.Followed + target, SharedRollout.Key(target), RegionKeys.Health],
                []
            );
            values = (
                await regions.RunAsync(new(region.Name, region.Id, RegionStage.Waiting), step, cancellation)
            ).Values;
        }
        catch (RegionException error)
        {
            return Of(State.Pending, error.Message);
        }

        var isFollowed =
            long.TryParse(values[0], CultureInfo.InvariantCulture, out var followed) && followed >= version;
        var rollout = SharedRollout.Decode(values[1]);

        // The list of refusals is stored a moment after the release that ends one.
        return isFollowed && rollout?.Version != followed ? Of(State.Published, "")
            : RegionHealth.Decode(values[2])?.Refused.FirstOrDefault(IsPresent) is { } refused
                ? Of(refused.IsTemporary ? State.Pending : State.Refused, refused.Reason)
            : isFollowed
                ? Of(
                    State.RollingOut,
                    $"Its policy requires a rollout, which has the number {rollout!.Value.Release} there."
                )
            : Of(State.Pending, "");

        bool IsPresent(RefusedRelease one) => one.Target == target && one.Version >= version;

        Part Of(State state, string detail) =>
            new()
            {
                Name = region.Name,
                State = state,
                Detail = detail,
            };
    }
}
