using System.Net;
using AngleSharp.Html.Dom;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

/// <summary>Tests the pages in a browser without scripts.</summary>
public sealed class PageTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private const string Markup = "<b id=planted>&\"'</b><script>planted()</script>";

    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task A_first_key_is_set_reviewed_published_and_undone()
    {
        var page = await _visitor.OpenAsync("new");
        page = await _visitor.SubmitAsync(
            page.Form("new"),
            null,
            HttpStatusCode.OK,
            ("app", "first"),
            ("env", "prod"),
            ("key", "Price:Apple"),
            ("value", "3"),
            ("author", "ann")
        );
        page = await _visitor.OpenAsync("apps/first/prod/changes");
        Assert.Equal("Price:Apple|not set|3", Cells(page, ".diff tbody tr"));
        page = await _visitor.SubmitAsync(
            page.Form("apps/first/prod/changes"),
            null,
            HttpStatusCode.OK,
            ("message", "Apples")
        );
        Assert.StartsWith("/console/releases/", _visitor.Place.AbsolutePath, StringComparison.Ordinal);
        Assert.Contains("Published by ann", page.QuerySelector("main")!.TextContent, StringComparison.Ordinal);

        page = await _visitor.OpenAsync("apps/first/prod/key?key=Price:Apple");
        await _visitor.SubmitAsync(page.Form("apps/first/prod/key"), "Save draft", HttpStatusCode.OK, ("value", "4"));
        Assert.Equal("/console/apps/first/prod/changes", _visitor.Place.AbsolutePath);
        page = await _visitor.OpenAsync("apps/first/prod/changes");
        page = await _visitor.SubmitAsync(page.Form("apps/first/prod/changes"));
        Assert.Equal("Price:Apple|3|4", Cells(page, ".diff tbody tr"));
        Assert.Equal(
            "Price.Apple|4|this environment",
            Cells(await _visitor.OpenAsync("apps/first/prod"), "#results tbody tr", 3)
        );

        page = await _visitor.OpenAsync("apps/first/prod/history");
        page = await _visitor.OpenAsync(page.QuerySelectorAll("td.act a").OfType<IHtmlAnchorElement>().Single().Href);
        Assert.Equal("Price:Apple|4|3", Cells(page, ".diff tbody tr"));
        await _visitor.SubmitAsync(page.QuerySelectorAll("form.publish").OfType<IHtmlFormElement>().Single());
        Assert.Equal(
            "Price.Apple|3|this environment",
            Cells(await _visitor.OpenAsync("apps/first/prod"), "#results tbody tr", 3)
        );
    }

    [Fact]
    public async Task Two_who_edit_one_document_lose_nothing()
    {
        await server.ReleaseAsync("shared/dev", "yaml", "a: 1\nb: 1\nc: 1\n");
        const string Place = "apps/shared/dev/documents/application/edit";
        using var other = new Visitor(server.Url);
        var (mine, theirs) = (await _visitor.OpenAsync(Place), await other.OpenAsync(Place));
        await other.SubmitAsync(
            theirs.Form(Place),
            null,
            HttpStatusCode.OK,
            ("text", "a: 2\nb: 2\nc: 1\n"),
            ("author", "bob")
        );

        mine = await _visitor.SubmitAsync(
            mine.Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", "a: 3\nb: 1\nc: 3 # mine\n"),
            ("author", "ann")
        );
        Assert.Equal("a: 3\nb: 1\nc: 3 # mine\n", Text(mine));
        Assert.Equal("a|1|2|3", Cells(mine, "fieldset tbody tr"));
        mine = await _visitor.SubmitAsync(mine.Form(Place));
        Assert.Equal("a: 3\nb: 2\nc: 3 # mine\n", Text(mine));
        Assert.Contains("Saved as a draft", mine.QuerySelector("[role=status]")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_other_value_stands_where_its_reader_says_so()
    {
        await server.ReleaseAsync("yielding/dev", "yaml", "a: 1\nb: 1\n");
        const string Place = "apps/yielding/dev/documents/application/edit";
        using var other = new Visitor(server.Url);
        var (mine, theirs) = (await _visitor.OpenAsync(Place), await other.OpenAsync(Place));
        await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "a: 2\nb: 1\n"));
        mine = await _visitor.SubmitAsync(
            mine.Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", "a: 3\nb: 3\n")
        );

        mine = await _visitor.SubmitAsync(mine.Form(Place), null, HttpStatusCode.OK, ("side:a", "theirs"));

        Assert.Equal("a: 2\nb: 3\n", Text(mine));
    }

    [Fact]
    public async Task A_list_is_shown_and_chosen_as_a_whole()
    {
        await server.ReleaseAsync("listed/dev", "yaml", "l:\n- a\n- b\n- c\n");
        const string Place = "apps/listed/dev/documents/application/edit";
        const HttpStatusCode Refused = HttpStatusCode.UnprocessableEntity;
        using var other = new Visitor(server.Url);
        var (mine, theirs) = (await _visitor.OpenAsync(Place), await other.OpenAsync(Place));
        theirs = await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "l:\n- a\n- t\n- c\n"));
        mine = await _visitor.SubmitAsync(mine.Form(Place), null, Refused, ("text", "l:\n- m\n- b\n- c\n"));
        Assert.Equal(["l", "[a, b, c]", "[a, t, c]", "[m, b, c]"], Cells());

        await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "l:\n- a\n- t\n- u\n"));
        mine = await _visitor.SubmitAsync(mine.Form(Place), null, Refused);
        Assert.Equal(["l", "[a, b, c]", "[a, t, u]", "[m, b, c]"], Cells());

        mine = await _visitor.SubmitAsync(mine.Form(Place), null, HttpStatusCode.OK, ("side:l", "theirs"));
        Assert.Equal("l:\n- a\n- t\n- u\n", Text(mine));

        List<string> Cells() => [.. mine.QuerySelectorAll("fieldset td").Select(static td => td.TextContent.Trim())];
    }

    [Fact]
    public async Task An_element_is_not_set_by_its_index_after_the_list_has_changed()
    {
        await server.ReleaseAsync("moved/dev", "yaml", "l:\n- a\n- b\n");
        const string Place = "apps/moved/dev/documents/application/edit";
        var key = await _visitor.OpenAsync("apps/moved/dev/key?key=l:1");
        var editor = await _visitor.OpenAsync(Place);
        await _visitor.SubmitAsync(editor.Form(Place), null, HttpStatusCode.OK, ("text", "l:\n- new\n- a\n- b\n"));

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var form = key.Forms.First(static one => one.QuerySelector("[name=value]") is not null);
            key = await _visitor.SubmitAsync(form, null, HttpStatusCode.UnprocessableEntity, ("value", "c"));
        }

        Assert.Equal("l:\n- new\n- a\n- b\n", Text(await _visitor.OpenAsync(Place)));
    }

    [Fact]
    public async Task The_form_of_a_policy_replaces_only_what_it_has_shown()
    {
        const string Edit = "policies?edit=guarded/prod";
        const HttpStatusCode Refused = HttpStatusCode.UnprocessableEntity;
        var (first, second) = (await _visitor.OpenAsync("policies"), await _visitor.OpenAsync("policies"));
        await SaveAsync(first, HttpStatusCode.OK, ("pattern", "guarded/prod"), ("approvals", "2"));

        second = await SaveAsync(second, Refused, ("pattern", "guarded/prod"));
        await SaveAsync(second, Refused);
        Assert.Contains("Open the policy for guarded/prod", second.Body!.TextContent, StringComparison.Ordinal);

        (first, second) = (await _visitor.OpenAsync(Edit), await _visitor.OpenAsync(Edit));
        await SaveAsync(first, HttpStatusCode.OK, ("freezes", "22:00..06:00"));
        await SaveAsync(second, Refused, ("approvals", "3"));

        var stored = await _visitor.OpenAsync(Edit);
        Assert.Equal(("2", "22:00..06:00"), (Value("#approvals"), Value("#freezes")));

        string? Value(string field) => stored.QuerySelector(field)!.GetAttribute("value");

        Task<IHtmlDocument> SaveAsync(IHtmlDocument page, HttpStatusCode status, params (string, string)[] fields) =>
            _visitor.SubmitAsync(page.Form("policies"), null, status, fields);
    }

    [Fact]
    public async Task Texts_that_cannot_be_merged_are_both_shown_before_one_is_replaced()
    {
        await server.ReleaseAsync("unmerged/dev", "yaml", "a: x\nb: 1\nc: 1\n");
        const string Place = "apps/unmerged/dev/documents/application/edit";
        const string Mine = "a: 'x'\nb: 1\nc: 5\n";
        const string Both = "a: 'x'\nb: 2\nc: 5\n";
        using var other = new Visitor(server.Url);
        var (mine, theirs) = (await _visitor.OpenAsync(Place), await other.OpenAsync(Place));
        await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "a: \"x\"\nb: 2\nc: 1\n"));

        mine = await _visitor.SubmitAsync(mine.Form(Place), null, HttpStatusCode.UnprocessableEntity, ("text", Mine));

        Assert.Empty(mine.QuerySelectorAll("fieldset td.key"));
        Assert.Contains("b: 2", mine.QuerySelector(".beside > div")!.TextContent, StringComparison.Ordinal);
        Assert.Equal(Mine, Text(mine));
        mine = await _visitor.SubmitAsync(mine.Form(Place), null, HttpStatusCode.OK, ("text", Both));
        Assert.Equal(Both, Text(mine));
    }

    [Fact]
    public async Task A_choice_does_not_hold_for_a_value_that_its_writer_has_not_seen()
    {
        await server.ReleaseAsync("third/dev", "yaml", "a: 1\n");
        const string Place = "apps/third/dev/documents/application/edit";
        using var other = new Visitor(server.Url);
        var (mine, theirs) = (await _visitor.OpenAsync(Place), await other.OpenAsync(Place));
        theirs = await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "a: 2\n"));
        mine = await _visitor.SubmitAsync(
            mine.Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", "a: 3\n")
        );
        await other.SubmitAsync(theirs.Form(Place), null, HttpStatusCode.OK, ("text", "a: 4\n"));

        mine = await _visitor.SubmitAsync(mine.Form(Place), null, HttpStatusCode.UnprocessableEntity);

        Assert.Equal("a|1|4|3", Cells(mine, "fieldset tbody tr"));
        mine = await _visitor.SubmitAsync(mine.Form(Place));
        Assert.Equal("a: 3\n", Text(mine));
    }

    [Fact]
    public async Task A_text_outlives_the_removal_of_its_document()
    {
        const string Place = "apps/removed/dev/documents/application/edit";
        await PatchAsync("removed", "a", "1");
        var mine = await _visitor.OpenAsync(Place);
        await server.OkAsync(HttpMethod.Delete, "/v1/apps/removed/dev/configurations/application/draft");
        await _visitor.OpenAsync("apps/removed/dev", HttpStatusCode.NotFound);

        mine = await _visitor.SubmitAsync(
            mine.Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", "a = 2\n")
        );
        Assert.Equal("a = 2\n", Text(mine));

        mine = await _visitor.SubmitAsync(mine.Form(Place));
        Assert.Contains(
            "Saved as a draft",
            mine.QuerySelector("[role=status].note")!.TextContent,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Saving_changes_no_line_end_that_nobody_typed()
    {
        await server.ReleaseAsync("windows/dev", "yaml", "a: 1\r\nb: 1\r\n");
        const string Place = "apps/windows/dev/documents/application/edit";

        await _visitor.SubmitAsync(
            (await _visitor.OpenAsync(Place)).Form(Place),
            null,
            HttpStatusCode.OK,
            ("text", "a: 2\r\nb: 1\r\n")
        );

        var draft = await server.OkAsync(HttpMethod.Get, "/v1/apps/windows/dev/configurations/application", null);
        Assert.Equal(
            "a: 2\r\nb: 1\r\n",
            draft.GetProperty("draft").GetProperty("document").GetProperty("content").GetString()
        );
    }

    [Fact]
    public async Task A_release_is_undone_where_it_changed_something_and_nowhere_else()
    {
        await server.ReleaseAsync("undone/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("undone/dev", "yaml", "a: 2\n");
        await server.ReleaseAsync("bystander/dev", "yaml", "b: 2\n");

        var page = await _visitor.OpenAsync("apps/undone/dev/history");
        page = await _visitor.OpenAsync(page.QuerySelectorAll("td.number a").OfType<IHtmlAnchorElement>().First().Href);
        page = await _visitor.OpenAsync(
            page.QuerySelectorAll(".headline a").OfType<IHtmlAnchorElement>().Single().Href
        );
        Assert.Equal("a|2|1", Cells(page, ".diff tbody tr"));
        await _visitor.SubmitAsync(page.QuerySelectorAll("form.publish").OfType<IHtmlFormElement>().Single());
        Assert.Equal(
            "b|2|this environment",
            Cells(await _visitor.OpenAsync("apps/bystander/dev"), "#results tbody tr", 3)
        );
    }

    [Fact]
    public async Task A_mistake_names_its_line_and_the_text_stays()
    {
        await server.ReleaseAsync("wrong/dev", "json", "{}");
        const string Place = "apps/wrong/dev/documents/application/edit";
        const string Broken = "{\n  \"a\": 1,\n  \"a\": 2 }";

        var page = await _visitor.SubmitAsync(
            (await _visitor.OpenAsync(Place)).Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", Broken)
        );

        Assert.StartsWith("Line 3", page.QuerySelector("[role=alert]")!.TextContent.Trim(), StringComparison.Ordinal);
        Assert.Equal(Broken, Text(page));
    }

    [Fact]
    public async Task Changes_that_nobody_has_seen_are_not_published()
    {
        await server.ReleaseAsync("moving/dev", "yaml", "a: 1\n");
        const string Place = "apps/moving/dev/changes";
        await PatchAsync("moving", "a", "2");
        var seen = await _visitor.OpenAsync(Place);
        await PatchAsync("moving", "b", "3");

        var page = await _visitor.SubmitAsync(seen.Form(Place), null, HttpStatusCode.Conflict);

        Assert.Contains(
            "Nothing was published",
            page.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        Assert.Equal("a|1|2 b|not set|3", Cells(page, ".diff tbody tr"));
        await _visitor.SubmitAsync(page.Form(Place));
        Assert.StartsWith("/console/releases/", _visitor.Place.AbsolutePath, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_link_of_every_page_answers_and_what_people_write_stays_text()
    {
        await server.ReleaseAsync("planted/prod", "yaml", $"key: |\n  {Markup}\n\"<i id=planted>\": x\n");
        await server.ReleaseAsync("planted/default", "text", Markup);
        await server.OkAsync(
            HttpMethod.Patch,
            "/v1/apps/planted/prod/configurations/application/draft",
            $$"""{"set": {"other": {{System.Text.Json.JsonSerializer.Serialize(Markup)}} }, "author": {{System.Text.Json.JsonSerializer.Serialize(Markup)}}}"""
        );
        await server.OkAsync(
            HttpMethod.Post,
            "/v1/releases",
            $$"""{"targets": [{"application": "planted", "environment": "prod"}], "author": "<i id=planted>", "confirm": ["others"], "message": {{System.Text.Json.JsonSerializer.Serialize(Markup)}}}"""
        );
        await PatchAsync("planted", "third", Markup, "prod");
        var seen = new HashSet<string>();
        var waiting = new Queue<string>([""]);
        while (waiting.TryDequeue(out var place))
        {
            var page = await _visitor.OpenAsync(place);
            Assert.True(
                page.GetElementById("planted") is null && !page.Scripts.Any(static script => script.Source is null),
                $"{place} holds markup that a user wrote"
            );
            Assert.Single(page.QuerySelectorAll("h1"));

            // A proxy may have the console below any path.
            Assert.DoesNotContain(page.QuerySelectorAll("[href], [src], [action]"), static one =>
                (one.GetAttribute("href") ?? one.GetAttribute("src") ?? one.GetAttribute("action"))!.StartsWith('/')
            );
            foreach (
                var link in page
                    .Links.OfType<IHtmlAnchorElement>()
                    .Select(static link => new Uri(link.Href))
                    .Where(link => link.AbsolutePath.StartsWith("/console", StringComparison.Ordinal))
            )
            {
                if (seen.Add(link.PathAndQuery))
                {
                    waiting.Enqueue(link.PathAndQuery);
                }
            }
        }

        Assert.True(seen.Count > 30, $"only {seen.Count} pages were found");
    }

    [Theory]
    [InlineData("nowhere", "Not found")]
    [InlineData("apps/nowhere/prod", "Not found")]
    [InlineData("releases/999999", "Not found")]
    public async Task A_missing_item_gets_a_not_found_page(string place, string title) =>
        Assert.Equal(
            title,
            (await _visitor.OpenAsync(place, HttpStatusCode.NotFound)).QuerySelector("h1")!.TextContent
        );

    private Task<System.Text.Json.JsonElement> PatchAsync(
        string application,
        string key,
        string value,
        string environment = "dev"
    ) =>
        server.OkAsync(
            HttpMethod.Patch,
            $"/v1/apps/{application}/{environment}/configurations/application/draft",
            $$"""{"set": {"{{key}}": {{System.Text.Json.JsonSerializer.Serialize(value)}} } }"""
        );

    private static string Text(IHtmlDocument page) => ((IHtmlTextAreaElement)page.GetElementById("text")!).Value;

    /// <summary>The rows of a table, with bars between the cells.</summary>
    private static string Cells(IHtmlDocument page, string rows, int most = int.MaxValue) =>
        string.Join(
            ' ',
            page.QuerySelectorAll(rows)
                .Select(row =>
                    string.Join(
                        '|',
                        row.QuerySelectorAll("td:not(.act, .diff .who)")
                            .Take(most)
                            .Select(static cell => cell.TextContent.Trim())
                    )
                )
        );
}
