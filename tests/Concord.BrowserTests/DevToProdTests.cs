using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

public sealed class DevToProdTests(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public async Task One_change_goes_from_dev_to_a_service_in_prod()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await using var shop = await Shop.OpenAsync(console.Address, "prod");
        await page.GotoAsync("apps/orders/dev");
        await EditingTests.ChangeAsync(page, "Pricing:Discount", "0.25");
        await EditingTests.ChangeAsync(page, "Support:Contact", "dev@example.test");
        await page.GetByRole(AriaRole.Link, new() { Name = "Review and publish" }).ClickAsync();
        await PressAsync(page, "Publish 2 changes");
        await Expect(page.Locator("h1")).ToContainTextAsync("Release");

        await page.GotoAsync("apps/orders");
        await Expect(page.Locator(".differs")).ToHaveTextAsync(["0.02", "shop@example.test"]);
        await page.GetByLabel("Pricing:Discount").CheckAsync();
        await PressAsync(page, "Promote…");
        await Expect(page.Locator(".diff ins")).ToHaveTextAsync("0.25");
        await AccessibilityTests.CheckAsync(page, "promotion");
        await PressAsync(page, "Save draft");
        await page.Locator("#message").FillAsync("Autumn sale");
        Assert.Equal(0.02, shop.Discount);
        await PressAsync(page, "Publish 1 change");
        await Expect(page.Locator("h1")).ToContainTextAsync("Release");

        await shop.GetsAsync(0.25);
        await page.GotoAsync("apps/orders");
        await page.GetByLabel("Only differences").CheckAsync();
        await Expect(page.Locator("td.key")).ToHaveTextAsync(["Support:Contact"]);

        await page.GotoAsync("apps/orders/prod/flag?name=sale");
        await page.GetByLabel("Enabled").CheckAsync();
        await page.GetByLabel("Percentage of users").FillAsync("10");
        await PressAsync(page, "Publish to prod");
        await Expect(page.GetByRole(AriaRole.Switch)).ToBeCheckedAsync();
        await Expect(page.Locator("tbody")).ToContainTextAsync("10 % of users");
    }

    private static Task PressAsync(IPage page, string name) =>
        page.GetByRole(AriaRole.Button, new() { Name = name }).ClickAsync();
}
