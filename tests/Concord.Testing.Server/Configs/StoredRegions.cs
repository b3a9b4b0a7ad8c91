using Concord.Regions;
using Concord.Regions.Rollouts;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Configs;

internal static class StoredRegions
{
    /// <summary>Makes a rollout look like the first of two regions, for tests of what people see.</summary>
    public static async Task AddAsync(IServiceProvider server, long release)
    {
        RegionPart[] parts =
        [
            new("eu", "1", RegionStage.Completed, release),
            new("us", "2", RegionStage.Starting, 0, "It is frozen."),
        ];
        (string, byte[])[] keys =
        [
            (RegionalRecords.States + "id", RegionalRecords.Encode(new RegionalRollout("id", 1, parts))),
            (RegionalRecords.NumberKey(release), KnownValues.Bytes("id")),
        ];
        using var here = new LocalRegion(server.GetRequiredService<IStore>());
        await here.RunAsync(new([], [], keys), CancellationToken.None);
    }
}
