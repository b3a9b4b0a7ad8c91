using System.Net;
using AngleSharp.Html.Dom;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

/// <summary>Tests the pages for services, keys, members and rights in a browser without scripts.</summary>
public sealed class OperationsPageTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    // Without a slash, which would make levels of a key.
    private const string Markup = "<b id=planted>&\"'";

    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task An_instance_is_taken_out_of_service_and_brought_back()
    {
        await RegisterAsync("shop", "shop-1");
        await RegisterAsync("shop", "shop-2");
        Assert.Contains(
            "all 2 instances healthy",
            Text(await _visitor.OpenAsync("services")),
            StringComparison.Ordinal
        );

        var page = await _visitor.OpenAsync("services/shop/instance?id=shop-2");
        page = await _visitor.SubmitAsync(
            page.Form("services/shop/instance"),
            "Take out of service",
            HttpStatusCode.OK,
            ("reason", "new disks"),
            ("author", "ann")
        );
        Assert.Contains("out of service", Text(page), StringComparison.Ordinal);
        Assert.Equal(["shop-2", "shop-1"], Column(await _visitor.OpenAsync("services/shop"), 0));
        Assert.Contains("new disks", Text(await _visitor.OpenAsync("services/shop")), StringComparison.Ordinal);

        page = await _visitor.OpenAsync("services/shop/instance?id=shop-2");
        page = await _visitor.SubmitAsync(page.Form("services/shop/instance"), "Put back into service");
        Assert.Contains("passing", Text(page), StringComparison.Ordinal);

        page = await _visitor.SubmitAsync(
            page.Form("services/shop/instance", "#confirm"),
            "Remove instance",
            HttpStatusCode.UnprocessableEntity,
            ("confirm", "shop-1")
        );
        page = await _visitor.SubmitAsync(
            page.Form("services/shop/instance", "#confirm"),
            "Remove instance",
            HttpStatusCode.OK,
            ("confirm", "shop-2")
        );
        Assert.Equal("/console/services/shop", _visitor.Place.AbsolutePath);
        Assert.Equal(["shop-1"], Column(page, 0));
        await _visitor.OpenAsync("services/shop/instance?id=shop-2", HttpStatusCode.NotFound);
        Assert.Contains(
            "This service has no instances",
            Text(await _visitor.OpenAsync("services/nothing")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Keys_are_a_tree_that_shows_a_level_at_a_time()
    {
        foreach (var key in new[] { "tree/a/1", "tree/a/2", "tree/a/b/3", "tree/b", "tree/", "trees" })
        {
            await PutAsync(key, "x");
        }

        Assert.Equal(["(this key)|", "a/|3", "b|"], Rows(await _visitor.OpenAsync("keys?prefix=tree/")));
        Assert.Equal(["1|", "2|", "b/|1"], Rows(await _visitor.OpenAsync("keys?prefix=tree/a/")));
        Assert.Equal(["1|", "2|", "b/|1"], Rows(await _visitor.OpenAsync("keys?prefix=tree/a/&from=t")));
        Assert.Contains("tree/|5", Rows(await _visitor.OpenAsync("keys")));
        Assert.Contains("trees|", Rows(await _visitor.OpenAsync("keys")));
        Assert.Contains(
            "No key begins with 'tree/none'",
            Text(await _visitor.OpenAsync("keys?prefix=tree/none")),
            StringComparison.Ordinal
        );
        await _visitor.OpenAsync("keys?prefix=hex:xyz", HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task A_very_deep_prefix_has_links_to_its_first_levels_only()
    {
        var page = await _visitor.OpenAsync("keys?prefix=" + new string('/', 100));

        Assert.Equal(32, page.QuerySelectorAll("nav.crumbs a").Length);
        Assert.Equal(new string('/', 69), page.QuerySelector("h1")!.TextContent);
    }

    [Fact]
    public async Task The_levels_of_a_very_long_key_have_no_links()
    {
        var key = $"huge/{new string('k', 10_000)}/a/b";
        await PutAsync(key, "x");
        await PutAsync("short", "x");
        var form = (await _visitor.OpenAsync("keys/key?key=short")).Form("keys/key", "#confirm");

        var page = await _visitor.SubmitAsync(form, null, HttpStatusCode.UnprocessableEntity, ("key", key));

        Assert.Equal(["Keys", "huge/"], page.QuerySelectorAll("nav.crumbs a").Select(static link => link.TextContent));
    }

    [Fact]
    public async Task A_form_that_is_given_back_shows_a_repeated_field_once()
    {
        var form = (await _visitor.OpenAsync("new")).Form("theme");

        var page = await _visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.Conflict,
            ("_form", "old"),
            ("key", "a"),
            ("key", "b")
        );

        Assert.Single(page.QuerySelectorAll(".source"));
    }

    [Fact]
    public async Task A_long_level_has_pages()
    {
        for (var i = 0; i < 201; i++)
        {
            await PutAsync($"long/{i:d3}", "x");
        }

        var page = await _visitor.OpenAsync("keys?prefix=long/");
        Assert.Equal(200, Rows(page).Count);
        page = await _visitor.OpenAsync(
            page.QuerySelectorAll("a[rel=next]").OfType<IHtmlAnchorElement>().Single().Href
        );
        Assert.Equal(["200|"], Rows(page));
        Assert.Empty(page.QuerySelectorAll("a[rel=next]"));
    }

    [Fact]
    public async Task A_value_that_somebody_else_has_changed_is_not_overwritten()
    {
        await PutAsync("edited", "1");
        var page = await _visitor.OpenAsync("keys/key?key=edited");
        await PutAsync("edited", "2");

        page = await _visitor.SubmitAsync(
            page.Form("keys/key", "textarea"),
            "Save",
            HttpStatusCode.UnprocessableEntity,
            ("value", "mine")
        );
        Assert.Equal("mine", page.QuerySelectorAll("textarea").OfType<IHtmlTextAreaElement>().Single().Value);
        Assert.Contains("2", page.GetElementById("value-now")!.TextContent, StringComparison.Ordinal);

        page = await _visitor.SubmitAsync(page.Form("keys/key", "textarea"), "Save");
        Assert.Contains("mine", page.GetElementById("value-now")!.TextContent, StringComparison.Ordinal);
    }

    /// <summary>Small binary records are valid UTF-8, and a text field would change their control characters.</summary>
    [Fact]
    public async Task A_binary_value_is_shown_and_not_edited()
    {
        await PutAsync("binary", "\b\u0001\u0012\u0003abc");

        var page = await _visitor.OpenAsync("keys/key?key=binary");

        Assert.Empty(page.QuerySelectorAll("textarea"));
        Assert.Contains("08 01 12 03 61 62 63", Text(page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instance_is_put_back_only_by_who_has_seen_why_it_was_taken_out()
    {
        await RegisterAsync("seen", "s-1");
        const string Place = "services/seen/instance";
        var older = await _visitor.OpenAsync(Place + "?id=s-1");
        await TakeOutAsync("disks");
        await _visitor.SubmitAsync(older.Form(Place), "Take out of service", HttpStatusCode.UnprocessableEntity);
        var old = await _visitor.OpenAsync(Place + "?id=s-1");
        await TakeOutAsync("fire");

        var page = await _visitor.SubmitAsync(
            old.Form(Place),
            "Put back into service",
            HttpStatusCode.UnprocessableEntity
        );
        Assert.Contains("fire", page.GetElementById("state")!.TextContent, StringComparison.Ordinal);
        await _visitor.SubmitAsync(page.Form(Place), "Put back into service");

        Task<System.Text.Json.JsonElement> TakeOutAsync(string reason) =>
            server.OkAsync(
                HttpMethod.Put,
                "/v1/services/seen/instances/s-1/maintenance",
                $$"""{"reason": "{{reason}}"}"""
            );
    }

    [Fact]
    public async Task A_zone_is_put_back_only_by_who_has_seen_why_it_was_taken_out()
    {
        const string Place = "zones/north";
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/services/zoned/instances/z-1",
            """{"endpoints": [{"scheme": "http", "host": "10.0.0.7", "port": 1}], "ttlSeconds": 600, "zone": "north"}"""
        );
        await PressAsync(await _visitor.OpenAsync(Place), "disks");
        var old = await _visitor.OpenAsync(Place);
        await PressAsync(old, "");
        await PressAsync(await _visitor.OpenAsync(Place), "fire");

        var page = await _visitor.SubmitAsync(old.Form(Place), null, HttpStatusCode.UnprocessableEntity);

        Assert.Contains("out of service: fire", Text(page), StringComparison.Ordinal);
        Assert.DoesNotContain("fire", Text(await PressAsync(page, "")), StringComparison.Ordinal);

        Task<IHtmlDocument> PressAsync(IHtmlDocument shown, string reason) =>
            _visitor.SubmitAsync(shown.Form(Place), null, HttpStatusCode.OK, ("reason", reason));
    }

    [Fact]
    public async Task A_refused_value_does_not_hide_that_somebody_else_has_changed_the_key()
    {
        await PutAsync("heavy", "1");
        var page = await _visitor.OpenAsync("keys/key?key=heavy");
        await PutAsync("heavy", "2");
        page = await SaveAsync(new('x', 1_700_000));

        page = await SaveAsync("mine");

        Assert.Contains("Somebody else has changed this key", Text(page), StringComparison.Ordinal);

        Task<IHtmlDocument> SaveAsync(string value) =>
            _visitor.SubmitAsync(
                page.Form("keys/key", "textarea"),
                "Save",
                HttpStatusCode.UnprocessableEntity,
                ("value", value)
            );
    }

    [Fact]
    public async Task A_key_is_deleted_by_who_types_it()
    {
        await PutAsync("gone/soon", "1");
        var page = await _visitor.OpenAsync("keys/key?key=gone/soon");

        page = await _visitor.SubmitAsync(
            page.Form("keys/key", "#confirm"),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("confirm", "gone")
        );
        Assert.Contains("was not deleted", page.QuerySelector("[role=alert]")!.TextContent, StringComparison.Ordinal);
        Assert.Equal("1", page.GetElementById("value")!.TextContent.Trim());

        await _visitor.SubmitAsync(
            page.Form("keys/key", "#confirm"),
            null,
            HttpStatusCode.OK,
            ("confirm", "gone/soon")
        );
        await _visitor.OpenAsync("keys/key?key=gone/soon", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task One_box_finds_names_keys_values_and_commands()
    {
        await server.ReleaseAsync("found/prod", "yaml", "Mail:\n  Host: smtp.example.test\n");
        await RegisterAsync("found-service", "1");

        Assert.Equal(
            "Mail:Host",
            (await _visitor.OpenAsync("search?q=SMTP.example")).QuerySelector("td.key")!.TextContent
        );
        Assert.Equal(
            "Mail:Host",
            (await _visitor.OpenAsync("search?q=found+host")).QuerySelector("td.key")!.TextContent
        );
        Assert.Equal(["found/prod", "found-service"], Hits(await _visitor.OpenAsync("search?q=found")));
        var page = await _visitor.OpenAsync("search?q=publish+found/prod");
        await _visitor.OpenAsync(page.QuerySelectorAll(".entries a").OfType<IHtmlAnchorElement>().Single().Href);
        Assert.Equal("/console/apps/found/prod/changes", _visitor.Place.AbsolutePath);
        Assert.Contains(
            "There is no result for 'no-such-word'",
            Text(await _visitor.OpenAsync("search?q=no-such-word")),
            StringComparison.Ordinal
        );
        await _visitor.OpenAsync($"search?q={new string('x', 600)}", HttpStatusCode.UnprocessableEntity);

        static IReadOnlyList<string> Hits(IHtmlDocument page) =>
            [.. page.QuerySelectorAll(".entries a").Select(static one => one.TextContent)];
    }

    [Fact]
    public async Task The_cluster_says_what_may_fail()
    {
        var page = await _visitor.OpenAsync("cluster");

        Assert.Contains("if its disk fails, the data is lost", Text(page), StringComparison.Ordinal);
        Assert.Contains("1 of 1 voters are healthy; none may fail", Text(page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Markup_from_users_is_shown_as_text()
    {
        await RegisterAsync("planted", "p", Markup);
        await PutAsync($"planted/{Markup}", Markup);
        foreach (
            var place in new[]
            {
                "services/planted/instance?id=p",
                "keys?prefix=planted/",
                $"keys/key?key={Uri.EscapeDataString($"planted/{Markup}")}",
            }
        )
        {
            var page = await _visitor.OpenAsync(place);
            Assert.Null(page.GetElementById("planted"));
            Assert.Contains(Markup, Text(page), StringComparison.Ordinal);
        }
    }

    private static string Text(IHtmlDocument page) => page.QuerySelector("main")!.TextContent;

    private static IReadOnlyList<string> Rows(IHtmlDocument page) =>
        [
            .. page.QuerySelectorAll("#results tbody tr")
                .Select(static row => string.Join('|', row.Children.Select(static cell => cell.TextContent.Trim()))),
        ];

    private static IReadOnlyList<string> Column(IHtmlDocument page, int index) =>
        [.. page.QuerySelectorAll("#results tbody tr").Select(row => row.Children[index].TextContent.Trim())];

    private async Task RegisterAsync(string service, string id, string metadata = "x") =>
        await server.OkAsync(
            HttpMethod.Put,
            $"/v1/services/{service}/instances/{id}",
            $$"""{"endpoints": [{"scheme": "http", "host": "10.0.0.7", "port": 8081}], "persistent": true, "metadata": {"note": {{System.Text.Json.JsonSerializer.Serialize(metadata)}} } }"""
        );

    private async Task PutAsync(string key, string value) =>
        await server.OkAsync(
            HttpMethod.Post,
            "/v3/kv/put",
            $$"""{"key": "{{Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(key))}}", "value": "{{Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(value))}}"}"""
        );
}
