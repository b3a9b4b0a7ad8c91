using System.Globalization;
using System.Net;
using Concord.Tests.Approvals;
using Concord.Tests.Configs;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>A team changes production in the console, where that needs an approval.</summary>
public sealed class SafeChangeTests : IAsyncLifetime
{
    private readonly ChromiumFixture _chromium = new();
    private Team _team = null!;

    public async ValueTask InitializeAsync()
    {
        _team = await Team.StartAsync(static options =>
            options with
            {
                CheckPrivateTargets = [IPNetwork.Parse("127.0.0.0/8")],
            }
        );
        await _chromium.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _chromium.DisposeAsync();
        await _team.DisposeAsync();
    }

    [Fact]
    public async Task Of_three_approved_rollouts_the_good_one_completes_and_the_bad_ones_take_themselves_back()
    {
        var (eve, max) = (await SignInAsync("eve"), await SignInAsync("max"));
        await _team.OkAsync(
            "root",
            "config put orders/prod mode=first",
            "config publish orders/prod -m m --emergency Set-up",
            "policy set */prod --strategy quick"
        );
        await using var fleet = new SampleFleet("orders", _ =>
            new() { Endpoints = [new(_team.Server.Url)], Credentials = new("root", "root") }
        );
        await fleet.AddAsync(10);

        await RollOutAsync("good", "completed");
        await fleet.UntilAsync(10, "good");
        foreach (
            var (mode, reason) in new[]
            {
                ("invalid", "mode must not be invalid"),
                ("unhealthy", "1 of 1 canary became unhealthy"),
            }
        )
        {
            await RollOutAsync(mode, "aborted");
            await ShowsAsync(max, reason);
            await fleet.UntilAsync(10, "good");
            Assert.Single(fleet.Instances, one => one.Received.Contains(mode));
        }

        await AccessibilityTests.CheckAsync(max, "rollout-aborted");

        async Task RollOutAsync(string mode, string outcome)
        {
            await EditAsync(eve, mode);
            await Expect(eve.Locator("main")).Not.ToContainTextAsync("denied");
            await ClickAsync(eve, "Request review");
            await ShowsAsync(eve, "Timeline");
            await Expect(Button(eve, "Approve")).ToHaveCountAsync(0);

            await max.GotoAsync("reviews");
            await max.GetByRole(AriaRole.Link, new() { Name = $"Try {mode}" }).ClickAsync();
            await ShowsAsync(max, "0 of 1 approval");
            await Expect(Button(max, "Start the rollout")).ToHaveCountAsync(0);
            await ClickAsync(max, "Approve");
            await ClickAsync(max, "Start the rollout");
            await Expect(max.Locator("h1")).ToContainTextAsync(outcome, new() { Timeout = 120_000 });
        }
    }

    [Fact]
    public async Task An_edit_voids_an_approval_and_an_emergency_stays_marked()
    {
        var (sam, amy) = (await SignInAsync("sam"), await SignInAsync("amy"));
        await EditAsync(sam, "one");
        await ClickAsync(sam, "Request review");
        await sam.Locator("#at")
            .FillAsync(FormattableString.Invariant($"{DateTime.UtcNow.AddDays(2):yyyy-MM-dd}T06:00"));
        await ClickAsync(sam, "Schedule");
        await ShowsAsync(sam, "It is scheduled for");
        await amy.GotoAsync("reviews");
        await AccessibilityTests.CheckAsync(amy, "reviews");
        var stale = await amy.Context.NewPageAsync();
        await stale.GotoAsync("reviews/1");
        await amy.GotoAsync("reviews/1");
        await amy.Locator("#comment").FillAsync("<b>Fine</b>");
        await ClickAsync(amy, "Approve");
        await ShowsAsync(amy, "1 of 1 approval");
        await Expect(amy.GetByRole(AriaRole.Button, new() { Name = "Approve" })).ToHaveCountAsync(0);

        await EditAsync(sam, "two", isScheduled: true);
        await ShowsAsync(sam, "0 of 1 approval");
        await ClickAsync(stale, "Approve");
        await ShowsAsync(stale, "no longer the one that was shown");
        await ShowsAsync(stale, "<b>Fine</b>");
        await AccessibilityTests.CheckAsync(stale, "review");

        await sam.GetByText("This is an emergency").ClickAsync();
        await sam.Locator("#reason").FillAsync("Checkout is down");
        await AccessibilityTests.CheckAsync(sam, "emergency");
        await ClickAsync(sam, "Skip the policies and publish");
        await ShowsAsync(sam, "has skipped the policies: Checkout is down");
        await sam.GotoAsync("releases/1/rollback?app=orders&env=prod");
        await ClickAsync(sam, "Request review");
        await ShowsAsync(sam, "A rollback to release 1");
        await AccessibilityTests.CheckAsync(sam, "review-of-rollback");
    }

