using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>Prints and follows the regions of a rollout.</summary>
internal static class RegionalReport
{
    public static Ink State(RegionalProgress all) =>
        (all.HasEnded, all.AbortReason) switch
        {
            (true, null) => new("completed", Palette.Added),
            (true, _) => new("aborted", Palette.Problem),
            (_, not null) => new("aborting", Palette.Problem),
            _ when all.Regions.Any(static one => one.State == RegionPhase.Paused) => new("paused", Palette.Warning),
            _ => new("running", Palette.Name),
        };

    public static void Write(Screen screen, RegionalProgress all)
    {
        foreach (var region in all.Regions)
        {
            screen.Line(Line(region));
        }
    }

    /// <summary>Goes on after the rollout of this region has ended.</summary>
    public static async Task<RolloutProgress> WaitAsync(Invocation call, long release, CancellationToken stop)
    {
        IReadOnlyList<RegionProgress> shown = [];
        await foreach (var rollout in Polling.EachAsync(call, () => call.Client.Rollouts.GetAsync(release, stop), stop))
        {
            if (rollout.Regional is not { HasEnded: false } all)
            {
                return rollout;
            }

            foreach (var region in all.Regions.Except(shown))
            {
                call.ErrorScreen.Line(Ink.Dim(Line(region)));
            }

            shown = all.Regions;
        }

        throw new UnreachableException();
    }

    private static string Line(RegionProgress region)
    {
        var number = region.Release is { } release ? $" (rollout {release})" : "";
        var state = region.State.ToString().ToLowerInvariant();
        return Visible.Of($"Region {region.Name}{number}: {state}. {region.Detail}".TrimEnd());
    }
}
