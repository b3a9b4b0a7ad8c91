using System.Text.Json;
using Concord.Protocol.V1;
using Concord.Tests.Approvals;
using Concord.Tests.Client;
using Concord.Tests.Rollouts;

namespace Concord.Tests.Overviews;

public sealed class OverviewTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_feed_has_every_kind_and_each_filter_narrows_it()
    {
        await using var team = await SharingAsync();
        await team.OkAsync("max", "flag on cart/dev coupons", "config put orders/prod limit=9");
        await team.OkAsync("max", "review request orders/prod -m later");
        await team.OkAsync("amy", "review reject 1 -m no");
        await team.OkAsync("sam", "config rollback orders/prod -m back --emergency outage");

        Assert.Equal(
            "rollback 6, review 1, flag 5, release 4, release 3, release 2, release 1",
            await FeedAsync(team, "eve", "")
        );
        Assert.Equal(
            "rollback 6, release 3, release 2, release 1",
            await FeedAsync(team, "eve", "orders/prod --setting LIMIT")
        );
        Assert.Equal("release 4", await FeedAsync(team, "eve", "cart/dev --setting redis.host"));
        Assert.Equal("flag 5, release 4", await FeedAsync(team, "eve", "--env dev"));
        Assert.Equal("review 1", await FeedAsync(team, "eve", "--by amy --since 1h"));
        Assert.Equal("", await FeedAsync(team, "eve", "--until 1h"));
        Assert.Equal("", await FeedAsync(team, "eve", "--since 2999-01-01"));
        Assert.Matches(@"EMERGENCY: outage\s+~ limit\s+3 .+ 2", await team.OkAsync("eve", "config changes --limit 1"));
    }

    [Fact]
    public async Task A_key_is_found_in_small_and_large_releases_and_in_the_elements_of_a_list()
    {
        await using var team = await Team.StartAsync();
        var many = string.Join(' ', Enumerable.Range(0, 300).Select(static i => $"section:key{i}=1"));
        foreach (var keys in new[] { $"{many} wanted=1", "hosts:0=a hosts:1=b", "wanted=2", "hosts:1=c" })
        {
            await team.OkAsync("root", $"config put feed/dev {keys}", "config publish feed/dev -m m");
        }

        var all = (await FeedAsync(team, "root", "feed/dev")).Split(", ");

        Assert.Equal($"{all[1]}, {all[3]}", await FeedAsync(team, "root", "feed/dev --setting wanted"));
        Assert.Equal($"{all[0]}, {all[2]}", await FeedAsync(team, "root", "feed/dev --setting hosts"));
        Assert.Equal(all[3], await FeedAsync(team, "root", "feed/dev --setting key299"));
    }

    [Fact]
    public async Task Pages_of_any_size_give_each_entry_once()
    {
        await using var team = await Team.StartAsync();
        for (var i = 0; i < 3; i++)
        {
            // A new review withdraws the one before it in the same write.
            await team.OkAsync("pat", $"config put orders/prod limit=1{i}", "review request orders/prod -m m");
            await team.OkAsync("pat", $"config put orders/dev limit={i}", "config publish orders/dev -m m");
        }

        var overview = new Overview.OverviewClient(await team.Server.AsAsync("eve"));
        var all = await ReadAsync(200);
        Assert.Equal(9, all.Distinct().Count());
        foreach (var size in (int[])[1, 2, 4])
        {
            Assert.Equal(all.Order(), (await ReadAsync(size)).Order());
        }

        async Task<List<string>> ReadAsync(int size)
        {
            var (request, entries) = (new ListChangesRequest { Limit = size }, new List<string>());
            do
            {
                var page = await overview.ListChangesAsync(request, cancellationToken: Cancellation);
                entries.AddRange(page.Entries.Select(one => $"{one.Kind} {one.Number}"));
                request.After = page.Next;
            } while (request.After.Length > 0);

            return entries;
        }
    }

    [Fact]
    public async Task A_reader_of_one_application_learns_nothing_of_the_others()
    {
        await using var team = await SharingAsync();
        await team.OkAsync("max", "flag on stock/dev hidden-flag", "config put stock/prod Hidden=1");
        await team.OkAsync("max", "review request stock/prod -m hidden-review");
        await team.OkAsync("root", "role grant-config r read cart", "role grant-config r read platform");
        await using var stock = team.Server.Client("root", "root");
        await using var following = stock.Subscribe(new("stock", "dev"));
        await team.ShowsAsync("root", "config used-by platform", "stock/dev");
        await Wait.UntilAsync(async () => (await stock.Configs.ListInstancesAsync()).Count == 1, "it follows");

        foreach (
            var method in (string[])["GetActivity", "ListChanges", "ListFleet", "ListMatrix", "SearchFlags", "FindUses"]
        )
        {
            var body = method == "FindUses" ? """{"application": "platform", "limit": 1}""" : "{}";
            var (status, answer) = await team.RestAsync("alice", "POST", $"/v1/rpc/Overview/{method}", body);
            Assert.Equal(System.Net.HttpStatusCode.OK, status);
            Assert.DoesNotMatch("(?i)stock|orders|hidden", answer);
        }

        Assert.Equal("release 4", await FeedAsync(team, "alice", ""));
        Assert.Equal("", await FeedAsync(team, "alice", "--setting Pool"));
        await team.ShowsAsync("alice", "config used-by platform -o json", "\"restricted\": true");
    }

    [Fact]
    public async Task Used_by_says_who_gets_a_key_and_who_overrides_it()
    {
        await using var team = await SharingAsync();

        var uses = JsonDocument.Parse(await team.OkAsync("eve", "config used-by platform Redis.Host -o json"));

        Assert.Equal(
            ["cart/dev shared 0 []", "platform/default shared 0 []", "stock/dev own 1 [zone=a]"],
            uses.RootElement.GetProperty("uses")
                .EnumerateArray()
                .Select(one =>
                    $"{one.GetProperty("application")}/{one.GetProperty("environment")} {one.GetProperty("value")} "
                    + $"{one.GetProperty("overridden")} "
                    + $"[{string.Join(',', one.GetProperty("overlays").EnumerateArray())}]"
                )
        );
        await team.ShowsAsync("eve", "config used-by platform/dev", "Redis:Host");
        await team.ShowsAsync("eve", "config used-by platform Nothing", "No environment gets");
        Assert.Matches(@"stock/dev\S*\s+Redis:Host\s+own\s+4", await team.OkAsync("eve", "config search redis own"));
    }

    [Fact]
    public async Task A_review_waits_for_its_approver_and_then_for_who_may_publish()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("eve", "config put orders/prod limit=9", "config put orders/dev limit=1");
        await team.ShowsAsync("eve", "config activity", "Drafts: orders/dev, orders/prod");
        await team.ShowsAsync("pat", "config activity", "Nothing needs attention");

        await team.OkAsync("eve", "review request orders/prod -m m");
        Assert.Equal("amy abe", await WaitingAsync());
        Assert.EndsWith(
            "Drafts: orders/dev",
            (await team.OkAsync("eve", "config activity")).TrimEnd(),
            StringComparison.Ordinal
        );
        await team.OkAsync("amy", "review approve 1");
        Assert.Equal("pat", await WaitingAsync());

        async Task<string> WaitingAsync()
        {
            string[] users = ["eve", "amy", "abe", "pat"];
            var shown = await Task.WhenAll(users.Select(user => team.OkAsync(user, "config activity")));
            return string.Join(' ', users.Where((_, i) => shown[i].Contains("for you", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_shared_release_counts_the_instances_of_its_importers()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 3);
        await cluster.RunAsync(0, "", "config put platform/default retries=1");
        await ImportAsync(cluster.Fleet.Instances[0].Client.Invoker, "shop");
        await cluster.RunAsync(0, "3 applied", "config publish platform/default shop/default -m share --wait");
        await cluster.RunAsync(0, "", "config put platform/default retries=2");
        await cluster.RunAsync(0, "3 applied", "config publish platform/default -m more --wait");

        await Wait.UntilAsync(
            async () =>
            {
                var overview = new Overview.OverviewClient(cluster.Fleet.Instances[0].Client.Invoker);
                var feed = await overview.ListChangesAsync(new() { Limit = 1 }, cancellationToken: Cancellation);
                return feed.Entries[0] is { Number: 3, Instances: { Total: 3, Applied: 3 } };
            },
            "the feed counts them at all members"
        );
    }

    [Fact]
    public async Task An_aborted_rollout_is_drafted_again_on_top_of_later_releases()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RollAsync("invalid", 1, "", "--wait");
        await cluster.RunAsync(0, "rollout 2 aborted", "config activity");
        await cluster.RunAsync(0, "", "config put shop/prod size=1");
        await cluster.RunAsync(0, "", "config publish shop/prod -m other");

        await cluster.RunAsync(0, "Drafted again: shop/prod", "rollout redraft 2");

        await cluster.RunAsync(0, "", "config publish shop/prod -m retry --confirm rejected");
        await cluster.RunAsync(0, "invalid", "config get shop/prod mode");
        await cluster.RunAsync(0, "1", "config get shop/prod size");
        await cluster.RunAsync(0, "", "config put shop/prod mode=other");
        await cluster.RunAsync(3, "changes the same keys", "rollout redraft 2");
    }

    [Fact]
    public async Task Each_role_template_allows_its_job_and_no_more()
    {
        await using var team = await Team.StartAsync();
        foreach (var job in (string[])["developer", "approver", "on-call"])
        {
            await team.OkAsync("root", $"role add {job} --template {job}", $"user add {job}:{job} --role {job}");
        }

        await team.OkAsync("root", "role add app --template service --on orders/prod", "user add app:app --role app");
        await team.RefusedAsync("root", "role add wide --template service", "needs the name of its application");

        await team.OkAsync("developer", "config put orders/dev a=1", "config publish orders/dev -m m");
        await team.OkAsync("developer", "config put orders/prod a=1", "review request orders/prod -m m");
        await team.OkAsync("approver", "review approve 1");
        await team.RefusedAsync("developer", "review publish 1", "may not");
        await team.OkAsync("approver", "review publish 1");
        await team.RefusedAsync("approver", "config put orders/prod a=2", "may not");
        const string Register = "service register orders --id a --address http://127.0.0.1:1 --environment";
        await team.OkAsync("app", "config get orders/prod a", $"{Register} prod");
        await team.RefusedAsync("app", $"{Register} dev", "may not");
        await team.RefusedAsync("app", "config get orders/dev a", "may not");
        await team.ShowsAsync("developer", "service list", "orders");
        await team.OkAsync(
            "on-call",
            "flag on orders/prod f --emergency now",
            "service maintenance orders a --reason r"
        );
    }

    /// <summary>Release 4 lets cart and stock import platform. Only stock overrides its key.</summary>
    private static async Task<Team> SharingAsync()
    {
        var team = await Team.StartAsync();
        await ImportAsync(await team.Server.AsAsync("root"), "cart", "stock");
        await team.OkAsync(
            "root",
            "config put platform/default Redis:Host=shared",
            "config put cart/dev Size=1",
            "config put stock/dev Redis:Host=own Pool=2",
            "config put stock/dev@zone=a Redis:Host=near",
            "config publish platform/default cart/default cart/dev stock/default stock/dev -m share --emergency set-up"
        );
        return team;
    }

    [Fact]
    public async Task A_flag_that_some_instances_have_is_not_shown_as_simply_off_or_missing()
    {
        await using var team = await SharingAsync();
        await team.OkAsync(
            "max",
            "flag on stock/dev risky",
            "flag off stock/dev risky",
            "flag on stock/dev@zone=a risky"
        );

        Assert.Matches(
            @"risky\s+stock/dev\s+off\s+everybody; on for zone=a",
            await team.OkAsync("eve", "flag search RISK")
        );

        await team.OkAsync(
            "max",
            "flag on cart/dev new-one --draft",
            "flag on cart/dev@zone=b near --draft",
            "rollout start cart/dev -m m"
        );
        Assert.Matches(
            @"new-one\s+cart/dev\s+off\s+everybody; on for the canaries of rollout 8",
            await team.OkAsync("eve", "flag search new-one")
        );
        await team.ShowsAsync("eve", "flag search near", "on for the canaries of rollout 8 with zone=b");
        await team.OkAsync("root", "role grant-config r read stock/dev");
        var (_, answer) = await team.RestAsync("alice", "POST", "/v1/rpc/Overview/SearchFlags", "{}");
        Assert.Equal("stock/dev", JsonDocument.Parse(answer).RootElement.GetProperty("unreadable")[0].GetString());
    }

    private static async Task ImportAsync(Grpc.Core.CallInvoker server, params string[] applications)
    {
        foreach (var application in applications)
        {
            var draft = new PutDraftRequest
            {
                Id = new()
                {
                    Application = application,
                    Environment = "default",
                    Name = "imports",
                },
                Document = new() { Format = Format.Yaml, Content = "- platform" },
                Author = "ada",
            };
            await new Protocol.V1.Configs.ConfigsClient(server).PutDraftAsync(draft, cancellationToken: Cancellation);
        }
    }

    private static async Task<string> FeedAsync(Team team, string user, string filters) =>
        string.Join(
            ", ",
            JsonDocument
                .Parse(await team.OkAsync(user, $"config changes {filters} -o json"))
                .RootElement.GetProperty("changes")
                .EnumerateArray()
                .Select(one => $"{one.GetProperty("kind")} {one.GetProperty("number")}")
        );
}
