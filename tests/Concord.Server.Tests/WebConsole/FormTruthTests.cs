using System.Net;
using AngleSharp.Html.Dom;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Tests.Impacts;
using Concord.WebConsole.Pages.Rollouts;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.WebConsole;

/// <summary>A form shows the present state, saves what it shows, and never shows a secret again.</summary>
public sealed class FormTruthTests : ImpactFleet
{
    private const string KeyPlace = "apps/shop/prod/key";
    private const string Flag = "apps/shop/prod/flag";

    [Theory]
    [InlineData("key?key=New", "value", "secret")]
    [InlineData("key?key=Password", "value", "")]
    [InlineData("documents/application/edit", "text", "")]
    public async Task A_secret_is_not_kept_for_a_page_after_the_session_has_ended(
        string place,
        string field,
        string box
    )
    {
        await DoAsync("config put shop/prod Password=old --secret", "config publish shop/prod -m first");
        await SecureAsync();
        using var visitor = await SignInAsync("root");
        var form = (await visitor.OpenAsync($"apps/shop/prod/{place}")).Forms.First(one => one[field] is not null);
        (string, string)[] typed = [(field, "hunter2"), .. box.Length > 0 ? [(box, "yes")] : ((string, string)[])[]];

        var stale = await visitor.SubmitAsync(
            form,
            "Save draft",
            HttpStatusCode.Conflict,
            [.. typed, ("_form", "old")]
        );
        visitor.Cookies.GetAllCookies().ToList().ForEach(static one => one.Expired = true);
        var ended = await visitor.SubmitAsync(form, "Save draft", HttpStatusCode.Unauthorized, typed);

        Assert.All([stale, ended], static page =>
        {
            Assert.DoesNotContain("hunter2", page.DocumentElement.OuterHtml, StringComparison.Ordinal);
            Assert.DoesNotContain("Send it again", page.Body!.TextContent, StringComparison.Ordinal);
            Assert.Contains("is not kept", page.Body.TextContent, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task The_field_of_a_secret_is_empty_and_keeps_or_replaces_it()
    {
        await DoAsync("config put shop/prod Password=old --secret", "config publish shop/prod -m first");
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync($"{KeyPlace}?key=Password")).Form(KeyPlace);
        Assert.Equal("", ((IHtmlTextAreaElement)form["value"]!).Value);

        await visitor.SubmitAsync(form, "Save draft");
        Assert.DoesNotContain("Password", await RunAsync(Server, "config diff"), StringComparison.Ordinal);

        var refused = await visitor.SubmitAsync(
            form,
            "Save draft",
            HttpStatusCode.UnprocessableEntity,
            ("value", "hunter2"),
            ("type", "Number")
        );
        Assert.DoesNotContain("hunter2", refused.DocumentElement.OuterHtml, StringComparison.Ordinal);

        await visitor.SubmitAsync(form, "Save draft", HttpStatusCode.OK, ("value", "new"));
        await DoAsync("config publish shop/prod -m second --confirm others");
        Assert.Equal("new", (await RunAsync(Server, "config get shop/prod Password --reveal")).Split(' ')[^1].Trim());
    }

    [Fact]
    public async Task The_rows_of_a_list_lead_to_the_text_once_a_draft_has_moved_its_elements()
    {
        Files.Write("shop.yaml", "Hosts: [a, b, c]\nPool: 1\n");
        await DoAsync(
            "config put shop/prod --file ~/shop.yaml",
            "config publish shop/prod -m first",
            "config unset shop/prod Hosts:0"
        );
        using var visitor = new Visitor(Server);

        var page = await visitor.OpenAsync("apps/shop/prod");

        Assert.Equal("Remove Pool", Assert.Single(page.QuerySelectorAll("[data-remove]")).GetAttribute("aria-label"));
        Assert.EndsWith(
            "/edit",
            page.QuerySelector("[aria-label='Change Hosts:1']")!.GetAttribute("href"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("ann, bob", "", "users ann, bob")]
    [InlineData("ann", "10", "10 % of users; user ann")]
    [InlineData("", "", "everybody")]
    public async Task A_new_flag_is_only_for_those_that_the_form_names(string users, string percent, string audience)
    {
        await DoAsync("config put shop/prod Pool=1", "config publish shop/prod -m first");
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync(Flag)).Form(Flag);
        Assert.Equal("", ((IHtmlInputElement)form["percent"]!).Value);

        var list = await visitor.SubmitAsync(
            form,
            "Publish to prod",
            HttpStatusCode.OK,
            ("name", "fast"),
            ("enabled", "on"),
            ("users", users),
            ("percent", percent)
        );

        Assert.Equal($"on for {audience}", list.QuerySelector("td.text span")!.TextContent);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_form_of_a_flag_shows_its_draft_and_adds_to_it(bool isPublished)
    {
        await DoAsync("config put shop/prod Pool=1", "config publish shop/prod -m first");
        await DoAsync(isPublished ? ["flag on shop/prod fast --percent 10"] : []);
        await DoAsync("flag on shop/prod fast --percent 50 --draft");
        using var visitor = new Visitor(Server);

        var form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);
        await visitor.SubmitAsync(form, "Save as draft", HttpStatusCode.OK, ("users", "ann"));

        var list = await visitor.OpenAsync("apps/shop/prod/flags");
        Assert.Equal(
            "draft fast will be on for 50 % of users; user ann.",
            list.QuerySelector(".drafted-flag")!.TextContent
        );
        Assert.Equal(isPublished ? "on for 10 % of users" : null, list.QuerySelector("td.text span")?.TextContent);
    }

    [Fact]
    public async Task An_older_draft_of_a_flag_does_not_turn_it_on_again_and_is_published_only_from_the_changes()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/prod fast --percent 10",
            "flag set shop/prod fast --percent 50 --draft",
            "flag off shop/prod fast"
        );
        using var visitor = new Visitor(Server);

        var form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);

        Assert.False(((IHtmlInputElement)form["enabled"]!).IsChecked);
        Assert.Equal("50", ((IHtmlInputElement)form["percent"]!).Value);
        Assert.Null(form.QuerySelector("[value=publish]"));
        await visitor.SubmitAsync(form, "Save as draft", HttpStatusCode.OK, ("enabled", "on"));
        Assert.Equal(
            "draft fast will be on for 50 % of users.",
            (await visitor.OpenAsync("apps/shop/prod/flags")).QuerySelector(".drafted-flag")!.TextContent
        );
    }

    [Fact]
    public async Task The_form_of_a_flag_neither_replaces_a_draft_that_it_has_not_shown_nor_publishes_one()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/prod fast --percent 10"
        );
        using var visitor = new Visitor(Server);
        var stale = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);
        await DoAsync("flag set shop/prod fast --percent 50 --draft");

        var refused = await visitor.SubmitAsync(
            stale,
            "Save as draft",
            HttpStatusCode.UnprocessableEntity,
            ("owner", "ann")
        );
        await visitor.SubmitAsync(refused.Form(Flag), "Save as draft", HttpStatusCode.UnprocessableEntity);
        await visitor.SubmitAsync(
            stale,
            "Publish to prod",
            HttpStatusCode.UnprocessableEntity,
            ("drafted", "yes"),
            ("percent", "50")
        );

        var list = await visitor.OpenAsync("apps/shop/prod/flags");
        Assert.Equal("draft fast will be on for 50 % of users.", list.QuerySelector(".drafted-flag")!.TextContent);
        Assert.Equal("on for 10 % of users", list.QuerySelector("td.text span")!.TextContent);
    }

    [Fact]
    public async Task The_review_of_a_second_attempt_offers_the_same_rollout()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "config put shop/prod Pool=400",
            "rollout start shop/prod -m Larger --steps 20,100",
            "rollout abort 2",
            "config put shop/prod Pool=400",
            "review request shop/prod -m Again"
        );
        using var visitor = new Visitor(Server);

        await visitor.SubmitAsync(
            (await visitor.OpenAsync("reviews/1")).Form("reviews/1", "[name=strategy]"),
            "Publish"
        );

        Assert.Equal(["20%", "100%"], Server.Services.GetRequiredService<ConfigStore>().State().Rollout(4)!.Plan.Steps);
    }

    [Theory]
    [InlineData("on", "review")]
    [InlineData("off", "emergency")]
    public async Task Under_a_policy_Enter_skips_it_only_to_turn_a_flag_off(string to, string first)
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/prod fast",
            "policy set shop/prod --approvals 1"
        );
        using var visitor = new Visitor(Server);

        var page = await visitor.OpenAsync($"apps/shop/prod/switch?name=fast&to={to}");

        Assert.Equal(first, page.QuerySelector("main button")!.GetAttribute("value"));
    }

    [Fact]
    public async Task A_second_attempt_after_an_abort_is_the_same_rollout_and_another_change_is_not()
    {
        await DoAsync(
            "config put shop/dev Pool=1",
            "config put shop/prod Pool=1",
            "config publish --all -m first",
            "config put shop/dev Pool=400",
            "config put shop/prod Pool=400",
            "rollout start shop/dev shop/prod -m Larger --steps 20,100 --bake 90s",
            "rollout abort 2",
            "config put shop/prod Other=1"
        );
        using var visitor = new Visitor(Server);
        const string Changes = "apps/shop/prod/changes";
        Assert.Equal("", ((IHtmlSelectElement)(await visitor.OpenAsync(Changes)).Form(Changes)["strategy"]!).Value);
        Assert.Equal("shop prod", (await visitor.OpenAsync("")).QuerySelector("li.bad .place")!.TextContent.Trim());
        await DoAsync("config discard shop/prod");

        var aborted = await visitor.OpenAsync("rollouts/2");
        await visitor.SubmitAsync(aborted.Form("rollouts/2"), "Edit and retry");
        await visitor.SubmitAsync((await visitor.OpenAsync(Changes)).Form(Changes));

        Assert.Equal("production", aborted.Body!.ClassName);
        Assert.Equal("/console/rollouts/4", visitor.Place.AbsolutePath);
        var second = Server.Services.GetRequiredService<ConfigStore>().State().Rollout(4)!;
        Assert.Equal("20%, 100% with 90 s of bake time each", second.Plan.ToString());
        Assert.Contains("Larger", await RunAsync(Server, "config show 4"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Pool: 1\nName: drafted\n")]
    [InlineData("Pool: 2\nName: drafted\n")]
    [InlineData("Pool: 1\nName: first\n")]
    public async Task The_editor_shows_a_draft_on_top_of_a_rollback_and_saves_what_it_shows(string typed)
    {
        Files.Write("shop.yaml", "Pool: 1\nName: first\n");
        await DoAsync(
            "config put shop/prod --file ~/shop.yaml",
            "config publish shop/prod -m first",
            "config put shop/prod Pool=2",
            "config publish shop/prod -m second",
            "config put shop/prod Name=drafted",
            "config rollback shop/prod --to 1 -m back"
        );
        using var visitor = new Visitor(Server);
        const string Editor = "apps/shop/prod/documents/application/edit";

        var form = (await visitor.OpenAsync(Editor)).Form(Editor);
        Assert.Equal("Pool: 1\nName: drafted\n", ((IHtmlTextAreaElement)form["text"]!).Value);
        await visitor.SubmitAsync(form, "Save draft", HttpStatusCode.OK, ("text", typed));

        Assert.Equal(typed, ((IHtmlTextAreaElement)(await visitor.OpenAsync(Editor)).Form(Editor)["text"]!).Value);
    }

    [Fact]
    public async Task The_steps_of_the_strategy_follow_a_canary_whose_address_must_be_known()
    {
        await DoAsync("config put shop/prod Pool=1", "config publish shop/prod -m first");
        await SecureAsync();
        await ConnectAsync("root", new() { Host = "web-1" });
        await DoAsync("config put shop/prod Pool=2");
        using var visitor = await SignInAsync("root");
        const string Changes = "apps/shop/prod/changes";
        var form = (await visitor.OpenAsync(Changes)).Form(Changes);

        var refused = await visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.UnprocessableEntity,
            ("strategy", "canary"),
            ("canary-hosts", "web-1, web")
        );
        await visitor.SubmitAsync(form, null, HttpStatusCode.OK, ("strategy", "canary"), ("canary-hosts", "web-1"));

        Assert.Contains(
            "No instance has the address 'web'.",
            refused.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        Assert.Equal(
            "instance:web-1, 10%, 50%, 100% with 300 s of bake time each",
            Server.Services.GetRequiredService<ConfigStore>().State().Rollout(2)!.Plan.ToString()
        );
    }

    [Fact]
    public void The_form_knows_the_steps_of_each_strategy() =>
        Assert.All(RolloutPlan.Strategies, static name =>
            Assert.Equal(RolloutPlan.Named(name).Steps, RolloutForm.StepsOf(name))
        );

    [Fact]
    public async Task The_last_healthy_instance_is_taken_out_only_after_a_question_whose_default_keeps_it()
    {
        await DoAsync("service register stock --id live --address http://127.0.0.1:1 --environment prod");
        using var visitor = new Visitor(Server);
        const string Place = "services/stock/instance";
        var form = (await visitor.OpenAsync($"{Place}?id=live")).Form(Place);

        var asked = await visitor.SubmitAsync(form, "Take out of service");
        var kept = await visitor.SubmitAsync(asked.Form(Place));
        var taken = await visitor.SubmitAsync(asked.Form(Place), "Take it out anyway");

        Assert.StartsWith(
            "live is the last healthy instance of stock in prod.",
            asked.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        Assert.Equal("passing", kept.QuerySelector("#state .mark")!.TextContent.Trim());
        Assert.Equal("out of service", taken.QuerySelector("#state .mark")!.TextContent.Trim());
    }

    [Fact]
    public async Task A_schema_that_somebody_else_has_saved_is_shown_and_can_then_be_replaced()
    {
        Files.Write("schema.json", """{"title":"theirs"}""");
        await DoAsync("config put shop/prod Pool=1", "config publish shop/prod -m first");
        using var visitor = new Visitor(Server);
        const string Schema = "apps/shop/prod/schema";
        var form = (await visitor.OpenAsync(Schema)).Form(Schema);
        await DoAsync("schema put shop --file ~/schema.json");

        var refused = await visitor.SubmitAsync(
            form,
            "Save schema",
            HttpStatusCode.UnprocessableEntity,
            ("content", """{"title":"mine"}""")
        );
        await visitor.SubmitAsync(refused.Form(Schema), "Save schema");

        Assert.Contains("theirs", refused.QuerySelector(".source")!.TextContent, StringComparison.Ordinal);
        Assert.Contains("mine", await RunAsync(Server, "schema get shop"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_promoted_key_with_a_star_is_no_pattern()
    {
        Files.Write("dev.json", """{"x*":1,"xy":1}""");
        await DoAsync(
            "config put shop/dev --file ~/dev.json",
            "config put shop/prod Pool=1",
            "config publish --all -m first"
        );
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync("apps/shop")).Form("apps/shop", "[name=from]");

        var plan = await visitor.SubmitAsync(form, "Promote…", HttpStatusCode.OK, ("key", "x*"));
        var changes = await visitor.SubmitAsync(plan.Form("apps/shop"), "Save draft");

        Assert.Equal("x*", Assert.Single(changes.QuerySelectorAll("main td.key")).TextContent);
    }
}
