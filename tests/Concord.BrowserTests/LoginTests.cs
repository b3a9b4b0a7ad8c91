using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Cli;
using Concord.Tests.Mirrors;
using Concord.Tests.Rules;
using Concord.Tests.Secrets;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>
/// A person signs in to the command line through single sign-on. The command talks to one member, and the browser to
/// another.
/// </summary>
public sealed partial class LoginTests : IAsyncLifetime
{
    private readonly ChromiumFixture _chromium = new();
    private readonly TemporaryDirectory _home = new();
    private readonly List<ConcordServer> _members = [];
    private readonly Uri _console = new($"http://127.0.0.1:{ReservedPorts.Next()}/console/");

    private CliStart Desk =>
        new()
        {
            Endpoint = "",
            Time = TimeProvider.System,
            Stop = TestContext.Current.CancellationToken,
            Variables = new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = _home.Path },
        };

    public ValueTask InitializeAsync() => _chromium.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _chromium.DisposeAsync();
        await Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask()));
        _home.Dispose();
    }

    [Fact]
    public async Task A_person_signs_in_through_a_real_provider_and_handles_the_incident_under_their_name()
    {
        await using var vault = await RealVault.StartAsync();
        using var provider = new VaultProvider(vault);
        await StartClusterAsync(provider);
        var guide = Guide();
        var admin = Desk with { Endpoint = Url(2) };

        // The guide counts from the sample release of a development server.
        await RunAsync(admin, "concord config put sample/dev greeting=hello");
        await RunAsync(admin, "concord config publish sample/dev -m Sample");
        foreach (var command in guide[0])
        {
            await RunAsync(admin, command);
        }

        await RunAsync(admin, "concord role add on-call --template on-call");
        await RunAsync(admin, "concord role grant-config on-call read-secrets shop");
        await RunAsync(admin, "echo root | concord auth enable --root-password -");

        var (login, link, code) = await StartLoginAsync();
        var page = await _chromium.OpenAsync(Url(1));
        await page.GotoAsync(link);
        var asked = await page.RunAndWaitForRequestAsync(
            () => page.GetByRole(AriaRole.Link, new() { Name = "Continue with" }).ClickAsync(),
            static request => request.Url.Contains("/authorize?", StringComparison.Ordinal)
        );

        // Playwright's own wait for a navigation can miss the event.
        await Expect(page).ToHaveURLAsync(new Regex("^" + Regex.Escape(vault.Address.AbsoluteUri)));
        await page.GotoAsync(await provider.AuthorizeAsync(new(asked.Url)));
        await Expect(page.Locator("dd")).ToHaveTextAsync(["ada@desk", "127.0.0.1", "oidc:maria"]);
        await AccessibilityTests.CheckAsync(page, "login");

        await ConfirmAsync(page, "BBBB-BBBB");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("The code is wrong");
        await page.EvaluateAsync("document.querySelector('.sign-in [name=_form]').value = 'forged'");
        await ConfirmAsync(page, code);
        await Expect(page.Locator("main")).ToContainTextAsync("nothing was saved");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send it again" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("The code is wrong");
        await AccessibilityTests.CheckAsync(page, "login-wrong");
        Assert.False(login.IsCompleted);

        await ConfirmAsync(page, code);
        await Expect(page.Locator("h1")).ToHaveTextAsync("The command line is signed in");
        await page.ReloadAsync();
        await Expect(page.Locator("h1")).ToHaveTextAsync("The command line is signed in");
        await AccessibilityTests.CheckAsync(page, "login-done");
        Assert.StartsWith("Signed in as oidc:maria", (await login).Out, StringComparison.Ordinal);
        await page.GotoAsync(link);
        await Expect(page.Locator("main")).ToContainTextAsync("This link has been used already");

        Assert.Equal("oidc:maria, roles: on-call, context: prod\n", await RunAsync(admin, "concord whoami"));
        foreach (var command in guide.Skip(1).SelectMany(static block => block))
        {
            await RunAsync(Desk, command);
        }

        var audit = JsonNode.Parse(await RunAsync(admin, "concord audit list --user root:root -o json"))!;
        var actions = audit["entries"]!
            .AsArray()
            .Where(static one => (string?)one!["user"] == "oidc:maria")
            .Select(static one => (string)one!["action"]!);
        Assert.Superset(
            new HashSet<string> { "session.start", "rollout.abort", "release.emergency" },
            actions.ToHashSet()
        );

        (login, link, _) = await StartLoginAsync();
        await page.GotoAsync(link);
        await page.GetByRole(AriaRole.Button, new() { Name = "Deny" }).ClickAsync();
        Assert.Contains("The request was denied", (await login).Error, StringComparison.Ordinal);
    }

    /// <summary>The commands of each block of the incident guide. The first block creates the situation.</summary>
    private static List<List<string>> Guide() =>
        [
            .. Block()
                .Matches(File.ReadAllText(Repository.PathOf("docs/configure/incident.md")))
                .Select(static block =>
                    Command().Matches(block.Value).Select(static line => line.Groups[1].Value).ToList()
                )
                .Where(static block => block.Count > 0),
        ];

    private static async Task<string> RunAsync(CliStart start, string line)
    {
        var words = Word().Matches(line).Select(static word => word.Value.Trim('\'')).ToList();
        var input = words[0] == "echo" ? Encoding.UTF8.GetBytes(words[1] + "\n") : [];
        var run = await (start with { Input = input }).RunAsync([
            .. words.Skip(words.IndexOf("concord") + 1),
            "--timeout",
            "50",
        ]);
        Assert.True(run.ExitCode == 0, $"{line}: {run}");
        return run.Out;
    }

    private static async Task ConfirmAsync(IPage page, string code)
    {
        await page.GetByLabel("Code from your terminal").FillAsync(code);
        await page.GetByRole(AriaRole.Button, new() { Name = "Confirm" }).ClickAsync();
    }

    private async Task<(Task<CliRun> Run, string Link, string Code)> StartLoginAsync()
    {
        var opened = new TaskCompletionSource<(Uri Link, string Printed)>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var terminal = Desk with
        {
            IsTerminal = true,
            NoColor = true,
            Browser = (link, printed) => opened.SetResult((link, printed)),
        };
        var run = terminal.RunAsync(
            "login",
            "--endpoints",
            $"{Url(0)},{Url(2)}",
            "--context",
            "prod",
            "--timeout",
            "50"
        );
        if (await Task.WhenAny(run, opened.Task) == run)
        {
            Assert.Fail($"{await run}");
        }

        var shown = await opened.Task;
        return (run, shown.Link.AbsoluteUri, shown.Printed.TrimEnd()[^9..]);
    }

    private string Url(int member) => _members[member].ClientUrls[0].GetLeftPart(UriPartial.Authority);

    private async Task StartClusterAsync(VaultProvider provider)
    {
        var (id, secret) = await provider.RegisterAsync(new(_console, "signin/answer"));
        var peers = Enumerable
            .Range(0, 3)
            .Select(static index => new InitialMember($"n{index}", [new($"http://127.0.0.1:{ReservedPorts.Next()}")]))
            .ToList();
        var common = new ServerOptions
        {
            HasPeerPort = true,
            InitialCluster = peers,
            LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
            BcryptCost = 4,
            Secrets = new()
            {
                Key = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)),
            },
            Oidc = new()
            {
                Issuer = provider.Issuer,
                ClientId = id,
                ClientSecretFile = _home.Write("client-secret", secret),
                Scopes = ["openid", "profile"],
                Roles = [("on-call", "on-call")],
                Console = _console,
            },
        };
        var starts = peers.Select(peer =>
            ConcordServer.StartAsync(
                common with
                {
                    Name = peer.Name,
                    ListenClientUrls = [new($"http://127.0.0.1:{(peer.Name == "n1" ? _console.Port : 0)}")],
                    ListenPeerUrls = peer.PeerUrls,
                    InitialAdvertisePeerUrls = peer.PeerUrls,
                }
            )
        );
        _members.AddRange(await Task.WhenAll(starts));
    }

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^(?:\$ )?((?:echo|concord) .*)$", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
