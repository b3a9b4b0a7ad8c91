using System.Text.Json;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Concord.Regions;
using Concord.Regions.Rollouts;
using Concord.Tests.Configs;

namespace Concord.Tests.Regions;

public sealed class RegionalParticipantTests
{
    private const string Shared = "orders/prod";

    /// <summary>The rollout has started in the first region at version 2 of the release for all regions.</summary>
    /// <param name="known">The version of that release that this region knows.</param>
    /// <param name="followed">The version that it has published.</param>
    [Theory]
    [InlineData(2, 2, RegionStage.Running)]
    [InlineData(2, 1, RegionStage.Starting)]
    [InlineData(3, 2, RegionStage.Starting)]
    [InlineData(3, 3, RegionStage.Starting)]
    public async Task A_region_starts_a_change_only_on_the_shared_release_that_it_is_based_on(
        long known,
        long followed,
        RegionStage stage
    )
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync(Shared, "limit=1");
        var own = new RegionPart("us", "2", RegionStage.Starting);
        var rollout = new RegionalRollout("id", 1, [new("eu", "1", RegionStage.Completed, 1), own]);
        var change = new RegionalChange(
            "ann",
            "",
            RolloutPlan.Named("canary"),
            null,
            [new("orders", "prod", Shared, 2)],
            [new(ConfigCentre.Path(Shared).Text, Document("limit=1"), Document("limit=2"))]
        );
        var release = new SharedRelease("eu", "ann", "", [Document("limit=1")]);
        (string Key, byte[] Value)[] stored =
        [
            (RegionalRecords.States + rollout.Id, RegionalRecords.Encode(rollout)),
            (RegionalRecords.Parts + rollout.Id, RegionalRecords.Encode(own)),
            (
                RegionKeys.Values + RegionKeys.Releases + Shared,
                JsonSerializer.SerializeToUtf8Bytes(release, RegionJson.Default.SharedRelease)
            ),
            (RegionKeys.Versions + RegionKeys.Releases + Shared, KnownValues.Text(known)),
            (RegionKeys.Followed + Shared, KnownValues.Text(followed)),
        ];
        foreach (var (key, value) in stored)
        {
            await centre.WriteAsync(KnownValues.Bytes(key), value);
        }

        await new RegionalParticipant(centre.Bare, centre.Store, centre.Releases).StepAsync(
            rollout,
            change,
            retries: true,
            default
        );

        var part = centre.Keys.Part(rollout.Id)!;
        Assert.Equal((stage, stage == RegionStage.Running ? 2 : 0), (part.Stage, part.Release));
    }

    private static SharedDocument Document(string text) =>
        new("application", new Dictionary<string, string>(), nameof(ConfigFormat.Properties), text, false);
}
