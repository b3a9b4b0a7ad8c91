using System.Net;
using System.Text;
using AngleSharp.Html.Dom;
using Concord.Client;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Impacts;
using Microsoft.Extensions.DependencyInjection;
using V1 = Concord.Protocol.V1;

namespace Concord.Tests.WebConsole;

/// <summary>Pages and their calls need rights, and replace nothing that the writer has not seen.</summary>
public sealed class GuardTests : ImpactFleet
{
    private const string Flag = "apps/shop/prod/flag";
    private const string Editor = "apps/shop/prod/documents/application/edit";

    [Fact]
    public async Task A_user_who_may_only_see_a_lost_service_cannot_acknowledge_it()
    {
        var marker = new PutOperation(Encoding.UTF8.GetBytes("/concord/lost-services/stock/prod"), default);
        await Server.Services.GetRequiredService<IStore>().ProposeAsync(new WriteCommand(marker), default);
        var registry = await RegistryOfWatcherAsync();

        var refusal = await Assert.ThrowsAsync<ConcordServerException>(async () =>
            await registry.AcknowledgeLossAsync(new() { Service = "stock", Environment = "prod" })
        );

        Assert.Contains("watcher may not maintain stock/", refusal.Message, StringComparison.Ordinal);
        Assert.Single((await registry.ListServicesAsync(new())).Lost);
    }

    [Fact]
    public async Task The_dry_run_of_a_drain_needs_the_right_to_drain_or_to_maintain()
    {
        await DoAsync("service register stock --id live --address http://127.0.0.1:1");
        var registry = await RegistryOfWatcherAsync();
        var request = new V1.SetDrainRequest
        {
            Service = "stock",
            Id = "live",
            Enabled = true,
            DryRun = true,
        };

        var refusal = await Assert.ThrowsAsync<ConcordServerException>(async () =>
            await registry.SetDrainAsync(request)
        );

        Assert.Contains("watcher may not register stock/", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_sentence_about_a_flag_needs_the_right_to_read_all_its_layers()
    {
        await DoAsync(
            "config put shop/prod Pool=1",
            "config publish shop/prod -m first",
            "flag on shop/default fast --users annabel",
            "flag off shop/prod fast"
        );
        await SecureAsync("whole=read shop", "part=read other");
        await DoAsync("role grant part read /concord/config/heads/shop/prod/ --prefix");
        using var whole = await SignInAsync("whole");
        using var part = await SignInAsync("part");

        var (all, some) = (Html(await whole.OpenAsync("releases/3")), Html(await part.OpenAsync("releases/3")));

        Assert.Contains("annabel", all, StringComparison.Ordinal);
        Assert.Contains("enabled", some, StringComparison.Ordinal);
        Assert.DoesNotContain("annabel", some, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("read", "10")]
    [InlineData("edit", "50")]
    public async Task The_form_of_a_flag_shows_a_draft_only_to_those_who_may_read_drafts(string right, string percent)
    {
        await PublishAsync("flag on shop/prod fast --percent 10", "flag on shop/prod fast --percent 50 --draft");
        await SecureAsync($"user={right} shop");
        using var visitor = await SignInAsync("user");

        var form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);

        Assert.Equal(percent, ((IHtmlInputElement)form["percent"]!).Value);
    }

    [Fact]
    public async Task A_document_with_its_first_secret_is_not_kept_after_the_session_has_ended()
    {
        await PublishAsync();
        await SecureAsync();
        using var visitor = await SignInAsync("root");
        var form = (await visitor.OpenAsync(Editor)).Form(Editor);
        visitor.Cookies.GetAllCookies().ToList().ForEach(static one => one.Expired = true);

        var page = await visitor.SubmitAsync(
            form,
            "Save draft",
            HttpStatusCode.Unauthorized,
            ("text", "Password: hunter2\n"),
            ("secret-keys", "Password")
        );

        Assert.DoesNotContain("hunter2", Html(page), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("users", "\"Users\":[\"cn=ann,ou=staff\"]")]
    [InlineData("excluded", "\"Exclusion\":{\"Users\":[\"cn=ann,ou=staff\"]}")]
    public async Task A_name_with_a_comma_stays_whole_when_the_form_of_its_flag_is_saved(string field, string audience)
    {
        Files.Write(
            "flags.json",
            """{"fast":{"enabled":true,"conditions":{"client_filters":[{"name":"Microsoft.Targeting","parameters":"""
                + $"{{\"Audience\":{{\"DefaultRolloutPercentage\":10,{audience}"
                + "}}}]}}}"
        );
        await PublishAsync("config put shop/prod/flags --file ~/flags.json", "config publish shop/prod -m flags");
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);

        await visitor.SubmitAsync(form, "Publish to prod", HttpStatusCode.OK, ("percent", "20"));

        form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);
        Assert.Equal("20", ((IHtmlInputElement)form["percent"]!).Value);
        Assert.Equal("cn=ann,ou=staff", ((IHtmlTextAreaElement)form[field]!).Value);
    }

    [Fact]
    public async Task A_new_flag_does_not_replace_a_drafted_one_of_the_same_name()
    {
        await PublishAsync("flag on shop/prod fast --percent 50 --draft");
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync(Flag)).Form(Flag);

        await visitor.SubmitAsync(form, "Save as draft", HttpStatusCode.UnprocessableEntity, ("name", "fast"));

        form = (await visitor.OpenAsync($"{Flag}?name=fast")).Form(Flag);
        Assert.Equal("50", ((IHtmlInputElement)form["percent"]!).Value);
    }

    [Fact]
    public async Task An_editor_that_was_opened_before_a_rollback_does_not_take_the_rollback_back()
    {
        await PublishAsync(
            "config put shop/prod Pool=2",
            "config publish shop/prod -m second",
            "config put shop/prod Name=drafted"
        );
        using var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync(Editor)).Form(Editor);
        await DoAsync("config rollback shop/prod --to 1 -m back");

        await visitor.SubmitAsync(form, "Save draft", HttpStatusCode.OK, ("text", "Pool: 2\nName: typed\n"));

        form = (await visitor.OpenAsync(Editor)).Form(Editor);
        Assert.Equal("Pool: 1\nName: typed\n", ((IHtmlTextAreaElement)form["text"]!).Value);
    }

    private static string Html(IHtmlDocument page) => page.DocumentElement.OuterHtml;

    /// <summary>Publishes a first document, and then runs the commands.</summary>
    private Task PublishAsync(params string[] lines)
    {
        Files.Write("shop.yaml", "Pool: 1\nName: first\n");
        return DoAsync(["config put shop/prod --file ~/shop.yaml", "config publish shop/prod -m first", .. lines]);
    }

    private async Task<V1.Registry.RegistryClient> RegistryOfWatcherAsync()
    {
        await SecureAsync("watcher=read stock");
        await DoAsync("role grant watcher read /concord/registry/instances/ --prefix");
        return new(ClientOf("watcher").Invoker);
    }
}
