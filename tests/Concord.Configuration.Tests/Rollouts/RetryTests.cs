using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Concord.Client.Subscriptions;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Rollouts;

public sealed class RetryTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_retry_makes_the_instances_of_all_members_try_once_more()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 3);
        await cluster.RunAsync(0, "", "config put shop/prod mode=invalid");
        await cluster.RunAsync(1, "3 rejected", "config publish shop/prod -m bad --wait --confirm rejected");

        await cluster.RunAsync(1, "Outcome: 0 applied, 3 rejected", "config retry shop/prod --wait");
        await cluster.RunAsync(1, "\"asked\": 3", "config retry shop/default --wait -o json");
        await cluster.RunAsync(0, "3 applied", "config rollback shop/prod --to 1 -m back --wait");
        await cluster.RunAsync(0, "No connected instance has rejected", "config retry shop/prod --wait");
        await cluster.RollAsync("new", 0, "", "--steps 100");
        await cluster.Fleet.UntilAsync(3, "new");

        Assert.All(cluster.Fleet.Instances, static one =>
            Assert.Equal(["old", "invalid", "invalid", "invalid", "old", "new"], one.Received)
        );
        var audit = cluster.Servers.Server(0).Replica.View.Audit.Entries().Select(static one => one.Event);
        Assert.Equal(
            ["shop/prod", "shop/default", "shop/prod"],
            audit.Where(static one => one.Action == "config.retry").Select(static one => one.Target)
        );
    }

    [Fact]
    public async Task A_retry_of_an_import_reaches_its_importers_and_leaves_a_rollout_alone()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        using var files = new TemporaryDirectory();
        var healthy = cluster.Fleet.Instances[0];
        var works = new TaskCompletionSource();
        await cluster.RunAsync(0, "", "config put platform/prod port=1");
        await cluster.RunAsync(0, "", "config publish platform/prod -m port");
        await cluster.RunAsync(0, "", "config put shop/prod/imports --file", files.Write("imports.yaml", "- platform"));
        await cluster.RunAsync(0, "", "config publish shop/prod -m import --wait");
        await cluster.RollAsync("new", 0, "", "--steps instance:shop-0");
        await cluster.Fleet.UntilAsync(1, "new");
        await using var client = new Concord.Client.ConcordClient(healthy.Client.Options with { Host = "weak" });
        var weak = client.Subscribe(new("shop", "prod"), new() { Judge = Judge });
        await cluster.UntilAsync("rejected 3", "config instances shop/prod");
        ConcurrentQueue<bool> events = [];
        healthy.Subscription.Changed += one => events.Enqueue(one.IsStaged);
        healthy.Subscription.Renewed += one => events.Enqueue(one.IsStaged);

        works.SetResult();
        await cluster.RunAsync(0, "Outcome: 1 applied, 0 rejected", "config retry platform/prod --wait");

        Assert.Equal("old", weak.Current!.Settings["mode"]);
        await cluster.RunAsync(0, "is completed", "rollout promote shop/prod --full");
        await Wait.UntilAsync(() => events.Contains(false), "the canary hears of the completion");
        Assert.Equal([false], events);
        Assert.Equal(["old", "old", "new"], healthy.Received);

        ConfigVerdict Judge(SettingsSnapshot snapshot) =>
            works.Task.IsCompleted ? ConfigVerdict.Accepted : ConfigVerdict.Rejected("the database is down");
    }

    [Fact]
    public async Task A_poller_gets_a_retry_between_two_polls_once_and_an_older_poller_keeps_its_rejection()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);
        using var http = new HttpClient(new DescribedResponses());
        JsonObject report = [];
        var first = await PollAsync(0, "instance=new");
        report["rejected"] = new JsonObject { ["version"] = (string?)first["version"], ["release"] = 1 };
        var from = $"from={first["id"]}";
        await PollAsync(0, $"instance=new&{from}&retry=0&wait=0s");
        await PollAsync(0, $"instance=old&{from}&wait=0s");

        await cluster.RunAsync(0, "cannot retry: 1", "config retry shop/prod");

        await cluster.UntilAsync("(?s)trying 1 again.*rejected 1", "config instances shop/prod");
        var again = await PollAsync(1, $"instance=new&{from}&retry=0&wait=5m");
        Assert.Equal("old", (string?)again["settings"]!["mode"]);
        Assert.Null((await PollAsync(2, $"instance=new&{from}&retry={again["retry"]}&wait=0s"))["settings"]);
        Assert.Null((await PollAsync(2, $"instance=old&{from}&wait=0s"))["settings"]);
        await cluster.UntilAsync("(?s)rejected 1.*rejected 1", "config instances shop/prod");

        async Task<JsonNode> PollAsync(int member, string query)
        {
            var url = new Uri(new Uri(cluster.Servers.ClientUrl(member)), $"/v1/apps/shop/prod/effective/poll?{query}");
            using var response = await http.PostAsJsonAsync(url, report, Cancellation);
            return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation))!;
        }
    }

    [Fact]
    public async Task A_retry_needs_a_published_environment()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RunAsync(0, "", "config put drafted/prod a=1");

        await cluster.RunAsync(4, "has no environment 'prdo'", "config retry shop/prdo");
        await cluster.RunAsync(4, "has only drafts", "config retry drafted/prod");
        await cluster.RunAsync(2, "APP/ENV", "config retry shop");
    }
}
