using System.CommandLine.Parsing;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>
/// A developer, an approver and on-call, with 40 applications that import platform. Production needs an approval. Each
/// job begins on the home page, and has a budget of clicks. Typing is free.
/// </summary>
public sealed class IncidentTests : IAsyncLifetime
{
    private static readonly string[] Applications =
    [
        .. from area in (string[])["checkout", "orders", "payments", "search", "shipping", "stock", "tax", "users"]
        from part in (string[])["", "-api", "-events", "-jobs", "-web"]
        select area + part,
    ];

    private readonly ChromiumFixture _chromium = new();
    private readonly List<SampleFleet> _fleets = [];
    private AuthServer _server = null!;
    private int _clicks;

    public async ValueTask InitializeAsync()
    {
        await _chromium.InitializeAsync();
        _server = await AuthServer.EnabledAsync();
        var configs = new Configs.ConfigsClient(await _server.AsAsync("root"));
        var first = new PublishRequest { Message = "First settings" };
        await PutAsync("platform", "default", "application", "Redis: {Host: redis.internal}");
        await PutAsync("platform", "prod", "application", "Http: {Retries: 3}");
        foreach (var application in Applications)
        {
            await PutAsync(application, "default", "imports", "- platform");
            await PutAsync(application, "dev", "application", "mode: old\nPool: {Max: 9, Min: 2, Wait: 5}");
            await PutAsync(application, "staging", "application", "mode: old\nPool: {Max: 9, Min: 2, Wait: 5}");
            await PutAsync(application, "prod", "application", "mode: old\nPool: {Max: 4, Min: 1, Wait: 1}");
        }

        await configs.PublishAsync(first);
        await RunAsync(
            "flag on checkout/prod new-payment-flow",
            "flag on checkout/dev new-payment-flow",
            "flag on orders/prod express-returns --percent 10",
            "policy set */prod --approvals 1"
        );
        foreach (
            var (user, job) in ((string, string)[])[("dana", "developer"), ("amir", "approver"), ("olga", "on-call")]
        )
        {
            await RunAsync($"role add {job} --template {job}", $"user add {user}:{user} --role {job}");
        }

        foreach (var application in (string[])["checkout", "orders", "payments"])
        {
            _fleets.Add(
                new(application, _ =>
                    TestClients.Options(new Uri(_server.Url)) with
                    {
                        Credentials = new("root", "root"),
                    }
                )
            );
            await _fleets[^1].AddAsync(3);
        }

        async Task PutAsync(string application, string environment, string name, string yaml)
        {
            var id = new ConfigurationId
            {
                Application = application,
                Environment = environment,
                Name = name,
            };
            await configs.PutDraftAsync(
                new()
                {
                    Id = id,
                    Document = new() { Format = Format.Yaml, Content = yaml },
                }
            );
            first.Targets.Add(new Target { Application = application, Environment = environment });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _chromium.DisposeAsync();
        await Task.WhenAll(_fleets.Select(static one => one.DisposeAsync().AsTask()));
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Three_roles_handle_an_incident_within_their_clicks()
    {
        var (dana, amir, olga) = (await SignInAsync("dana"), await SignInAsync("amir"), await SignInAsync("olga"));

        await JobAsync(dana, "edit a value and publish it to dev", 4, async () =>
        {
            await FindAsync(dana, "orders/dev", "orders/dev application");
            await ClickAsync(dana.GetByLabel("Change Pool:Max"));
            await dana.Locator("#value").FillAsync("12");
            await dana.Locator("#value").PressAsync("Enter");
            await ClickAsync(Link(dana, "Review and publish"));
            await dana.Locator("#message").FillAsync("A larger pool");
            await ClickAsync(Button(dana, "Publish 1 change"));
            await Expect(dana.Locator("h1")).ToHaveTextAsync("Release 5");
        });

        await RunAsAsync(
            "dana",
            "config put platform/prod Http:Retries=8",
            "review request platform/prod -m \"More retries\""
        );
        await JobAsync(amir, "approve and start a canary", 3, async () =>
        {
            await Expect(amir.Locator("h1")).ToHaveTextAsync("1 review waiting for you");
            await ClickAsync(amir.Locator("#mine").GetByRole(AriaRole.Link, new() { Name = "Review 1" }));
            await Expect(amir.Locator("main .note"))
                .ToHaveTextAsync([new System.Text.RegularExpressions.Regex("41 environments have 0 of 1 approval")]);
            await AccessibilityTests.CheckAsync(amir, "incident-review");
            await ClickAsync(Button(amir, "Approve"));
            await ClickAsync(Button(amir, "Start a canary"));
            await Expect(amir.GetByLabel("Canaries", new() { Exact = true }).Locator("tbody tr")).ToHaveCountAsync(1);
            await Expect(amir.Locator(".gates li")).ToHaveCountAsync(4);
            await AccessibilityTests.CheckAsync(amir, "incident-rollout");
        });

        await JobAsync(olga, "kill a flag under a policy and during a rollout", 3, async () =>
        {
            await Expect(olga.Locator("h1")).ToHaveTextAsync("1 rollout in progress");
            await ClickAsync(Link(olga, "Flags"));
            await Expect(olga.Locator("h1")).ToHaveTextAsync("Flags");
            await AccessibilityTests.CheckAsync(olga, "incident-flags");
            await ClickAsync(olga.GetByLabel("Turn new-payment-flow off in checkout/prod"));
            await olga.Locator("#reason").FillAsync("Cards are charged twice");
            await AccessibilityTests.CheckAsync(olga, "incident-switch");
            await ClickAsync(Button(olga, "Turn off now"));
            await Expect(olga.Locator("main")).ToContainTextAsync("Release 7 is published");
            await Expect(olga.Locator("#going")).ToContainTextAsync("Rollout 6 is running in platform/prod: 1 of 9");
            await AccessibilityTests.CheckAsync(olga, "incident-environment");
        });

        await JobAsync(dana, "ask for a flag to be turned off", 3, async () =>
        {
            await ClickAsync(Link(dana, "Flags"));
            await ClickAsync(dana.GetByLabel("Turn express-returns off in orders/prod"));
            await dana.Locator("#reason").FillAsync("The trial is over");
            await Expect(Button(dana, "Turn off now")).ToHaveCountAsync(0);
            await ClickAsync(Button(dana, "Request review"));
            await Expect(dana.Locator("h1")).ToHaveTextAsync("Review 2");
        });

        if (Pictures.Folder.Length > 0)
        {
            await amir.GotoAsync("");
            await Pictures.ShootAsync(amir, "home", 790);
        }

        await RunAsAsync("olga", "config put payments/prod mode=invalid");
        await RunAsAsync("olga", "rollout abort 6 -m \"Retries overload the bank\"");
        await RunAsAsync("olga", "config publish payments/prod -m \"Strict mode\" --emergency \"Fraud wave\"");
        await JobAsync(olga, "ask the instances to try again", 1, async () =>
        {
            await ClickAsync(Button(olga, "Try again"));
            await Expect(olga.Locator("main")).ToContainTextAsync("Asked 3 instances to try again");
            await Wait.UntilAsync(
                () => _fleets[2].Instances.All(static one => one.Received.Count(static mode => mode == "invalid") == 2),
                "each has tried once more"
            );
        });
        await JobAsync(olga, "see the changes of the last hour", 1, async () =>
        {
            await Expect(olga.Locator("#now")).ToContainTextAsync("3 instances rejected release 9");
            await AccessibilityTests.CheckAsync(olga, "incident-home");
            await ClickAsync(Link(olga, "Last hour"));
            await Expect(olga.Locator("#results .change").First).ToContainTextAsync("0 of 3 applied");
            await Expect(olga.Locator("#results .keys li").First)
                .ToHaveTextAsync("mode old → invalid", new() { UseInnerText = true });
            await AccessibilityTests.CheckAsync(olga, "incident-changes");
        });
        await TourAsync(olga);

        await JobAsync(olga, "undo the newest release", 3, async () =>
        {
            await ClickAsync(Link(olga, "Release 9"));
            await ClickAsync(Link(olga, "Undo this release…"));
            await olga.Locator("#message").FillAsync("Instances reject it");
            await ClickAsync(olga.Locator("main button.primary"));
            await Expect(olga.Locator("#instances")).ToContainTextAsync("all 3 instances up to date");
        });

        await JobAsync(dana, "edit an aborted rollout", 2, async () =>
        {
            await ClickAsync(Link(dana, "Rollout 6 was aborted"));
            await ClickAsync(Button(dana, "Edit and retry"));
            await Expect(dana.Locator(".drafted")).ToContainTextAsync("8");
        });

        await JobAsync(dana, "promote three keys and request a review", 7, async () =>
        {
            await ClickAsync(Link(dana, "Applications"));
            await ClickAsync(Link(dana, "stock"));
            await ClickAsync(dana.Locator("[data-select-all]"));
            await dana.Locator("select[name=from]").SelectOptionAsync("staging");
            await dana.Locator("select[name=to]").SelectOptionAsync("prod");
            _clicks++;
            await ClickAsync(Button(dana, "Promote…"));
            await ClickAsync(Button(dana, "Save draft"));
            await ClickAsync(Button(dana, "Request review"));
            await Expect(dana.Locator(".preview tbody tr")).ToHaveCountAsync(3);
        });
    }

    private static ILocator Link(IPage page, string name) =>
        page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    private static ILocator Button(IPage page, string name) =>
        page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>The other answers, while instances are in trouble.</summary>
    private static async Task TourAsync(IPage page)
    {
        await page.GotoAsync("apps");
        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(41);
        await Expect(page.Locator("thead .env")).ToHaveTextAsync(["default", "dev", "staging", "prod"]);
        await AccessibilityTests.CheckAsync(page, "incident-applications");
        await page.GotoAsync("instances");
        await AccessibilityTests.CheckAsync(page, "incident-instances");
        await page.GetByLabel("Behind only").CheckAsync();
        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(3);
        await page.GotoAsync("apps/platform/prod/uses?key=Redis:Host");
        await Expect(page.Locator("#results > p"))
            .ToContainTextAsync("41 environments of 41 applications, with 9 instances");
        await AccessibilityTests.CheckAsync(page, "incident-uses");
        await page.GotoAsync("cluster");
        await Expect(page.Locator(".sections a")).ToHaveCountAsync(0);
        foreach (
            var (text, hit) in ((string, string)[])
                [
                    ("payments-1", "host of"),
                    ("strict", "Release 9"),
                    ("Retries", "Http:Retries = 3"),
                    ("payment", "flag of checkout"),
                ]
        )
        {
            await page.Locator("#find").FillAsync(text);
            await Expect(page.Locator("#palette")).ToContainTextAsync(hit);
        }

        await AccessibilityTests.CheckAsync(page, "incident-palette");
    }

    private async Task FindAsync(IPage page, string text, string hit)
    {
        await page.Keyboard.PressAsync("Control+k");
        await page.Keyboard.TypeAsync(text);
        await ClickAsync(Link(page, hit));
    }

    private async Task JobAsync(IPage page, string job, int budget, Func<Task> work)
    {
        await page.GotoAsync("");
        _clicks = 0;
        await work();
        Assert.True(_clicks <= budget, $"It takes {_clicks} clicks to {job}.");
    }

    private Task ClickAsync(ILocator control)
    {
        _clicks++;
        return control.ClickAsync();
    }

    private async Task<IPage> SignInAsync(string user)
    {
        var page = await _chromium.OpenAsync(_server.Url);
        await page.GotoAsync("");
        await SignInTests.SignInAsync(page, user);
        return page;
    }

    private Task RunAsync(params string[] commands) => RunAsAsync("root", commands);

    private async Task RunAsAsync(string user, params string[] commands)
    {
        var start = new CliStart
        {
            Endpoint = _server.Url,
            Time = TimeProvider.System,
            Variables = new Dictionary<string, string> { ["CONCORD_USER"] = $"{user}:{user}" },
        };
        foreach (var command in commands)
        {
            var run = await start.RunAsync([.. CommandLineParser.SplitCommandLine(command)]);
            Assert.True(run.ExitCode == 0, $"{command}: {run.Error}");
        }
    }
}
