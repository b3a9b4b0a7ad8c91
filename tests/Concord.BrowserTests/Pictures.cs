using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>Makes the pictures of the documentation: docs/pictures/make runs it.</summary>
public sealed class Pictures(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    internal static readonly string Folder = Environment.GetEnvironmentVariable("CONCORD_PICTURES") ?? "";

    [Fact]
    public async Task Of_the_documentation()
    {
        Assert.SkipWhen(Folder.Length == 0, "Pictures are made when CONCORD_PICTURES names the folder for them.");
        using var http = new HttpClient { BaseAddress = new(console.Address) };
        await Company.MoveInAsync(http);
        var page = await console.Chromium.OpenAsync(console.Address, 1240);
        await using var shop = await Shop.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/dev/key?key=Pricing:Discount");
        await page.Locator("#value").FillAsync("0.25");
        await page.Locator("#author").FillAsync("ann");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Review and publish" }).ClickAsync();
        await page.Locator("#message").FillAsync("Autumn sale");
        await ShootAsync(page, "changes", 1120);
        await page.GetByRole(AriaRole.Button, new() { Name = "Publish" }).ClickAsync();
        await Expect(page.Locator("#instances")).ToContainTextAsync("1 instance up to date");
        await page.GotoAsync("apps/orders/dev");
        await Expect(page.Locator("#state")).ToContainTextAsync("1 instance up to date");
        await page.Locator("tr", new() { HasText = "Pricing.Discount" }).Locator("summary").ClickAsync();
        await page.GetByLabel("Change Features:FreeShipping").ClickAsync();
        await page.Locator("#value").WaitForAsync();
        await ShootAsync(page, "values", 800);
        await page.GotoAsync("apps/orders");
        await page.GetByLabel("Pricing:Discount").CheckAsync();
        await ShootAsync(page, "compare", 800);
    }

    internal static async Task ShootAsync(IPage page, string name, int height)
    {
        await page.SetViewportSizeAsync(1240, height);
        await page.EvaluateAsync("document.activeElement?.blur()");
        await page.ScreenshotAsync(new() { Path = Path.Combine(Folder, name + ".png") });
    }
}
