using System.Net;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class SingleKeyPageTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task A_type_can_be_chosen_and_is_shown()
    {
        await server.ReleaseAsync("types/prod", "yaml", "port: 80");

        var changes = await SaveAsync("types", "ann", "port", "80", "String");

        Assert.Equal(["number", "string"], Texts(changes, ".diff .value .mark"));
        var values = await _visitor.OpenAsync("apps/types/prod");
        Assert.Equal(
            ["number", "string"],
            values.QuerySelectorAll(".type").Select(static one => one.GetAttribute("data-type"))
        );
    }

    [Fact]
    public async Task Only_ticked_changes_are_published_after_their_preview()
    {
        const string Place = "apps/picks/prod/changes";
        await server.ReleaseAsync("picks/prod", "yaml", "host: a\npool: 1");
        await SaveAsync("picks", "ann", "host", "b");
        var page = await SaveAsync("picks", "bob", "pool", "2");
        Assert.Equal(["ann", "bob"], Texts(page, ".diff .who"));
        Assert.Equal("pool", Assert.Single(page.QuerySelectorAll("[data-pick][checked]")).GetAttribute("data-pick"));
        page.QuerySelector<IHtmlInputElement>("[data-pick=host]")!.IsChecked = true;

        page = await _visitor.SubmitAsync(page.Form(Place), "Publish 1 change");
        page = await _visitor.SubmitAsync(page.Form(Place), "Publish 2 changes");

        Assert.Equal(["host", "pool"], Texts(page, "td.key"));
    }

    [Fact]
    public async Task No_box_is_preset_for_the_changes_of_others()
    {
        await server.ReleaseAsync("theirs/prod", "yaml", "host: a\npool: 1");
        await SaveAsync("theirs", "ann", "host", "b");
        await SaveAsync("theirs", "bob", "pool", "2");
        using var stranger = new Visitor(server.Url);

        var page = await stranger.OpenAsync("apps/theirs/prod/changes");

        Assert.Equal(
            (2, 0),
            (page.QuerySelectorAll("[data-pick]").Length, page.QuerySelectorAll("[data-pick][checked]").Length)
        );
    }

    [Fact]
    public async Task A_change_under_review_is_not_ticked_beside_another_one()
    {
        const string Place = "apps/held/prod/changes";
        await server.ReleaseAsync("held/prod", "yaml", "host: a\npool: 1");
        var page = await SaveAsync("held", "ann", "host", "b");
        await _visitor.SubmitAsync(page.Form(Place), "Review or schedule…");
        page = await SaveAsync("held", "bob", "pool", "2");
        Assert.Equal("pool", Assert.Single(page.QuerySelectorAll("[data-pick][checked]")).GetAttribute("data-pick"));

        page = await _visitor.SubmitAsync(page.Form(Place), "Review or schedule…");

        Assert.Equal(["pool"], Texts(page, ".diff td.key"));
    }

    private static IEnumerable<string> Texts(IDocument page, string selector) =>
        page.QuerySelectorAll(selector).Select(static one => one.TextContent.Trim());

    /// <summary>Returns the page of changes.</summary>
    private async Task<IHtmlDocument> SaveAsync(
        string application,
        string author,
        string key,
        string value,
        string type = ""
    )
    {
        var place = $"apps/{application}/prod/key";
        var page = await _visitor.OpenAsync($"{place}?key={key}");
        return await _visitor.SubmitAsync(
            page.Form(place),
            "Save draft",
            HttpStatusCode.OK,
            ("value", value),
            ("type", type),
            ("author", author)
        );
    }
}