    [Fact]
    public async Task A_schedule_is_in_local_time_in_summer_and_in_winter()
    {
        var sam = await SignInAsync("sam", "Europe/Berlin");
        await EditAsync(sam, "one");
        await ClickAsync(sam, "Request review");
        await ShowsAsync(sam, "Time in Europe/Berlin");
        await sam.Locator("#at").FillAsync("2027-03-28T02:30");
        await Expect(sam.Locator("#at:invalid")).ToHaveCountAsync(1);

        foreach (var (month, utc) in new[] { (1, "05:00"), (7, "04:00") })
        {
            var day = Enumerable
                .Range(2, 360)
                .Select(static days => DateTime.UtcNow.AddDays(days))
                .First(one => one.Month == month)
                .ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
            await sam.Locator("#at").FillAsync($"{day}T06:00");
            await sam.Locator("#release button").ClickAsync();
            await Expect(sam.Locator(".note time")).ToHaveAttributeAsync("datetime", $"{day}T{utc}:00Z");
            await Expect(sam.Locator(".timeline p time").Last).ToContainTextAsync("06:00");
        }
    }

    [Fact]
    public async Task A_policy_and_a_review_set_the_steps_and_times_of_a_rollout()
    {
        var root = await SignInAsync("root");
        await root.GotoAsync("policies?edit=*/prod");
        await root.GetByText("Steps and times").ClickAsync();
        await root.Locator("#steps").FillAsync("5, 25");
        await root.Locator("#gate-timeout").FillAsync("900");
        await ClickAsync(root, "Save the policy");
        await ShowsAsync(root, "requires none");
        await root.Locator("#strategy").SelectOptionAsync("canary");
        await ClickAsync(root, "Save the policy");
        await ShowsAsync(root, "canary (steps 5%,25%,100%, gate timeout 900 s)");
        await root.GotoAsync("policies?edit=*/prod");
        await AccessibilityTests.CheckAsync(root, "policy-with-rollout");

        await _team.OkAsync("eve", "config put orders/prod limit=4");
        await root.GotoAsync($"reviews/{await _team.ApproveAsync()}");
        await root.GetByText("Steps and times").ClickAsync();
        await root.Locator("#bake").FillAsync("1200");
        await AccessibilityTests.CheckAsync(root, "review-with-rollout");
        await ClickAsync(root, "Start the rollout");
        await ShowsAsync(root, "25%");

        var (_, rollout) = await _team.RestAsync("root", "GET", "/v1/rollouts/4");
        Assert.Contains("\"bakeMs\":1200000,\"timeoutMs\":900000", rollout, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Root_sets_a_policy_and_sees_why_a_delivery_fails()
    {
        var root = await SignInAsync("root");
        await root.GotoAsync("policies?edit=*/prod");
        await root.Locator("#freezes").FillAsync("Friday");
        await ClickAsync(root, "Save the policy");
        await ShowsAsync(root, "is not a freeze window");
        await root.Locator("#freezes").FillAsync("Fri 16:00..Mon 08:00");
        await ClickAsync(root, "Save the policy");
        await ShowsAsync(root, "Fri 16:00..Mon 08:00 (UTC)");
        await AccessibilityTests.CheckAsync(root, "policies");

        await root.GotoAsync("webhooks");
        await root.Locator("#name").FillAsync("chat");
        await root.Locator("#url").FillAsync($"{_team.Server.Url}/nothing");
        await ClickAsync(root, "Add the webhook");
        await ShowsAsync(root, "whsec_");
        await AccessibilityTests.CheckAsync(root, "webhooks");
        await root.GotoAsync("webhooks/chat");
        await ClickAsync(root, "Send a test event");
        await ShowsAsync(root, "HTTP 4");
        await AccessibilityTests.CheckAsync(root, "deliveries");
    }

    /// <summary>Saves a draft, and ends on the page of the changes with a message typed.</summary>
    private static async Task EditAsync(IPage page, string mode, bool isScheduled = false)
    {
        await page.GotoAsync("apps/orders/prod/documents/application/edit");
        await page.Locator("#text").FillAsync($"limit=3\nmode={mode}\n");
        await ClickAsync(page, "Save draft");
        await ShowsAsync(page, "Saved as a draft");
        await page.GotoAsync("apps/orders/prod/changes");
        if (isScheduled)
        {
            // A scheduled change is published earlier only if somebody ticks it.
            foreach (var box in await page.GetByRole(AriaRole.Checkbox).AllAsync())
            {
                await box.CheckAsync();
            }

            await ClickAsync(page, "Preview the ticked changes");
        }

        await page.Locator("#message").FillAsync($"Try {mode}");
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });

    private static Task ClickAsync(IPage page, string name) => Button(page, name).ClickAsync();

    private static Task ShowsAsync(IPage page, string text) => Expect(page.Locator("main")).ToContainTextAsync(text);

    private async Task<IPage> SignInAsync(string user, string timeZone = "UTC")
    {
        var page = await _chromium.OpenAsync(_team.Server.Url, timeZone: timeZone);
        await page.GotoAsync("reviews");
        await page.Locator("#user").FillAsync(user);
        await page.Locator("#password").FillAsync(user);
        await ClickAsync(page, "Sign in");
        await ShowsAsync(page, "Open reviews");
        return page;
    }
}
