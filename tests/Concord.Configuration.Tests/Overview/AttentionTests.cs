using Concord.Protocol.V1;
using Concord.Tests.Approvals;
using Concord.Tests.Client;

namespace Concord.Tests.Overviews;

public sealed class AttentionTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_abort_leaves_when_a_publisher_acknowledges_it_or_a_later_change_supersedes_it()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("pat", "config put orders/dev a=1", "config publish orders/dev -m m");
        await team.OkAsync("pat", "config put orders/dev a=2", "rollout start orders/dev -m m");
        await team.RefusedAsync("pat", "rollout acknowledge 5", "was not aborted");
        await team.OkAsync("pat", "rollout abort 5", "config put cart/dev a=1", "config publish cart/dev -m other");
        Assert.Equal("5 aborted", await RolloutsAsync(team));

        await team.RefusedAsync("eve", "rollout acknowledge 5", "may not");
        await team.RefusedAsync("alice", "rollout acknowledge 5", "no rollout 5");
        await team.OkAsync("pat", "rollout acknowledge 5", "rollout acknowledge 5");
        Assert.Equal("", await RolloutsAsync(team));
        var audit = new Audit.AuditClient(await team.Server.AsAsync("root"));
        var found = await audit.ListAuditAsync(
            new() { Action = "rollout.acknowledge" },
            cancellationToken: Cancellation
        );
        Assert.Equal("pat", Assert.Single(found.Entries).User);

        await team.OkAsync("pat", "config put orders/dev a=3", "rollout start orders/dev -m m", "rollout abort 8");
        Assert.Equal("8 aborted", await RolloutsAsync(team));
        await team.OkAsync("pat", "config put orders/dev a=4", "rollout start orders/dev -m m");
        Assert.Equal("10 running", await RolloutsAsync(team));
        await team.OkAsync("pat", "rollout abort 10");
        Assert.Equal("10 aborted", await RolloutsAsync(team));
        await team.OkAsync("pat", "config put orders/dev a=5", "config publish orders/dev -m m");
        Assert.Equal("", await RolloutsAsync(team));
    }

    [Fact]
    public async Task A_starting_canary_is_no_trouble_while_its_rollout_watches_it()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("pat", "config put orders/dev a=1", "config publish orders/dev -m m");
        await using var client = team.Server.Client("root", "root");
        var workload = new Instance { Id = "web", Host = "web" };
        await using var web = client.OpenFeed(new("orders", "dev"), new() { OnBehalfOf = workload });
        web.Report(await web.WaitForServerAsync(Cancellation), null);
        await Wait.UntilAsync(async () => (await ActivityAsync(team)).Instances.Applied == 1, "it has reported");

        await team.OkAsync("pat", "config put orders/dev a=2", "rollout start orders/dev -m m");
        await Wait.UntilAsync(async () => (await ActivityAsync(team)).Instances.Pending == 1, "the canary starts");
        Assert.Empty((await ActivityAsync(team)).Troubles);

        await team.OkAsync("pat", "rollout promote 5 --full");
        await Wait.UntilAsync(async () => (await ActivityAsync(team)).Troubles.Count == 1, "no gate watches it");
    }

    [Fact]
    public async Task The_feed_puts_flags_into_words_with_what_they_inherit()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("pat", "flag set cart/default dark --percent 25 --draft");
        await team.OkAsync("sam", "config publish cart/default -m m --emergency set-up --confirm others");
        await team.OkAsync("pat", "flag on cart/dev dark", "flag set cart/dev dark --owner shop");

        var feed = await team.OkAsync("eve", "config changes cart");

        Assert.Contains("dark: off (new)", feed, StringComparison.Ordinal);
        Assert.Contains("dark: on for 25 % of users (before: off)", feed, StringComparison.Ordinal);
        Assert.Contains("dark: owner: shop (before: no owner)", feed, StringComparison.Ordinal);
        Assert.DoesNotContain("client_filters", feed, StringComparison.Ordinal);
        await team.ShowsAsync("eve", "flag eval cart/dev dark --for hana", "25 % of all users");

        // The audience is in the defaults, which this reader may not read.
        await team.OkAsync("root", "role grant r read /concord/config/heads/cart/dev/ --prefix");
        Assert.DoesNotContain("25", await WordsAsync("alice"), StringComparison.Ordinal);
        Assert.Contains("25", await WordsAsync("eve"), StringComparison.Ordinal);

        async Task<string> WordsAsync(string user)
        {
            var overview = new Overview.OverviewClient(await team.Server.AsAsync(user));
            var page = await overview.ListChangesAsync(new(), cancellationToken: Cancellation);
            Assert.NotEmpty(page.Entries);
            return string.Concat(page.Entries.SelectMany(static one => one.Flags).Select(static one => one.After));
        }
    }

    private static async Task<Activity> ActivityAsync(Team team) =>
        await new Overview.OverviewClient(await team.Server.AsAsync("root")).GetActivityAsync(
            new(),
            cancellationToken: Cancellation
        );

    private static async Task<string> RolloutsAsync(Team team) =>
        string.Join(", ", (await ActivityAsync(team)).Rollouts.Select(static one => $"{one.Number} {one.State}"));
}
