using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>Tests the usual tasks of a console user in a real browser.</summary>
public sealed class JourneyTests(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public async Task A_setting_reaches_a_running_service_and_what_it_refuses_shows_why_and_is_undone()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await using var shop = await Shop.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/dev");
        await Expect(page.Locator("#state")).ToContainTextAsync("1 instance up to date");

        await page.GotoAsync("apps/orders/dev/key?key=Pricing:Discount");
        await SetAsync(page, "0.25", "Autumn sale");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToContainTextAsync("Release");
        await Expect(page.Locator("#instances .good")).ToContainTextAsync("1 instance up to date");
        await shop.GetsAsync(0.25);

        // The validation of the service allows at most 0.9, and says so before the release.
        await page.GotoAsync("apps/orders/dev/key?key=Pricing:Discount");
        await SetAsync(page, "7", "A slip of the pen");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("orders/dev would reject this change");
        await page.GetByLabel("Publish what running services would reject").CheckAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Publish 1 change" }).ClickAsync();

        // The page shows the rejection without a reload.
        await Expect(page.Locator("#instances .reason")).ToContainTextAsync("Discount");
        await AccessibilityTests.CheckAsync(page, "rejected");
        Assert.Equal(0.25, shop.Discount);

        await page.GetByRole(AriaRole.Link, new() { Name = "Undo this release…" }).ClickAsync();
        await Expect(page.Locator(".diff")).ToContainTextAsync("0.25");
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo release" }).ClickAsync();
        await Expect(page.Locator("#instances .good")).ToContainTextAsync("1 instance up to date");
        Assert.Equal(0.25, shop.Discount);
    }

    [Fact]
    public async Task A_first_key_reaches_a_service_that_runs_already()
    {
        await using var shop = await Shop.OpenAsync(console.Address, "stage");
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps");
        await page.GetByRole(AriaRole.Link, new() { Name = "New configuration" }).ClickAsync();
        await page.Locator("#app").FillAsync("orders");
        await page.Locator("#env").FillAsync("stage");
        await page.Locator("#key").FillAsync("Pricing:Discount");
        await page.Locator("#value").FillAsync("0.4");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();

        // A new environment is announced first, because its name may be a typing error.
        await Expect(page.Locator("main")).ToContainTextAsync("'stage' is a new environment");
        await AccessibilityTests.CheckAsync(page, "saved");
        await page.GetByRole(AriaRole.Link, new() { Name = "Review and publish" }).ClickAsync();
        await page.Locator("#message").FillAsync("A first price");
        await page.GetByRole(AriaRole.Button, new() { Name = "Publish 1 change" }).ClickAsync();

        await Expect(page.Locator("#instances .good")).ToContainTextAsync("1 instance up to date");
        await shop.GetsAsync(0.4);
    }

    [Fact]
    public async Task Two_editors_in_conflict_see_both_sides_and_lose_nothing()
    {
        const string Place = "apps/journey/dev/documents/application/edit";
        var (ann, bob) = (
            await console.Chromium.OpenAsync(console.Address),
            await console.Chromium.OpenAsync(console.Address)
        );
        await ann.GotoAsync("new?with=document");
        await ann.Locator("#app").FillAsync("journey");
        await ann.Locator("#env").FillAsync("dev");
        await ann.Locator("#text").FillAsync("a: 1\nb: 1\n");
        await ann.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(ann.Locator("main")).ToContainTextAsync("Saved as a draft");

        await ann.GotoAsync(Place);
        await bob.GotoAsync(Place);
        await bob.Locator("#text").FillAsync("a: bob\nb: 1\n");
        await bob.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(bob.GetByRole(AriaRole.Status).First).ToContainTextAsync("Saved as a draft");
        await ann.Locator("#text").FillAsync("a: ann\nb: 2\n");
        await ann.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();

        await Expect(ann.Locator("fieldset")).ToContainTextAsync("bob");
        await Expect(ann.Locator("#text")).ToHaveValueAsync("a: ann\nb: 2\n");
        await AccessibilityTests.CheckAsync(ann, "conflict");
        await ann.Locator("input[value=theirs]").CheckAsync();
        await ann.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(ann.Locator("#text")).ToHaveValueAsync("a: bob\nb: 2\n");
    }

    [Fact]
    public async Task Enter_saves_a_value_and_does_not_become_a_part_of_it()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.SetViewportSizeAsync(1280, 500);
        await page.GotoAsync("apps/orders/default/key?key=Support:Contact");
        await page.Locator("#value").FillAsync("help@example.test");

        await page.Locator("#value").PressAsync("Enter");

        await Expect(page.Locator(".diff ins")).ToHaveTextAsync("help@example.test");
        await Expect(page.Locator("main")).ToBeFocusedAsync();
        await Expect(page.Locator(".brand")).ToBeInViewportAsync();
    }

    [Fact]
    public async Task The_browser_asks_before_it_closes_a_text_that_is_not_saved()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps/closed/dev/documents/application/edit");
        await page.Locator("#text").PressSequentiallyAsync("a: 1");
        var asked = new TaskCompletionSource<IDialog>(TaskCreationOptions.RunContinuationsAsynchronously);
        page.Dialog += (_, dialog) => asked.TrySetResult(dialog);

        await page.CloseAsync(new() { RunBeforeUnload = true });

        var question = await asked.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await question.DismissAsync();
        await Expect(page.Locator("#text")).ToHaveValueAsync("a: 1");
    }

    [Fact]
    public async Task Typed_text_survives_a_reload()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/prod/documents/application/edit");
        await page.Locator("#text").FillAsync("{ \"half\": ");
        await page.ReloadAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Restore it" }).ClickAsync();

        await Expect(page.Locator("#text")).ToHaveValueAsync("{ \"half\": ");
    }

    /// <summary>The text is saved with the version that its writer had read, so it cannot undo later changes.</summary>
    [Fact]
    public async Task Text_typed_before_a_reload_is_merged_with_later_changes_by_others()
    {
        const string Place = "apps/kept/dev/documents/application/edit";
        var (ann, bob) = (
            await console.Chromium.OpenAsync(console.Address),
            await console.Chromium.OpenAsync(console.Address)
        );
        await bob.GotoAsync(Place);
        await SaveAsync(bob, "a: 1\nb: 1\n");
        await ann.GotoAsync(Place);
        await ann.Locator("#text").FillAsync("a: ann\nb: 1\n");
        await SaveAsync(bob, "a: 1\nb: bob\n");
        await ann.ReloadAsync();
        await ann.GetByRole(AriaRole.Button, new() { Name = "Restore it" }).ClickAsync();

        await ann.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();

        await Expect(ann.Locator("#text")).ToHaveValueAsync("a: ann\nb: bob\n");
    }

    [Fact]
    public async Task Text_sent_to_a_silent_server_is_there_when_the_server_answers_again()
    {
        const string Place = "apps/silent/dev/documents/application/edit";
        var page = await console.Chromium.OpenAsync(console.Address, expectsFailures: true);
        await page.GotoAsync(Place);
        await page.Locator("#text").FillAsync("a: 1\n");
        await page.RouteAsync("**/edit", static route => route.AbortAsync());
        var failed = new TaskCompletionSource();

        // The browser loads its own error page. A navigation before that would be interrupted by it.
        page.Load += (_, _) => failed.TrySetResult();
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await failed.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await page.UnrouteAllAsync();

        await page.GotoAsync(Place);
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore it" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("Saved as a draft");

        // The server has the text now, so the page no longer offers to restore it.
        await page.GotoAsync(Place);
        await Expect(page.Locator("#text")).ToHaveValueAsync("a: 1\n");
        await Expect(page.Locator(".offer")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_value_is_found_changed_and_published_without_a_mouse()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("");
        await page.Keyboard.PressAsync("/");
        await page.Keyboard.TypeAsync("discount orders/prod");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("td.key a")).ToContainTextAsync("Pricing:Discount");
        await PressAsync(page, "Pricing:Discount");
        await Expect(page.GetByLabel("Change Pricing:Discount")).ToBeVisibleAsync();
        await PressAsync(page, "Change Pricing:Discount");
        await Expect(page.Locator("#value")).ToBeFocusedAsync();
        await page.Keyboard.TypeAsync("0.33");
        await PressAsync(page, "Save draft");
        await Expect(page.Locator(".drafted")).ToContainTextAsync("0.33");
        await Expect(page.GetByLabel("Change Pricing:Discount")).ToBeFocusedAsync();
        await PressAsync(page, "draft");
        await Expect(page.Locator(".diff ins")).ToHaveTextAsync("0.33");
        await Expect(page.Locator("main")).ToBeFocusedAsync();
        await Expect(page.Locator("main")).ToHaveCSSAsync("outline-style", "none");
        await PressAsync(page, "Publish 1 change");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToContainTextAsync("Release");

        // Keyboard navigation continues at the answer.
        await Expect(page.Locator("main")).ToBeFocusedAsync();
    }

    /// <summary>
    /// With a slow connection to a busy cluster, the next change always arrives before the page does.
    /// </summary>
    [Fact]
    public async Task A_page_is_updated_although_changes_come_faster_than_pages()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.AddInitScriptAsync(
            """
            window.EventSource = class extends EventSource {
              constructor(url) { super(url); window.changes = this; }
            };
            const ask = window.fetch;
            window.fetch = async (url, options) => {
              const answer = await ask(url, options);
              window.changes.dispatchEvent(new Event("change"));
              options.signal.throwIfAborted();
              return answer;
            };
            """
        );
        await page.GotoAsync("apps");

        await page.Locator("[data-filter]").FillAsync("nothing-has-this");

        await Expect(page.Locator("#results")).ToContainTextAsync("No application matches");
        await page.CloseAsync();
    }

    [Fact]
    public async Task A_mistake_shows_while_it_is_typed()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/default/documents/application/edit");
        await page.Locator("#text").FillAsync("{\n  \"a\": 1,\n  \"a\": 2 }");
        await Expect(page.Locator("#checked")).ToContainTextAsync("Line 3");
        await page.Locator("#text").FillAsync("{ \"a\": 1 }");
        await Expect(page.Locator("#checked")).ToHaveTextAsync("");
    }

    /// <summary>Presses Tab until an element with this name has the focus, and then presses Enter.</summary>
    private static async Task PressAsync(IPage page, string name)
    {
        const int StepsMax = 80;
        const string Focused = "(document.activeElement.ariaLabel ?? document.activeElement.textContent).trim()";
        for (var steps = 0; await page.EvaluateAsync<string>(Focused) != name; steps++)
        {
            Assert.True(steps < StepsMax, $"The Tab key does not lead to '{name}'.");
            await page.Keyboard.PressAsync("Tab");
        }

        await page.Keyboard.PressAsync("Enter");
    }

    private static async Task SaveAsync(IPage page, string text)
    {
        await page.Locator("#text").FillAsync(text);
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("Saved as a draft");
        await page.GotoAsync(page.Url);
    }

    private static async Task SetAsync(IPage page, string value, string why)
    {
        await page.Locator("#value").FillAsync(value);
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await page.Locator("#message").FillAsync(why);
        await page.GetByRole(AriaRole.Button, new() { Name = "Publish 1 change" }).ClickAsync();
    }
}
