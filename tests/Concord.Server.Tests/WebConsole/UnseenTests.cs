using System.Net;
using AngleSharp.Html.Dom;
using Concord.Protocol.V1;
using Concord.Tests.Configs.Rest;
using Concord.WebConsole.Pages.Configurations;

namespace Concord.Tests.WebConsole;

/// <summary>Nobody replaces, discards, removes or publishes what they have not seen.</summary>
public sealed class UnseenTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task A_key_that_turns_out_to_exist_is_replaced_only_by_who_has_seen_its_value()
    {
        await server.ReleaseAsync("taken/prod", "yaml", "a: 1\nb: 1\n");
        await DraftAsync("taken/prod", "a", "2");

        var page = await _visitor.SubmitAsync(
            (await _visitor.OpenAsync("new")).Form("new"),
            null,
            HttpStatusCode.Conflict,
            ("app", "taken"),
            ("env", "prod"),
            ("key", "a"),
            ("value", "3")
        );
        Assert.Contains("with the value '2'", Alert(page), StringComparison.Ordinal);
        await _visitor.SubmitAsync(page.Form("new"));
        Assert.Equal("a|1|3", await ChangesAsync("taken/prod"));

        // On the page of an environment, somebody types a key instead of choosing it.
        const string Place = "apps/taken/prod/key";
        page = await _visitor.SubmitAsync(
            (await _visitor.OpenAsync(Place)).Form(Place),
            "Save draft",
            HttpStatusCode.Conflict,
            ("key", "b"),
            ("value", "5")
        );
        Assert.Contains("has the value '1'", Alert(page), StringComparison.Ordinal);
        await _visitor.SubmitAsync(page.Form(Place), "Save draft");
        Assert.Equal("a|1|3 b|1|5", await ChangesAsync("taken/prod"));
    }

    /// <param name="edited">The environment in which the value of the defaults is changed.</param>
    /// <param name="references">What '${…}' means in the document of 'prod'.</param>
    [Theory]
    [InlineData("default", "fill")]
    [InlineData("prod", "fill")]
    [InlineData("prod", "keep")]
    public async Task A_changed_value_keeps_the_references_of_another_program(string edited, string references)
    {
        var app = $"logs-{edited}-{references}";
        await server.ReleaseAsync($"{app}/default", "yaml&references=keep", "layout: ${date}\n");
        await server.ReleaseAsync($"{app}/prod", $"yaml&references={references}", "a: 1\n");
        var place = $"apps/{app}/{edited}/key";
        var page = await _visitor.OpenAsync(place + "?key=layout");
        var offered = ((IHtmlTextAreaElement)page.QuerySelector("textarea")!).Value;

        await _visitor.SubmitAsync(page.Form(place), "Save draft", HttpStatusCode.OK, ("value", offered + " UTC"));
        await _visitor.SubmitAsync(Publishing(await _visitor.OpenAsync($"apps/{app}/{edited}/changes")));

        var view = await server.OkAsync(HttpMethod.Get, $"/v1/apps/{app}/prod/effective");
        Assert.Equal("${date} UTC", view.GetProperty("settings").GetProperty("layout").GetString());
    }

    [Fact]
    public async Task A_key_that_is_typed_with_dots_does_not_replace_an_unseen_draft()
    {
        await DraftAsync("dotted/dev", "a:b", "2");
        const string Place = "apps/dotted/dev/key";

        var page = await _visitor.SubmitAsync(
            (await _visitor.OpenAsync(Place)).Form(Place),
            "Save draft",
            HttpStatusCode.Conflict,
            ("key", "a.b"),
            ("value", "3")
        );

        Assert.Contains("has the value '2'", Alert(page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_that_is_saved_keeps_the_comments_that_somebody_has_drafted_meanwhile()
    {
        const string Place = "apps/remarked/dev/key";
        const string Editor = "apps/remarked/dev/documents/application/edit";
        await server.ReleaseAsync("remarked/dev", "yaml", "a: 1\nb: 1\n");
        var (key, editor) = (await _visitor.OpenAsync(Place + "?key=b"), await _visitor.OpenAsync(Editor));
        await _visitor.SubmitAsync(editor.Form(Editor), null, HttpStatusCode.OK, ("text", "# why\na: 2\nb: 1\n"));

        await _visitor.SubmitAsync(key.Form(Place), "Save draft", HttpStatusCode.OK, ("value", "3"));

        Assert.Equal("a|1|2 b|1|3", await ChangesAsync("remarked/dev"));
        editor = await _visitor.OpenAsync(Editor);
        Assert.Contains("# why", editor.QuerySelector("textarea")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Comments_that_a_merge_leaves_out_are_shown_to_the_second_writer()
    {
        const string Editor = "apps/twice/dev/documents/application/edit";
        await server.ReleaseAsync("twice/dev", "yaml", "a: 1\n");
        var (first, second) = (await _visitor.OpenAsync(Editor), await _visitor.OpenAsync(Editor));

        first = await _visitor.SubmitAsync(first.Form(Editor), null, HttpStatusCode.OK, ("text", "# one\na: 1\n"));
        second = await _visitor.SubmitAsync(second.Form(Editor), null, HttpStatusCode.OK, ("text", "# two\na: 2\n"));

        Assert.Null(first.QuerySelector(".beside"));
        Assert.Contains("# one", second.QuerySelector(".beside")!.TextContent, StringComparison.Ordinal);
        Assert.Contains("# two", second.QuerySelector("textarea")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_key_does_not_take_drafted_keys_below_it_along()
    {
        const string Place = "apps/grouped/dev/key";
        await server.ReleaseAsync("grouped/dev", "properties", "log=file\n");
        await DraftAsync("grouped/dev", "log.layout", "short");

        var page = await _visitor.OpenAsync(Place + "?key=log");
        page = await _visitor.SubmitAsync(page.Form(Place), "Remove key", HttpStatusCode.UnprocessableEntity);

        Assert.Contains("would also remove 'log:layout'", Alert(page), StringComparison.Ordinal);
        Assert.Equal("log:layout|not set|short", await ChangesAsync("grouped/dev"));
    }

    [Fact]
    public async Task Two_who_write_the_first_keys_of_an_environment_lose_neither()
    {
        await server.ReleaseAsync("both/default", "yaml", "z: 1\n");
        const string Place = "apps/both/dev/key";
        var (first, second, third) = (
            await _visitor.OpenAsync(Place + "?key=a"),
            await _visitor.OpenAsync(Place + "?key=b"),
            await _visitor.OpenAsync(Place + "?key=a")
        );

        await _visitor.SubmitAsync(first.Form(Place), "Save draft", HttpStatusCode.OK, ("value", "1"));
        await _visitor.SubmitAsync(second.Form(Place), "Save draft", HttpStatusCode.OK, ("value", "2"));
        await _visitor.SubmitAsync(third.Form(Place), "Save draft", HttpStatusCode.Conflict, ("value", "3"));

        Assert.Equal("a|not set|1 b|not set|2", await ChangesAsync("both/dev"));
    }

    [Fact]
    public async Task A_refused_value_does_not_hide_what_somebody_else_has_saved()
    {
        await server.ReleaseAsync("refused/dev", "yaml", "a: 1\n");
        const string Place = "apps/refused/dev/key";
        var page = await _visitor.OpenAsync(Place + "?key=a");
        await DraftAsync("refused/dev", "a", "2");
        page = await _visitor.SubmitAsync(
            page.Form(Place),
            "Save draft",
            HttpStatusCode.UnprocessableEntity,
            ("value", new('x', 600_000))
        );

        page = await _visitor.SubmitAsync(
            page.Form(Place),
            "Save draft",
            HttpStatusCode.UnprocessableEntity,
            ("value", "3")
        );

        Assert.Contains("set this key to '2'", Alert(page), StringComparison.Ordinal);
        await _visitor.SubmitAsync(page.Form(Place), "Save draft");
        Assert.Equal("a|1|3", await ChangesAsync("refused/dev"));
    }

    [Fact]
    public async Task Values_show_their_drafts_and_are_changed_for_the_instances_that_they_are_shown_for()
    {
        const string Overlay = "apps/zoned/dev/documents/application/edit";
        await server.ReleaseAsync("zoned/dev", "yaml", "a: 1\nb: 1\n");
        var page = await _visitor.OpenAsync(Overlay + "?for=zone=eu");
        await _visitor.SubmitAsync(page.Form(Overlay), null, HttpStatusCode.OK, ("text", "a: 2\n"));
        await DraftAsync("zoned/dev", "b", "3");

        Assert.Equal(["draft 3"], await DraftedAsync(""));
        Assert.Equal(["draft 2", "draft 3"], await DraftedAsync("zone=eu"));
        page = await _visitor.OpenAsync("apps/zoned/dev/key?key=a");
        Assert.Equal("1", page.GetElementById("value")!.TextContent.Trim());

        await _visitor.SubmitAsync(Publishing(await _visitor.OpenAsync("apps/zoned/dev/changes")));
        page = await _visitor.OpenAsync("apps/zoned/dev?label=zone=eu");
        Assert.Equal(
            [Overlay + "?for=zone%3Deu", "apps/zoned/dev/key?key=b"],
            page.QuerySelectorAll("td.act a").Select(static link => link.GetAttribute("href"))
        );

        async Task<IEnumerable<string>> DraftedAsync(string labels) =>
            (await _visitor.OpenAsync($"apps/zoned/dev?label={labels}"))
                .QuerySelectorAll(".drafted")
                .Select(static one => one.TextContent.Trim());
    }

    [Fact]
    public async Task All_changes_of_a_large_draft_can_be_seen()
    {
        const string Editor = "apps/large/dev/documents/application/edit";
        var text = string.Concat(Enumerable.Range(0, 301).Select(static i => $"k{i}: 1\n"));
        await _visitor.SubmitAsync(
            (await _visitor.OpenAsync(Editor)).Form(Editor),
            null,
            HttpStatusCode.OK,
            ("text", text)
        );

        var page = await _visitor.OpenAsync("apps/large/dev/changes");
        page = await _visitor.OpenAsync(page.QuerySelector(".diff p a")!.GetAttribute("href")!);

        Assert.Equal(301, page.QuerySelectorAll(".diff ins").Length);
    }

    [Theory]
    [InlineData("prod-eu", true)]
    [InlineData("eu-prod", true)]
    [InlineData("pre-prod", false)]
    [InlineData("products", false)]
    public async Task Production_is_marked_before_somebody_changes_it(string environment, bool isMarked) =>
        Assert.Equal(
            isMarked,
            (await _visitor.OpenAsync($"apps/marked/{environment}/key")).Body!.ClassList.Contains("production")
        );

    [Fact]
    public async Task A_draft_that_has_changed_is_not_discarded()
    {
        const string Place = "apps/tossed/dev/documents/application/discard";
        await DraftAsync("tossed/dev", "a", "1");
        var old = await _visitor.OpenAsync(Place);
        await DraftAsync("tossed/dev", "a", "2");

        var page = await _visitor.SubmitAsync(old.Form(Place), null, HttpStatusCode.UnprocessableEntity);
        Assert.Equal("a|not set|2", Cells(page));

        // The application disappears with its only draft. The visitor must not be left on a page that no longer exists.
        await _visitor.SubmitAsync(page.Form(Place));
        Assert.Equal("/console/apps", _visitor.Place.AbsolutePath);
    }

    [Fact]
    public async Task A_document_that_has_changed_is_not_removed()
    {
        await server.ReleaseAsync("cleared/dev", "yaml", "a: 1\n");
        const string Place = "apps/cleared/dev/documents/application";
        var old = await _visitor.OpenAsync(Place);
        await server.ReleaseAsync("cleared/dev", "yaml", "a: 2\n");

        var page = await _visitor.SubmitAsync(old.Form(Place), null, HttpStatusCode.UnprocessableEntity);
        Assert.Contains("was not removed", Alert(page), StringComparison.Ordinal);

        await _visitor.SubmitAsync(page.Form(Place));
        Assert.Equal("a|2|removed", await ChangesAsync("cleared/dev"));
    }

    [Fact]
    public async Task Removing_a_document_does_not_take_the_place_of_its_draft()
    {
        await server.ReleaseAsync("shared/dev", "yaml", "a: 1\n");
        const string Place = "apps/shared/dev/documents/application";
        var old = await _visitor.OpenAsync(Place);
        await DraftAsync("shared/dev", "b", "2");

        var page = await _visitor.SubmitAsync(old.Form(Place), null, HttpStatusCode.UnprocessableEntity);

        const string Removal = $"main form[action='{Place}']";
        Assert.Empty(page.QuerySelectorAll(Removal));
        Assert.Empty((await _visitor.OpenAsync(Place)).QuerySelectorAll(Removal));
        Assert.Equal("b|not set|2", await ChangesAsync("shared/dev"));
    }

    /// <summary>The page lists the drafts first and plans the release after that.</summary>
    [Fact]
    public void A_draft_that_is_saved_while_the_page_is_made_is_shown_with_the_others()
    {
        static ConfigurationId Id(string name) => new() { Name = name };
        var head = new EnvironmentHead("a", "dev", [new() { Id = Id("listed"), HasDraft = true }], new(), [], []);

        var plan = new PublishResponse { Changes = { new KeyChange { Id = Id("late") } } };

        var model = new ChangesModel(
            head,
            new([], plan.Changes, [Id("commented")]),
            new DraftPicks([new() { Id = Id("listed") }], []).With(plan)
        );

        Assert.Equal(["listed", "late", "commented"], model.Drafts.Select(static id => id.Name));
    }

    [Fact]
    public async Task An_undo_keeps_later_releases()
    {
        await server.ReleaseAsync("overtaken/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("overtaken/dev", "yaml", "a: 2\n");
        var page = await _visitor.OpenAsync("apps/overtaken/dev");
        page = await _visitor.OpenAsync(page.QuerySelector("#state a")!.GetAttribute("href")!);
        var undo = page.QuerySelector("#back a")!.GetAttribute("href")!;
        await server.ReleaseAsync("overtaken/prod", "yaml", "c: 1\n");
        Assert.StartsWith("Undo release", (await _visitor.OpenAsync(undo)).Title, StringComparison.Ordinal);

        await server.ReleaseAsync("overtaken/dev", "yaml", "a: 2\nb: 1\n");
        page = await _visitor.OpenAsync(undo);

        Assert.Equal("a|2|1", Cells(page));
        Assert.Equal("a|2|1", Cells(await _visitor.SubmitAsync(Publishing(page))));
    }

    [Fact]
    public async Task A_rollback_leaves_a_killed_flag_off_until_it_is_asked_for()
    {
        await server.ReleaseAsync("careful/dev/flags", "yaml", "pay: { id: pay, enabled: true }");
        await server.ReleaseAsync("careful/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("careful/dev/flags", "yaml", "pay: { id: pay, enabled: false }");
        await server.ReleaseAsync("careful/dev", "yaml", "a: 2\n");

        var page = await _visitor.OpenAsync("apps/careful/dev/history");

        page = await _visitor.OpenAsync(
            page.QuerySelectorAll("td.act a").OfType<IHtmlAnchorElement>().ElementAt(1).Href
        );
        Assert.Equal("a|2|1", Cells(page));

        var whole = await _visitor.OpenAsync(page.QuerySelector(".note.good a")!.GetAttribute("href")!);
        Assert.Contains(
            "switches flags on",
            whole.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        Assert.Equal("a|2|1", Cells(await _visitor.SubmitAsync(Publishing(page))));
    }

    [Fact]
    public async Task A_document_gets_a_foreign_name_and_shows_it()
    {
        const string Place = "apps/named/dev/documents/application";
        await server.ReleaseAsync("named/dev", "yaml", "a: 1\n");
        var form = (await _visitor.OpenAsync(Place)).Form($"{Place}/foreign-name");

        var page = await _visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.UnprocessableEntity,
            ("foreign", "named.yaml")
        );
        Assert.Contains(
            "NAMESPACE/GROUP/DATA-ID",
            page.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        page = await _visitor.SubmitAsync(form, null, HttpStatusCode.OK, ("foreign", "dev/G/named.yaml"));
        await _visitor.SubmitAsync(Publishing(page), null, HttpStatusCode.OK, ("message", "Name"));

        Assert.Equal(
            "nacos:dev/G/named.yaml",
            (await _visitor.OpenAsync(Place)).QuerySelector("#foreign-names code")!.TextContent
        );
    }

    [Fact]
    public async Task A_rollback_of_defaults_is_marked_if_it_reaches_production()
    {
        await server.ReleaseAsync("layered/prod", "yaml", "b: 1\n");
        await server.ReleaseAsync("layered/default", "yaml", "a: 1\n");
        await server.ReleaseAsync("layered/default", "yaml", "a: 2\n");
        var page = await _visitor.OpenAsync("apps/layered/default/history");

        page = await _visitor.OpenAsync(page.QuerySelector("td.act a")!.GetAttribute("href")!);

        Assert.Contains("production", page.Body!.ClassList);
    }

    [Fact]
    public async Task A_key_that_a_draft_adds_is_among_the_values()
    {
        await server.ReleaseAsync("grown/dev", "yaml", "a: 1\n");
        await DraftAsync("grown/dev", "fresh", "2");

        Assert.Equal(["fresh", "a"], await KeysAsync(""));
        Assert.Equal(["fresh"], await KeysAsync("fre"));
        Assert.Equal(["a"], await KeysAsync("a"));

        async Task<IEnumerable<string>> KeysAsync(string filter) =>
            (await _visitor.OpenAsync($"apps/grown/dev?q={filter}"))
                .QuerySelectorAll("td.key")
                .Select(static one => one.TextContent.Trim());
    }

    [Theory]
    [InlineData("after", "x ", "ends with a space")]
    [InlineData("before", " x", "begins with a space")]
    [InlineData("line", "x\\n", "ends with a line break")]
    public async Task White_space_around_a_changed_value_is_named(string environment, string value, string words)
    {
        await server.ReleaseAsync($"spaced/{environment}", "yaml", "a: x\n");
        await DraftAsync($"spaced/{environment}", "a", value);

        var page = await _visitor.OpenAsync($"apps/spaced/{environment}/changes");

        Assert.Equal(words, Assert.Single(page.QuerySelectorAll(".edge")).TextContent);
    }

    [Fact]
    public async Task All_of_a_long_change_can_be_seen()
    {
        var value = new string('v', 1000) + "end";
        await DraftAsync("lengthy/dev", "a", value);

        var page = await _visitor.OpenAsync("apps/lengthy/dev/changes");
        page = await _visitor.OpenAsync(page.QuerySelector("ins a")!.GetAttribute("href")!);

        Assert.Equal(value, page.QuerySelector("ins")!.TextContent.Trim());
    }

    [Fact]
    public async Task Long_values_that_collide_are_shown_where_they_differ()
    {
        const string Editor = "apps/alike/dev/documents/application/edit";
        var start = new string('s', 700);
        await server.ReleaseAsync("alike/dev", "yaml", $"a: {start}1\n");
        var page = await _visitor.OpenAsync(Editor);
        await DraftAsync("alike/dev", "a", start + "2");

        page = await _visitor.SubmitAsync(
            page.Form(Editor),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("text", $"a: {start}3\n")
        );

        Assert.Equal(["1", "2", "3"], page.QuerySelectorAll("fieldset mark").Select(static one => one.TextContent));
    }

    [Fact]
    public async Task A_removed_key_is_gone_from_the_draft_and_the_others_stay()
    {
        await server.ReleaseAsync("thinned/dev", "yaml", "a: 1\nb: 1\n");
        const string Place = "apps/thinned/dev/key";

        await _visitor.SubmitAsync((await _visitor.OpenAsync(Place + "?key=a")).Form(Place), "Remove key");

        Assert.Equal("a|1|removed", await ChangesAsync("thinned/dev"));
    }

    [Fact]
    public async Task A_rollback_from_the_history_of_one_environment_leaves_the_others_alone()
    {
        await server.ReleaseAsync("narrow/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("narrow/dev", "yaml", "a: 2\n");
        await server.ReleaseAsync("narrow/prod", "yaml", "b: 1\n");
        var page = await _visitor.OpenAsync("apps/narrow/dev/history");

        page = await _visitor.OpenAsync(page.QuerySelectorAll("td.act a").OfType<IHtmlAnchorElement>().Last().Href);

        Assert.Equal("a|2|1", Cells(page));
    }

    [Fact]
    public async Task A_rollback_that_would_change_something_else_is_shown_again()
    {
        await server.ReleaseAsync("backwards/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("backwards/dev", "yaml", "a: 2\n");
        var page = await _visitor.OpenAsync("apps/backwards/dev/history");
        page = await _visitor.OpenAsync(page.QuerySelectorAll("td.act a").OfType<IHtmlAnchorElement>().First().Href);
        await server.ReleaseAsync("backwards/dev", "yaml", "a: 3\n");

        page = await _visitor.SubmitAsync(Publishing(page), null, HttpStatusCode.Conflict, ("message", "Back"));
        Assert.Equal("a|3|1", Cells(page));
        Assert.Equal("Back", ((IHtmlInputElement)page.GetElementById("message")!).Value);

        await _visitor.SubmitAsync(Publishing(page));
        Assert.StartsWith("/console/releases/", _visitor.Place.AbsolutePath, StringComparison.Ordinal);
    }

    /// <summary>Only the beginning of a long value is shown, so two of them could look the same.</summary>
    [Fact]
    public async Task A_long_value_is_shown_where_it_changes()
    {
        var (start, end) = (new string('s', 700), new string('e', 700));
        await server.ReleaseAsync("wordy/dev", "text", $"{start}\U0001F600{end}");
        await _visitor.SubmitAsync(
            (await _visitor.OpenAsync("apps/wordy/dev/documents/application/edit")).Form(
                "apps/wordy/dev/documents/application/edit"
            ),
            null,
            HttpStatusCode.OK,
            ("text", $"{start}\U0001F603{end}")
        );

        var page = await _visitor.OpenAsync("apps/wordy/dev/changes");

        Assert.Equal("\U0001F600", page.QuerySelector("del mark")!.TextContent);
        Assert.Equal("\U0001F603", page.QuerySelector("ins mark")!.TextContent);
    }

    /// <summary>Somebody undoes the release that a draft is based on.</summary>
    [Fact]
    public async Task A_draft_that_collides_with_a_release_can_be_published_after_a_review()
    {
        const string Editor = "apps/crossed/dev/documents/application/edit";
        await server.ReleaseAsync("crossed/dev", "yaml", "a: 1\n");
        await server.ReleaseAsync("crossed/dev", "yaml", "a: 2\n");
        await DraftAsync("crossed/dev", "a", "3");
        var page = await _visitor.OpenAsync("apps/crossed/dev/history");
        page = await _visitor.OpenAsync(page.QuerySelectorAll("td.act a").OfType<IHtmlAnchorElement>().First().Href);
        await _visitor.SubmitAsync(Publishing(page));

        page = await _visitor.OpenAsync("apps/crossed/dev/changes");
        Assert.Empty(page.QuerySelectorAll("form.publish"));
        Assert.Contains("open it with Edit and save it again", Alert(page), StringComparison.Ordinal);
        page = await _visitor.OpenAsync(Editor);
        await _visitor.SubmitAsync(page.Form(Editor));

        page = await _visitor.OpenAsync("apps/crossed/dev/changes");
        Assert.Equal("a|1|3", Cells(page));
        await _visitor.SubmitAsync(Publishing(page));
        Assert.StartsWith("/console/releases/", _visitor.Place.AbsolutePath, StringComparison.Ordinal);
    }

    private Task<System.Text.Json.JsonElement> DraftAsync(string place, string key, string value) =>
        server.OkAsync(
            HttpMethod.Patch,
            $"/v1/apps/{place}/configurations/application/draft",
            $$"""{"set": {"{{key}}": "{{value}}"} }"""
        );

    private async Task<string> ChangesAsync(string place) => Cells(await _visitor.OpenAsync($"apps/{place}/changes"));

    private static IHtmlFormElement Publishing(IHtmlDocument page) =>
        page.QuerySelectorAll("form.publish").OfType<IHtmlFormElement>().Single();

    private static string Alert(IHtmlDocument page) => page.QuerySelector("[role=alert]")!.TextContent;

    private static string Cells(IHtmlDocument page) =>
        string.Join(
            ' ',
            page.QuerySelectorAll(".diff tbody tr")
                .Select(static row =>
                    string.Join(
                        '|',
                        row.QuerySelectorAll("td:not(.act, .diff .who)").Select(static cell => cell.TextContent.Trim())
                    )
                )
        );
}
