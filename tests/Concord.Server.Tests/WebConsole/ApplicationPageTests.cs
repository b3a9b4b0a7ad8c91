using System.Net;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class ApplicationPageTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private const HttpStatusCode Refused = HttpStatusCode.UnprocessableEntity;

    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task Only_selected_and_seen_values_are_promoted()
    {
        const string Place = "apps/staged";
        await server.ReleaseAsync("staged/dev", "yaml", "a: new\nhost: d");
        await server.ReleaseAsync("staged/test", "yaml", "a: old\nhost: t");
        await server.ReleaseAsync("staged/prod", "yaml", "a: old\nhost: p");
        var page = await _visitor.OpenAsync(Place);
        Assert.Equal(["dev", "test", "prod"], Texts(page, "th .env"));
        Assert.Equal(["old", "t", "p"], Texts(page, ".differs"));
        await _visitor.SubmitAsync(page.Form(Place, "table"), "Promote…", Refused);

        page = await _visitor.SubmitAsync(page.Form(Place, "table"), "Keep per environment", fields: ("key", "host"));
        Assert.Equal(["a"], Texts(page, "td label"));
        page = await _visitor.SubmitAsync(page.Form(Place, "table"), "Promote…", fields: ("key", "a"));
        await server.ReleaseAsync("staged/dev", "yaml", "a: unseen\nhost: d");
        await _visitor.SubmitAsync(page.Form(Place), "Save draft", Refused);

        Assert.Empty(Texts(await _visitor.OpenAsync("apps/staged/test/changes"), ".diff"));
    }

    [Fact]
    public async Task A_clone_with_other_values_is_saved_after_its_box_is_ticked()
    {
        await server.ReleaseAsync("basis/default", "yaml", "host: live");
        await server.ReleaseAsync("basis/test", "yaml", "host: chosen");
        await server.ReleaseAsync("preview/default/imports", "yaml", "- basis");
        await server.ReleaseAsync("preview/dev", "yaml", "a: 1");
        var page = await _visitor.OpenAsync("clone?app=preview&env=dev");

        page = await _visitor.SubmitAsync(Form(), null, Refused, ("copy", "test"));
        Assert.Matches("host in preview/test is 'chosen'", page.QuerySelector("[role=alert]")!.TextContent);
        page.QuerySelector<IHtmlInputElement>("label.confirm input")!.IsChecked = true;
        await _visitor.SubmitAsync(Form());

        Assert.NotEmpty(Texts(await _visitor.OpenAsync("apps/preview/test/changes"), ".diff"));

        IHtmlFormElement Form() => page.QuerySelector<IHtmlFormElement>("form.card")!;
    }

    [Fact]
    public async Task A_clone_is_deleted_leaves_the_lists_and_is_restored()
    {
        await server.ReleaseAsync("origin/default", "yaml", "a: 1");
        await server.ReleaseAsync("origin/prod", "yaml", "b: 2");
        await DraftAndPublishAsync("clone?app=origin", ("copy", "twin"));
        Assert.Equal(["default", "prod"], Texts(await _visitor.OpenAsync("apps?q=twin"), "td .env"));

        await DraftAndPublishAsync("delete?app=twin");
        Assert.Empty(Texts(await _visitor.OpenAsync("apps?q=twin"), "td"));
        Assert.Equal(["default", "prod"], Texts(await _visitor.OpenAsync("apps?q=twin&show=deleted"), "td .env"));
        await _visitor.OpenAsync("apps/twin/prod/history");

        await DraftAndPublishAsync(
            (await _visitor.OpenAsync("apps/twin")).QuerySelector<IHtmlAnchorElement>(".empty a")!.Href
        );
        Assert.Equal(["a", "1", "b", "2"], Texts(await _visitor.OpenAsync("apps/twin"), "td"));

        async Task DraftAndPublishAsync(string place, params (string, string)[] fields)
        {
            var page = await _visitor.OpenAsync(place);
            await _visitor.SubmitAsync(page.QuerySelector<IHtmlFormElement>("form.card")!, fields: fields);
            await _visitor.SubmitAsync(
                (await _visitor.OpenAsync("drafts?app=twin")).Form("drafts"),
                "Publish 2 changes"
            );
        }
    }

    [Fact]
    public async Task A_removed_element_is_one_row_and_the_last_revert_leaves_no_draft()
    {
        const string Revert = "apps/hosts/prod/revert";
        await server.ReleaseAsync("hosts/prod", "yaml", "l: [a, b, c]\nn: 1\n");
        await EditAsync("hosts", """{"set": {"l": "[b,c]", "n": "2"}}""");
        Assert.Equal(["l:0", "n"], Texts(await _visitor.OpenAsync("apps/hosts/prod"), "tr:has(.drafted) .key"));
        var stale = await _visitor.OpenAsync("apps/hosts/prod/changes");
        Assert.Equal(["a", "1"], Texts(stale, "del"));
        Assert.Equal(["Publish 2 changes"], Texts(stale, ".publish .primary"));

        var page = await _visitor.SubmitAsync(stale.Form(Revert), "Revert list");
        await _visitor.SubmitAsync(stale.Form(Revert), "Revert", Refused);
        Assert.Equal(["1"], Texts(page, "del"));
        page = await _visitor.SubmitAsync(page.Form(Revert), "Revert");

        Assert.Equal(["There are no changes to publish."], Texts(page, ".what"));
    }

    [Fact]
    public async Task A_text_diff_has_the_lines_near_a_change_and_no_value_that_becomes_secret()
    {
        const string Place = "apps/lines/prod/documents/application/diff";
        await server.ReleaseAsync("lines/prod", "yaml", string.Concat("abcdefghijkl".Select(key => $"{key}: old\n")));
        await EditAsync("lines", """{"set": {"f": "new"}}""");
        var page = await _visitor.OpenAsync(Place);
        Assert.Equal("unchanged lines 3 4 5 6 7 8 9 unchanged lines", string.Join(' ', Texts(page, "td:first-child")));
        Assert.Equal(["old", "new"], Texts(page, "mark"));

        await EditAsync("lines", """{"set": {"g": "old"}, "secret": ["g"]}""");

        Assert.Equal(["This change has no text diff."], Texts(await _visitor.OpenAsync(Place), ".what, td"));
    }

    private static IEnumerable<string> Texts(IDocument page, string selector) =>
        page.QuerySelectorAll(selector).Select(one => one.TextContent.Trim());

    private async Task EditAsync(string application, string edit) =>
        await server.OkAsync(HttpMethod.Patch, $"/v1/apps/{application}/prod/configurations/application/draft", edit);
}
