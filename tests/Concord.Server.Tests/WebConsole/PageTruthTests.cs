using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Impacts;
using Concord.WebConsole.Pages.Services;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.WebConsole;

/// <summary>What a page says is what the commands and the instances see.</summary>
public sealed class PageTruthTests : ImpactFleet
{
    private const string Changes = "apps/shop/prod/changes";
    private const string Instance = "services/stock/instance";

    [Fact]
    public async Task Home_names_a_service_that_is_down_in_only_one_environment()
    {
        await DoAsync(
            "service register stock --id live --address http://127.0.0.1:1 --environment prod",
            "service register stock --id test --address http://127.0.0.1:2 --environment dev",
            "service maintenance stock live --reason disk"
        );
        using var visitor = new Visitor(Server);

        var page = await visitor.OpenAsync("");

        Assert.Equal(
            "stock has no healthy instance in prod",
            Assert.Single(page.QuerySelectorAll("li.bad a")).TextContent
        );
    }

    [Fact]
    public async Task A_lost_service_stays_on_Home_for_those_who_may_see_it_until_somebody_on_call_acknowledges_it()
    {
        var marker = new PutOperation(Encoding.UTF8.GetBytes("/concord/lost-services/stock/prod"), default);
        await Server.Services.GetRequiredService<IStore>().ProposeAsync(new WriteCommand(marker), default);
        await SecureAsync("other=read shop");
        await AddAsync("developer", "stock");
        await AddAsync("on-call", "stock");
        using var other = await SignInAsync("other");
        using var developer = await SignInAsync("developer");
        using var onCall = await SignInAsync("on-call");

        Assert.Empty((await other.OpenAsync("")).QuerySelectorAll("li.bad"));
        var seen = Assert.Single((await developer.OpenAsync("")).QuerySelectorAll("li.bad"));
        Assert.StartsWith("stock has lost its last instance in prod", Words(seen), StringComparison.Ordinal);
        Assert.Null(seen.QuerySelector("button"));

        await onCall.SubmitAsync((await onCall.OpenAsync("")).Form("./"), "Acknowledge");
        Assert.Empty((await developer.OpenAsync("")).QuerySelectorAll("li.bad"));
    }

    [Fact]
    public async Task A_drain_has_its_author_and_a_maintenance_its_own_time()
    {
        await DoAsync(
            "service register stock --id a --address http://127.0.0.1:1 --zone eu",
            "service register stock --id b --address http://127.0.0.1:2 --zone eu"
        );
        using var visitor = new Visitor(Server);
        await visitor.SubmitAsync(
            (await visitor.OpenAsync($"{Instance}?id=a")).Form(Instance),
            "Drain",
            HttpStatusCode.OK,
            ("author", "otto")
        );
        Assert.Contains("otto", await RunAsync(Server, "audit list --action instance.drain"), StringComparison.Ordinal);

        using var channel = GrpcChannel.ForAddress(Server.ClientUrls[0]);
        var registry = new Protocol.V1.Registry.RegistryClient(channel);
        foreach (var line in (string[])["service maintenance --zone eu", "service maintenance stock b"])
        {
            var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            await DoAsync(line);

            var listed = await registry.ListServiceInstancesAsync(new() { Filter = new() { Service = "stock" } });
            Assert.InRange(ServicePage.SinceUnixMs(listed.Instances[^1]), before, long.MaxValue);
        }

        // Only the zone can be put back.
        Assert.Null((await visitor.OpenAsync($"{Instance}?id=b")).QuerySelector("[value=back]"));
    }

    [Fact]
    public async Task A_draft_beneath_an_overlay_does_not_seem_to_remove_its_value()
    {
        await DoAsync(
            "config put shop/prod Pool=1 Other=1",
            "config put shop/prod@zone=eu Pool=2",
            "config publish shop/prod -m first",
            "config unset shop/prod Pool"
        );
        using var visitor = new Visitor(Server);

        Assert.Equal("2 A draft changes only a value that this one overrides.", await PoolAsync("&label=zone=eu"));
        Assert.Equal("1 a draft removes it", await PoolAsync(""));

        async Task<string> PoolAsync(string labels) =>
            Words((await visitor.OpenAsync($"apps/shop/prod?q=Pool{labels}")).QuerySelector("td.value")!);
    }

