using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Rollouts;
using Microsoft.Extensions.DependencyInjection;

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

    [Fact]
    public async Task A_release_that_waits_for_its_impact_counts_all_instances_too()
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        await Team.OkAsync("root", $"webhook add chat http://{receiver.LocalEndpoint}/ --events release.rejected");
        (await StartCrowdAsync(static _ => null)).ForEach(static one => one.CanTell = false);
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        Assert.Contains("Not asked: 20 instances that cannot", await ImpactAsync("pat", Publish));
    }

    [Fact]
    public async Task A_crowd_hides_no_instance_with_another_client()
    {
        await StartCrowdAsync(static _ => null);
        await StartAsync("orders/dev", "last", userAgent: "concord-go/1");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    /// <summary>A new overlay would make the release wait for all instances, because it may need a new right.</summary>
    [Fact]
    public async Task A_crowd_hides_no_instance_with_an_overlay()
    {
        await Team.OkAsync("root", "config put orders/dev@zone=a limit=2", Publish);
        await StartCrowdAsync(static _ => null);
        await StartAsync("orders/dev", "last", "validator=1&label=zone=a");
        await Team.OkAsync("pat", "config put orders/dev@zone=a limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task A_refused_crowd_hides_no_instance_that_may_read()
    {
        await AddUserAsync("svc", "read orders/dev");
        await StartCrowdAsync(static _ => null, "svc");
        await StartAsync("orders/dev", "last");
        await Team.OkAsync("pat", "config put orders/dev limit=10");
        await Team.OkAsync("root", "role revoke-config svc orders/dev");
        var all = Team.Service<ConfigHub>().Find("orders", "dev");
        await Wait.UntilAsync(() => all.All(static one => one.IsRefused || one.User != "svc"), "the refusals");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task A_starting_crowd_hides_no_instance_that_has_reported()
    {
        MakeLarge(Team.Service<ConfigHub>());
        foreach (var number in Enumerable.Range(0, 20))
        {
            var path = $"/v1/apps/orders/dev/effective/poll?validator=1&instance=web-{number}";
            Assert.Equal(HttpStatusCode.OK, (await Team.RestAsync("root", "POST", path)).Status);
        }

        await StartAsync("orders/dev", "last");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "last: The limit is too high.");
    }

    [Fact]
    public async Task A_member_with_a_large_fleet_asks_the_instances_of_other_members()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);
        foreach (var index in Enumerable.Range(0, 3))
        {
            var hub = cluster.Servers.Server(index).Services.GetRequiredService<ConfigHub>();
            hub.Questions.TimeLimit = Wait.Bound;
            MakeLarge(hub);
        }

        await using var web = await new AskedPoller("shop/prod", "web", cluster.Servers.ClientUrl(1)).StartAsync();
        await cluster.RunAsync(0, "", "config put shop/prod limit=10");

        var cli = new CliStart { Endpoint = cluster.Servers.ClientUrl(0), Time = TimeProvider.System };
        var run = await cli.RunAsync("config publish shop/prod -m m".Split(' '));

        Assert.Contains("web: The limit is too high.", run.Error);
    }

    [Fact]
    public async Task Many_rare_versions_do_not_hide_the_most_common_one()
    {
        MakeLarge(Team.Service<ConfigHub>());
        foreach (var number in Enumerable.Range(0, 8 * 8))
        {
            await StartAsync("orders/dev", $"rare-{number}", $"validator=v{number % 8}", validate: static _ => null);
        }

        foreach (var number in Enumerable.Range(0, 9))
        {
            await StartAsync("orders/dev", $"usual-{number}");
        }

        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "usual-0: The limit is too high.");
    }

    [Fact]
    public async Task A_release_asks_the_same_instance_as_its_dry_run()
    {
        await StartCrowdAsync(AskedPoller.RejectsAboveNine);
        await StartAsync("orders/dev", "a");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        Assert.Contains(" a: The limit is too high.", await ImpactAsync("pat", $"{Publish} --dry-run"));
        await Team.RefusedAsync("pat", Publish, " a: The limit is too high.");
    }

    /// <summary>Idle connections make the fleet large.</summary>
    private static void MakeLarge(ConfigHub hub)
    {
        for (var idle = 0; idle <= 1_000; idle++)
        {
            hub.Add(new PollConnection());
        }
    }

    private async Task<List<AskedPoller>> StartCrowdAsync(Func<JsonNode, string?> validate, string user = "root")
    {
        MakeLarge(Team.Service<ConfigHub>());
        List<AskedPoller> crowd = [];
        foreach (var number in Enumerable.Range(0, 20))
        {
            crowd.Add(await StartAsync("orders/dev", $"web-{number}", user: user, validate: validate));
        }

        return crowd;
    }
}
