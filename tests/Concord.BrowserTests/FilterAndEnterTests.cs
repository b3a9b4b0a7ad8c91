using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

public sealed class FilterAndEnterTests(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public async Task The_filters_of_the_audit_log_apply_while_somebody_types_in_any_letter_case()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("audit");

        await page.Locator("[name=action]").FillAsync("nothing");
        await Expect(page.Locator("#results")).ToContainTextAsync("No entry matches.");
        await page.Locator("[name=action]").FillAsync("Release.Publish");
        await page.Locator("[name=by]").FillAsync("MARIA");

        await Expect(page.Locator("#results tbody tr")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task A_refused_filter_shows_its_reason_instead_of_the_former_results()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("changes");

        await page.Locator("[name=app]").FillAsync("orders/prod");
        await Expect(page.Locator("#results [role=alert]")).ToContainTextAsync("orders/prod");
        await Expect(page.Locator("#results")).Not.ToContainTextAsync("First prices");

        await page.Locator("[name=app]").FillAsync("orders");
        await Expect(page.Locator("#results")).ToContainTextAsync("First prices");
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_failed_script_is_shown_and_fails_a_test()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps");

        await page.EvaluateAsync("setTimeout(() => { throw new Error('out of order') })");

        await Expect(page.Locator("#fault")).ToContainTextAsync("A script of this page has failed");
        await Wait.UntilAsync(static () => PageFaultsAttribute.Found.TryDequeue(out _), "the fault is noted");
    }

    [Fact]
    public async Task A_page_says_that_it_could_not_be_updated_until_it_can()
    {
        var page = await console.Chromium.OpenAsync(console.Address, expectsFailures: true);
        await page.GotoAsync("apps");
        await page.RouteAsync("**/apps?q=*", static route => route.FulfillAsync(new() { Status = 500 }));

        await page.Locator("main [name=q]").FillAsync("orders");
        await Expect(page.Locator("#stale")).ToContainTextAsync("could not be updated");

        await page.UnrouteAllAsync();
        await Expect(page.Locator("#stale")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_heading_of_the_keys_follows_the_prefix()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("keys");

        await page.Locator("[name=prefix]").FillAsync("jobs/");

        await Expect(page.Locator("h1")).ToHaveTextAsync("jobs/");
    }

    [Fact]
    public async Task Enter_in_the_reason_of_an_emergency_publishes_the_emergency()
    {
        var cli = new CliStart { Endpoint = console.Address };
        await cli.RunAsync("policy", "set", "orders/prod", "--strategy", "quick");
        await cli.RunAsync("config", "put", "orders/prod", "Pricing:Discount=0", "--author", "otto");
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.Context.AddCookiesAsync([
            new()
            {
                Name = "concord-author",
                Value = "otto",
                Url = console.Address,
            },
        ]);
        await page.GotoAsync("apps/orders/prod/changes");

        await page.GetByText("This is an emergency").ClickAsync();
        await page.Locator("#reason").FillAsync("The prices are wrong");
        await page.Locator("#reason").PressAsync("Enter");

        await Expect(page.Locator("h1")).ToContainTextAsync("Release 2");
        await Expect(page.Locator("main")).ToContainTextAsync("The prices are wrong");
    }
}