    [Fact]
    public async Task A_webhook_whose_deliveries_fail_is_marked_with_the_reason()
    {
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync("webhooks")).Form("webhooks");
        var added = await visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.OK,
            ("name", "chat"),
            ("url", "http://127.0.0.1:1/")
        );
        Assert.Empty(added.QuerySelectorAll(".good, .bad"));

        await visitor.SubmitAsync(
            (await visitor.OpenAsync("webhooks/chat")).Form("webhooks/chat"),
            "Send a test event"
        );

        await Wait.UntilAsync(
            async () =>
                Words((await visitor.OpenAsync("webhooks")).QuerySelector("tbody td")!)
                    .StartsWith("chat failing 127.0.0.1 is at", StringComparison.Ordinal),
            "the list shows the failure"
        );
    }

    [Fact]
    public async Task A_right_is_revoked_as_a_whole_on_the_page_of_its_role()
    {
        await SecureAsync("ed=edit shop");
        using var visitor = await SignInAsync("root");
        var page = await visitor.OpenAsync("access/role?name=ed");
        Assert.Equal("edit shop", Assert.Single(page.QuerySelectorAll("td.text")).TextContent);

        var after = await visitor.SubmitAsync(page.Form("access/role", "[value=revoke]"));

        Assert.Contains("This role has no permissions yet.", after.Body!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_cannot_get_the_name_of_a_token()
    {
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync("access")).Form("access", "[name=user-name]");

        await visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.UnprocessableEntity,
            ("user-name", "token:x"),
            ("new-password", "long enough")
        );

        Assert.DoesNotContain("token:x", await RunAsync(Server, "user list"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("77", "")]
    [InlineData("1", "Release 1")]
    [InlineData("batch=30", "Job:Batch = 30")]
    [InlineData("batch=31", "")]
    [InlineData("purple", "Colour = purple")]
    [InlineData("cyan", "Colour = cyan shop/dev zone=eu")]
    public async Task The_search_finds_what_exists(string text, string first)
    {
        await DoAsync(
            "config put shop/prod Job:Batch=30 Colour=red",
            "config put shop/dev@zone=eu Colour=cyan",
            "config publish --all -m first",
            "config put shop/prod Colour=purple",
            "rollout start shop/prod -m second"
        );
        using var visitor = new Visitor(Server);

        var page = await visitor.OpenAsync($"search?in=palette&q={Uri.EscapeDataString(text)}");

        Assert.StartsWith(
            first.Length > 0 ? first : "There is no result",
            Words(page.QuerySelector("#hits li")!),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_flag_is_one_sentence_in_drafts_reviews_and_releases()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/prod fast --percent 10",
            "flag on shop/prod fast --percent 50 --users ann --draft",
            "flag on shop/prod other --draft"
        );
        using var visitor = new Visitor(Server);
        const string Sentence = "on for 50 % of users; user ann";

        var page = await visitor.OpenAsync(Changes);
        Assert.Equal([Sentence, "on for everybody"], page.QuerySelectorAll(".diff td.new").Select(Words));
        Assert.Empty(page.QuerySelectorAll("td.key details[open]"));

        // The box and the button of a row stand for the whole flag.
        page.QuerySelectorAll<IHtmlInputElement>("[name=pick]").Last().IsChecked = false;
        page = await visitor.SubmitAsync(page.Form(Changes));
        var review = await visitor.SubmitAsync(page.Form(Changes), "Review or schedule…");
        Assert.Equal([Sentence], review.QuerySelectorAll("td.new").Select(Words).Distinct());
        await DoAsync("review publish 1");
        Assert.Equal([Sentence], (await visitor.OpenAsync("releases/3")).QuerySelectorAll("td.new").Select(Words));

        page = await visitor.SubmitAsync((await visitor.OpenAsync(Changes)).Form("apps/shop/prod/revert"), "Revert");
        Assert.Empty(page.QuerySelectorAll("td.new"));
    }

    [Theory]
    [InlineData("conditions:client_filters:1:name=Microsoft.Targeting")]
    [InlineData("allocation:seed=other")]
    public async Task The_keys_of_a_flag_are_open_if_its_sentence_does_not_tell_all(string more)
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/prod fast --percent 10",
            "flag set shop/prod fast --percent 12 --draft",
            $"config put shop/prod/flags fast:{more}"
        );
        using var visitor = new Visitor(Server);

        Assert.NotNull((await visitor.OpenAsync(Changes)).QuerySelector(".diff td.key details[open]"));
    }

    [Fact]
    public async Task A_name_from_before_the_sign_in_does_not_make_an_own_draft_a_colleagues()
    {
        await SecureAsync("ed=edit shop");
        await AsAsync("ed", "config put shop/prod Pool=1 --author laptop");
        using var editor = await SignInAsync("ed");
        editor.Cookies.Add(editor.Root, new Cookie("concord-author", "earlier"));

        var review = await editor.SubmitAsync((await editor.OpenAsync(Changes)).Form(Changes), "Request review");

        Assert.Equal("Review 1", review.QuerySelector("h1")!.TextContent);
    }

    [Fact]
    public async Task A_role_for_all_needs_a_star()
    {
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync("access")).Form("access", "[name=role-name]");

        await visitor.SubmitAsync(
            form,
            null,
            HttpStatusCode.UnprocessableEntity,
            ("role-name", "devs"),
            ("template", "developer"),
            ("target", "all")
        );

        Assert.DoesNotContain("devs", await RunAsync(Server, "role list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_findings_of_doctor_are_on_a_page_for_root()
    {
        await SecureAsync("ed=edit shop");
        using var root = await SignInAsync("root");
        using var editor = await SignInAsync("ed");
        var doctor = JsonNode.Parse((await AsAsync("root", "doctor -o json")).Out)!["findings"]!.AsArray();

        var rows = (await root.OpenAsync("checks")).QuerySelectorAll("tbody tr");

        Assert.Equal(
            doctor.Select(static one => $"{one!["check"]} {one["state"]}").Order(),
            rows.Select(static row => $"{Words(row.Children[0])} {Words(row.Children[1])}").Order()
        );
        await editor.OpenAsync("checks", HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task A_developer_sees_an_undo_and_requests_its_review_which_an_approver_cannot_draft()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "config put shop/prod Pool=2",
            "config publish shop/prod -m second",
            "config put shop/prod Other=1",
            "config publish shop/prod -m third",
            "policy set shop/prod --approvals 1"
        );
        await SecureAsync("reader=read shop");
        await AddAsync("developer", "shop");
        await AddAsync("approver", "shop");
        using var developer = await SignInAsync("developer");
        using var approver = await SignInAsync("approver");
        using var reader = await SignInAsync("reader");
        const string Undo = "releases/2/undo";

        Assert.Empty((await approver.OpenAsync(Undo)).QuerySelectorAll("main form[method=post] button"));
        Assert.Empty((await reader.OpenAsync(Undo)).QuerySelectorAll("main td, main form[method=post]"));
        Assert.Contains(
            "Add --draft",
            (await AsAsync("developer", "config revert 2 -m back")).Error,
            StringComparison.Ordinal
        );
        var page = await developer.OpenAsync(Undo);
        Assert.Equal("1", Words(page.QuerySelector("td.new ins")!));
        Assert.DoesNotContain("Pool", await RunAsync(Server, "config diff"), StringComparison.Ordinal);

        var review = await developer.SubmitAsync(page.Form(Undo, "[name=seen]"), "Request review");

        Assert.Equal("Review 1", review.QuerySelector("h1")!.TextContent);
        Assert.Equal("1", Words(review.QuerySelector("td.new ins")!));
    }

    [Fact]
    public async Task An_editor_sees_a_violation_before_a_review_and_a_rejected_review_shows_its_change()
    {
        Files.Write("schema.json", """{"properties":{"Pool":{"type":"integer","maximum":9}}}""");
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "schema put shop --file ~/schema.json"
        );
        await SecureAsync("ed=edit shop");
        using var editor = await SignInAsync("ed");

        await AsAsync("ed", "config put shop/prod Pool=10");
        var refused = await editor.OpenAsync(Changes);
        Assert.Contains("Pool", refused.QuerySelector("[role=alert]")!.TextContent, StringComparison.Ordinal);
        Assert.Null(refused.QuerySelector("[value=review]"));

        await AsAsync("ed", "config put shop/prod Pool=5");
        await AsAsync("ed", "review request shop/prod -m more");
        using var root = await SignInAsync("root");
        Assert.Null((await root.OpenAsync("reviews/1")).QuerySelector("button[value=canary]"));
        await DoAsync("review reject 1");
        Assert.Equal("5", Words((await editor.OpenAsync("reviews/1")).QuerySelector("td.new ins")!));
    }

    [Fact]
    public async Task Small_things_are_called_by_their_names()
    {
        Files.Write("shop.yaml", "base: &base {size: 1}\npool: *base\n");
        await DoAsync(
            "config put shop/prod --file ~/shop.yaml",
            "config put shop/prod Password=old --secret",
            "config publish shop/prod -m first",
            "config put shop/dev Pool=1",
            "rollout start shop/dev -m second",
            "kv put mixed a\r\nb\nc"
        );
        await SecureAsync();
        using var root = await SignInAsync("root");
        const string Key = "apps/shop/prod/key";

        var rotated = await root.SubmitAsync((await root.OpenAsync("secrets")).Form("secrets"), "Rotate now");
        var form = (await root.OpenAsync($"{Key}?key=base:size")).Form(Key);
        var anchored = await root.SubmitAsync(form, "Save draft", HttpStatusCode.UnprocessableEntity, ("value", "2"));

        Assert.StartsWith(
            "The rotation has begun.",
            Words(rotated.QuerySelector(".note.good")!),
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "/edit",
            anchored.QuerySelector("[role=alert] a")!.GetAttribute("href"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "has mixed line ends",
            Words((await root.OpenAsync("keys/key?key=mixed")).Body!),
            StringComparison.Ordinal
        );
        Assert.Contains("step 1 of 3", Words((await root.OpenAsync("rollouts")).Body!), StringComparison.Ordinal);
        Assert.Empty(
            (await root.OpenAsync("access/user?name=root")).QuerySelectorAll("[value=revoke], [value=delete]")
        );
    }

    private static string Words(IElement element) =>
        string.Join(
            ' ',
            element
                .Descendants<IText>()
                .SelectMany(static one => one.Data.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        );

    private Task AddAsync(string template, string target) =>
        DoAsync(
            $"role add {template} --template {template} --on {target}",
            $"user add {template}:{template} --role {template}"
        );
}
