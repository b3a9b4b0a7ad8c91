using Concord.Client;
using Concord.Client.Configs;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

public sealed class FlagAndDrainTests(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    private static readonly ConfigurationPath Prod = new("orders", "prod");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_flag_is_turned_on_for_ten_percent_of_users_and_explains_itself()
    {
        await using var client = new ConcordClient(console.Address);
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/prod/flags");
        await page.GetByRole(AriaRole.Link, new() { Name = "New flag" }).ClickAsync();
        await page.Locator("#name").FillAsync("new-checkout");
        await page.GetByLabel("Description").FillAsync("The <b>one-page</b> checkout");
        await page.GetByLabel("Percentage of users").FillAsync("10");
        await PressAsync(page, "Publish to prod");
        var toggle = page.GetByRole(AriaRole.Switch, new() { Name = "new-checkout" });
        await Expect(toggle).Not.ToBeCheckedAsync();
        await toggle.ClickAsync();
        await Expect(toggle).ToBeCheckedAsync();

        var chosen = new List<string>();
        foreach (var user in Enumerable.Range(0, 500).Select(static n => $"user{n}"))
        {
            var answer = await client.Flags.EvaluateFlagsAsync(
                new() { Id = Prod.ToMessage(), User = user },
                cancellationToken: Stop
            );
            chosen.AddRange(answer.Results[0].Enabled ? [user] : []);
        }

        Assert.InRange(chosen.Count, 35, 65);
        await page.GetByRole(AriaRole.Link, new() { Name = "new-checkout" }).ClickAsync();
        await page.GetByLabel("Always for").FillAsync("ann\nbob");
        await page.Locator("summary", new() { HasText = "Groups" }).ClickAsync();
        await page.Locator("[name=group]").First.FillAsync("staff");
        await page.Locator("summary", new() { HasText = "Variants" }).ClickAsync();
        await page.Locator("[name=variant]").First.FillAsync("blue");
        await page.GetByLabel("Percentage of variant 1").FillAsync("100");
        await AccessibilityTests.CheckAsync(page, "flag");
        await PressAsync(page, "Publish to prod");
        await Expect(page.Locator("tbody")).ToContainTextAsync("10 % of users; users ann, bob; group staff");

        await page.Locator("[name=user]").FillAsync(chosen[0]);
        await PressAsync(page, "What do they get?");
        await Expect(page.Locator("tbody")).ToContainTextAsync("within the 10 % of all users. The variant blue");
        await Expect(page.Locator("tbody")).ToContainTextAsync("<b>one-page</b>");
        await AccessibilityTests.CheckAsync(page, "flags");

        // Where a policy applies, the switch asks first.
        await new Tests.Cli.CliStart { Endpoint = console.Address }.RunAsync(
            "policy",
            "set",
            "orders/prod",
            "--strategy",
            "quick"
        );
        await page.GetByLabel("Turn new-checkout off").ClickAsync();
        await page.Locator("#reason").FillAsync("Too slow");
        await PressAsync(page, "Request review");
        await Expect(page.Locator("main")).ToContainTextAsync("enabled: true → false");
        Assert.True(
            (await client.Flags.ListFlagsAsync(new() { Id = Prod.ToMessage() }, cancellationToken: Stop))
                .Flags[0]
                .Enabled
        );
    }

    [Fact]
    public async Task A_phone_shows_the_whole_navigation_and_hides_a_secret_while_it_is_typed()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.SetViewportSizeAsync(360, 800);
        await page.GotoAsync("apps/orders/prod/key");
        foreach (var link in await page.Locator(".top nav a, .tabs a").AllAsync())
        {
            await Expect(link).ToBeInViewportAsync(new() { Ratio = 0.99f });
        }

        await page.Locator("[name=secret]").CheckAsync();
        await Expect(page.Locator("#value")).ToHaveCSSAsync("-webkit-text-security", "disc");
        await page.GetByLabel("Show what I type").CheckAsync();
        await Expect(page.Locator("#value")).ToHaveCSSAsync("-webkit-text-security", "none");
    }

    [Fact]
    public async Task Draining_the_last_instance_of_an_environment_asks_first_and_can_be_undone()
    {
        await using var client = new ConcordClient(console.Address);
        foreach (var name in (string[])["dev", "prod"])
        {
            await client.Registry.RegisterPersistentAsync(
                new()
                {
                    Service = "shop",
                    Id = $"{name}-1",
                    Environment = name,
                },
                null,
                Stop
            );
        }

        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("services/shop");
        await AccessibilityTests.CheckAsync(page, "service");
        await page.GetByRole(AriaRole.Link, new() { Name = "prod", Exact = true }).ClickAsync();
        await Expect(page.Locator("td.name")).ToHaveTextAsync(["prod-1"]);
        await page.Locator("td.name a").ClickAsync();
        await PressAsync(page, "Drain");
        await Expect(page.Locator(".note")).ToContainTextAsync("the last healthy instance of shop in prod");
        await Expect(page.Locator("#state")).ToContainTextAsync("passing");
        await AccessibilityTests.CheckAsync(page, "drain");
        await PressAsync(page, "Drain anyway");
        await Expect(page.Locator("#state")).ToContainTextAsync("draining");
        await PressAsync(page, "Undo drain");
        await Expect(page.Locator("#state")).ToContainTextAsync("passing");
    }

    private static Task PressAsync(IPage page, string name) =>
        page.GetByRole(AriaRole.Button, new() { Name = name }).ClickAsync();
}
