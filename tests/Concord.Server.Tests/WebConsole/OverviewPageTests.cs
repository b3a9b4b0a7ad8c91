using System.Net;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Concord.Tests.Cli;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class OverviewPageTests(RestServer server) : IClassFixture<RestServer>
{
    [Fact]
    public async Task An_abort_is_acknowledged_on_the_home_page_and_found_in_the_audit_log()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await RunAsync(own, "config put shop/prod mode=new", "rollout start shop/prod -m m", "rollout abort 2");

        var home = await visitor.OpenAsync("");
        Assert.Equal("Needs attention", home.QuerySelector("h1")!.TextContent);
        home = await visitor.SubmitAsync(home.QuerySelector<IHtmlFormElement>(".try-again")!, "Acknowledge");

        Assert.Equal("Nothing needs attention", home.QuerySelector("h1")!.TextContent.Trim());
        var audit = await visitor.OpenAsync("audit?action=rollout.acknowledge&target=shop&since=1h");
        Assert.Equal("rollout 2", audit.QuerySelectorAll("tbody .text .muted").Single().TextContent);
    }

    [Fact]
    public async Task A_flag_has_words_an_owner_and_an_age()
    {
        using var visitor = new Visitor(server.Url);
        await RunAsync(server, "flag on shop/prod dark --percent 25");
        var form = (await visitor.OpenAsync("apps/shop/prod/flag?name=dark")).QuerySelector<IHtmlFormElement>(".flag")!;
        await visitor.SubmitAsync(form, "Publish to prod", fields: [("owner", "team-shop"), ("enabled", "on")]);

        var list = (await visitor.OpenAsync("flags?q=team-shop")).QuerySelector("tbody")!.TextContent;
        var feed = await visitor.OpenAsync("changes");

        Assert.Matches(@"(?s)Owner: team-shop · created .+ · changed .+on for 25 % of users", list);
        Assert.Equal(
            ["owner: team-shop", "on for 25 % of users"],
            feed.QuerySelectorAll(".keys ins").Select(static one => one.TextContent)
        );
    }

    [Fact]
    public async Task The_switch_says_where_a_flag_stays_on_and_its_review_has_the_overlays()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/default/flags", "yaml", "pay: { id: pay, enabled: true }");
        await own.ReleaseAsync("shop/prod/flags", "yaml", "pay: { enabled: true }");
        await RunAsync(own, "flag off shop/prod@zone=eu pay", "flag on shop/prod@zone=eu pay");

        var failed = await visitor.SubmitAsync(
            await FormAsync("default"),
            "Turn off now",
            HttpStatusCode.UnprocessableEntity
        );
        await RunAsync(own, "policy set shop/prod --approvals 1");
        await visitor.SubmitAsync(await FormAsync("prod"), "Request review", fields: [("reason", "errors")]);
        await RunAsync(own, "review approve 1 --author amy", "review publish 1");

        Assert.Matches(
            "Release 5 is published, but 'pay' stays on in shop/prod",
            failed.QuerySelector(".bad")!.TextContent
        );
        var listed = await new CliStart { Endpoint = $"{own.Url}" }.RunAsync("flag", "list", "shop/prod@zone=eu");
        Assert.Matches("pay +off", listed.Out);

        async Task<IHtmlFormElement> FormAsync(string environment) =>
            (
                await visitor.OpenAsync($"apps/shop/{environment}/switch?name=pay&to=off")
            ).QuerySelector<IHtmlFormElement>(".dialog")!;
    }

    private static async Task RunAsync(RestServer target, params string[] commands)
    {
        foreach (var command in commands)
        {
            Assert.Equal(0, (await new CliStart { Endpoint = $"{target.Url}" }.RunAsync(command.Split(' '))).ExitCode);
        }
    }
}
