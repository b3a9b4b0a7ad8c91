using System.Net.Http.Json;
using System.Text;
using System.Text.RegularExpressions;
using Concord.Server.Hosting;
using Concord.Settings;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>Tests signing in, and what happens to a user's work when the session ends.</summary>
public sealed partial class SignInTests : IAsyncLifetime
{
    private const string Editor = "apps/orders/prod/documents/application/edit";

    private readonly ChromiumFixture _chromium = new();
    private ConcordServer? _server;

    public async ValueTask InitializeAsync()
    {
        _server = await ConcordServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
                BcryptCost = 4,
            }
        );
        using var http = new HttpClient { BaseAddress = _server.ClientUrls[0] };
        http.DefaultRequestHeaders.Add("Concord-Author", "maria");
        foreach (var application in new[] { "orders", "payments" })
        {
            using var document = new StringContent("Password: hunter2\n");
            using var put = await http.PutAsync(
                $"v1/apps/{application}/prod/configurations/application/draft?format=yaml",
                document
            );
            put.EnsureSuccessStatusCode();
            await PostAsync(
                http,
                "v1/releases",
                new { targets = new[] { new { application, environment = "prod" } }, author = "maria" }
            );
        }

        await PostAsync(http, "v3/auth/user/add", new { name = "root", password = "root" });
        await PostAsync(http, "v3/auth/user/grant", new { user = "root", role = "root" });
        await PostAsync(http, "v3/auth/user/add", new { name = "ann", password = "ann" });
        await PostAsync(http, "v3/auth/role/add", new { name = "orders" });
        foreach (var folder in new[] { "heads", "drafts" })
        {
            var perm = new
            {
                permType = "READWRITE",
                key = Bytes($"/concord/config/{folder}/orders/"),
                range_end = Bytes($"/concord/config/{folder}/orders0"),
            };
            await PostAsync(http, "v3/auth/role/grant", new { name = "orders", perm });
        }

        await PostAsync(http, "v3/auth/user/grant", new { user = "ann", role = "orders" });
        await PostAsync(http, "v3/auth/enable", new { });
        await _chromium.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _chromium.DisposeAsync();
        await (_server?.DisposeAsync() ?? default);
    }

    [Fact]
    public async Task A_text_outlives_the_session_of_its_writer()
    {
        var page = await OpenAsync(Editor);
        await page.Locator("#text").FillAsync("Password: better\n");
        await page.Context.ClearCookiesAsync(new() { NameRegex = Session() });
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("Your session has ended");
        await AccessibilityTests.CheckAsync(page, "session-ended");

        await SignInAsync(page);
        await Expect(page.Locator("main")).ToContainTextAsync("Password: better");
        await AccessibilityTests.CheckAsync(page, "kept");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send it again" }).ClickAsync();

        await Expect(page.Locator("main")).ToContainTextAsync("Saved as a draft");
        await Expect(page.Locator("#text")).ToHaveValueAsync("Password: better\n");

        // The server has the text, so the tab must not offer it again later.
        await WaitUntilLoadedAsync(page);
        Assert.DoesNotContain(
            "better",
            await page.EvaluateAsync<string>("JSON.stringify(sessionStorage)"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_user_without_a_permission_sees_who_can_grant_it()
    {
        var page = await OpenAsync("apps/payments/prod");

        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("You may not see this");
        await Expect(page.Locator("main")).ToContainTextAsync("This user can grant it: root");
        Assert.DoesNotContain("hunter2", await page.ContentAsync(), StringComparison.Ordinal);
        await AccessibilityTests.CheckAsync(page, "not-allowed");
    }

    [Fact]
    public async Task Typed_text_is_not_offered_to_the_next_user_who_signs_in()
    {
        var page = await OpenAsync(Editor);
        await page.Locator("#text").FillAsync("Password: of ann\n");
        await page.Locator("details.menu summary").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(page.Locator("#password")).ToBeVisibleAsync();
        await page.GotoAsync(Editor);
        await SignInAsync(page, "root");

        await Expect(page.Locator("#text")).ToHaveValueAsync("Password: hunter2\n");
        await Expect(page.Locator(".offer")).ToHaveCountAsync(0);
    }

    private async Task<IPage> OpenAsync(string place)
    {
        var page = await _chromium.OpenAsync(
            _server!.ClientUrls[0].GetLeftPart(UriPartial.Authority),
            expectsFailures: true
        );
        await page.GotoAsync(place);
        await SignInAsync(page);
        return page;
    }

    internal static async Task SignInAsync(IPage page, string user = "ann")
    {
        await page.Locator("#user").FillAsync(user);
        await page.Locator("#password").FillAsync(user);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(page.Locator("#password")).ToHaveCountAsync(0);
        await WaitUntilLoadedAsync(page);
    }

    /// <summary>This asks the page, because Playwright's own wait can miss the event.</summary>
    private static async Task WaitUntilLoadedAsync(IPage page) =>
        await page.EvaluateAsync(
                "document.readyState === 'complete' || new Promise(go => addEventListener('load', () => go()))"
            )
            .WaitAsync(TimeSpan.FromMinutes(1));

    private static async Task PostAsync(HttpClient http, string path, object body)
    {
        using var answer = await http.PostAsJsonAsync(path, body);
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync()}");
    }

    private static string Bytes(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    [GeneratedRegex("session")]
    private static partial Regex Session();
}
