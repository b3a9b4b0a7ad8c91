using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Tests.Client;

namespace Concord.Tests.Questions;

/// <summary>A release to a large fleet looks only at a sample before its commit. The sample must hide nobody.</summary>
public sealed class LargeFleetQuestionTests : AskedTeam
{
    private const string Publish = "config publish orders/dev -m m";

    [Theory]
    [InlineData("validator=2", "orders/dev")]
    [InlineData("validator=1&label=version=3", "orders/dev")]
    [InlineData("validator=1&label=zone=a", "orders/dev@zone=a")]
    public async Task A_crowd_hides_no_instance_of_another_kind(string parameters, string changed)
    {
        await StartCrowdAsync(static _ => null);
        await StartAsync("orders/dev", "last", parameters);
        await Team.OkAsync("pat", $"config put {changed} limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task A_crowd_that_rejects_everything_hides_no_healthy_instance()
    {
        await StartCrowdAsync(static _ => "This host has no certificate.");
        await StartAsync("orders/dev", "last");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task A_crowd_of_canaries_hides_no_stable_instance()
    {
        var crowd = await StartCrowdAsync(static _ => null);
        await StartAsync("orders/dev", "last");
        var canaries = string.Join('+', Enumerable.Range(0, crowd.Count).Select(static number => $"web-{number}"));
        await Team.OkAsync("pat", "config put orders/dev pool=1");
        await Team.OkAsync("pat", $"rollout start orders/dev -m m --steps instance:{canaries},100 --bake 1h");
        await Wait.UntilAsync(() => crowd.TrueForAll(static one => one.Received.Count == 2), "the canaries have it");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task The_impact_counts_all_instances_that_were_not_asked()
    {
        var crowd = await StartCrowdAsync(static _ => null);
        crowd.ForEach(static one => one.CanTell = false);
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        Assert.Contains("Not asked: 20 instances that cannot", await ImpactAsync("pat", Publish));
        Assert.Equal(8, crowd.Sum(static one => one.Questions.Count));
    }

    /// <summary>Idle connections make the fleet large.</summary>
    private async Task<List<AskedPoller>> StartCrowdAsync(Func<JsonNode, string?> validate)
    {
        for (var idle = 0; idle < 1_000; idle++)
        {
            Team.Service<ConfigHub>().Add(new PollConnection());
        }

        List<AskedPoller> crowd = [];
        foreach (var number in Enumerable.Range(0, 20))
        {
            crowd.Add(await StartAsync("orders/dev", $"web-{number}", validate: validate));
        }

        return crowd;
    }
}
