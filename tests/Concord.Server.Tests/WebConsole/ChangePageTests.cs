using System.Net;
using AngleSharp.Html.Dom;
using Concord.Client;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class ChangePageTests(RestServer server) : IClassFixture<RestServer>
{
    [Fact]
    public async Task Undo_takes_back_only_the_chosen_keys()
    {
        using var visitor = new Visitor(server.Url);
        await server.ReleaseAsync("undo/prod", "properties", "a=1\nb=1\n");
        await server.ReleaseAsync("undo/prod", "properties", "a=2\nb=2\n");
        var release = (await visitor.OpenAsync("apps/undo/prod")).QuerySelector("#state a")!.TextContent;

        var page = await visitor.OpenAsync($"releases/{release}/undo");
        Assert.Equal(["a", "b"], Texts(page, ".undo-keys label"));
        page = await visitor.SubmitAsync(Form(page, ".undo-keys form"), null, HttpStatusCode.OK, ("key", "b"));
        await visitor.SubmitAsync(Form(page, "form.publish"), $"Undo 1 key of release {release}");

        Assert.Equal(["2", "1"], Texts(await visitor.OpenAsync("apps/undo/prod"), "td.value"));
    }

    [Fact]
    public async Task A_new_key_shows_the_value_that_it_overrides_once()
    {
        using var visitor = new Visitor(server.Url);
        await server.ReleaseAsync("layers/default", "properties", "rate=0.1\n");
        await server.ReleaseAsync("layers/prod", "properties", "other=1\n");
        await RunAsync("config put layers/prod rate=0.2");

        Assert.Equal(["0.1inherited", "0.2"], Texts(await visitor.OpenAsync("apps/layers/prod/changes"), "td.half"));
    }

    [Fact]
    public async Task A_review_has_one_main_button_which_takes_the_chosen_steps()
    {
        using var visitor = new Visitor(server.Url);
        await server.ReleaseAsync("reviewed/prod", "properties", "a=0\n");
        await using var client = new ConcordClient(TestClients.Options(server.Url));
        var instance = client.Subscribe(
            new("reviewed", "prod"),
            new()
            {
                OnBehalfOf = new() { Id = "web-1", Host = "web-1" },
            }
        );
        await instance.WaitForServerAsync(TestContext.Current.CancellationToken);
        await RunAsync("config put reviewed/prod a=1");
        await RunAsync("review request reviewed/prod -m m");

        var page = await visitor.OpenAsync("reviews/1");
        Assert.Equal(["Start a canary"], Texts(page, "main .primary"));
        Assert.Equal("release", page.QuerySelector("main .primary")!.GetAttribute("form"));
        page = await visitor.SubmitAsync(
            Form(page, "#release"),
            "Start a canary",
            HttpStatusCode.OK,
            ("canary-hosts", "web-1")
        );

        Assert.Equal(["instance:web-1 running", "10%", "50%", "100%"], Texts(page, ".rollout-cards h3"));
    }

    private static IHtmlFormElement Form(IHtmlDocument page, string selector) =>
        (IHtmlFormElement)page.QuerySelector(selector)!;

    private static IEnumerable<string> Texts(IHtmlDocument page, string selector) =>
        page.QuerySelectorAll(selector).Select(static one => one.TextContent.Trim());

    private async Task RunAsync(string command) =>
        Assert.Equal(0, (await new CliStart { Endpoint = $"{server.Url}" }.RunAsync(command.Split(' '))).ExitCode);
}
