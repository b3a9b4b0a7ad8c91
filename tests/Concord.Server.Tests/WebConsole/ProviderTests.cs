using System.Net;
using System.Net.Sockets;
using AngleSharp.Html.Dom;
using Concord.Protocol.Etcd;
using Concord.Server.WebConsole;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.WebConsole.Identity;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Concord.Tests.WebConsole;

/// <summary>Signing in with an external account, at a real provider.</summary>
public sealed class ProviderTests : IAsyncLifetime
{
    private const string Continue = "signin/provider?back=apps%2Fshop%2Fprod";

    private TestProvider _provider = null!;
    private AuthServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _provider = await TestProvider.StartAsync();
        _server = await StartAsync(_provider.Url);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task An_account_opens_the_page_that_was_asked_for_with_the_roles_of_its_groups()
    {
        using var ann = new Visitor(_server.Server);
        var page = await ann.OpenAsync("apps/shop/prod");
        Assert.Contains(page.Links.OfType<IHtmlAnchorElement>(), static link => link.GetAttribute("href") == Continue);

        page = await ann.OpenAsync(Continue);
        Assert.Equal("/console/apps/shop/prod", ann.Place.AbsolutePath);
        Assert.Contains("oidc:ann", page.QuerySelector("details.menu summary")!.TextContent, StringComparison.Ordinal);
        Assert.Equal(
            ["r"],
            (await _server.Auth(await _server.AsAsync("root")).UserGetAsync(new() { Name = "oidc:ann" })).Roles
        );

        await ann.SubmitAsync(page.Form("signout"));
        Assert.StartsWith("/console/signin", ann.Place.AbsolutePath, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_lost_the_group_loses_the_role_in_open_sessions_too()
    {
        using var ann = new Visitor(_server.Server);
        await ann.OpenAsync(Continue);
        _provider.Person = new("ann", "1", "others");

        using var again = new Visitor(_server.Server);
        var page = await again.OpenAsync(Continue, HttpStatusCode.Forbidden);

        Assert.Contains("--oidc-roles", page.QuerySelector("[role=alert]")!.TextContent, StringComparison.Ordinal);
        await ann.OpenAsync("apps/shop/prod", HttpStatusCode.Forbidden);
    }

    [Theory]
    [InlineData("""{"sub":"1","groups":[]}""", "None of your groups")]
    [InlineData("""{"sub":"1"}""", "did not send the claim 'groups'")]
    [InlineData("""{"sub":"1","_claim_names":{"groups":"src1"}}""", "too many groups")]
    public async Task Empty_missing_and_oversized_groups_are_told_apart(string userInfo, string expected)
    {
        _provider.UserInfo = userInfo;
        using var ann = new Visitor(_server.Server);

        var page = await ann.OpenAsync(Continue, HttpStatusCode.Forbidden);

        Assert.Contains(expected, page.QuerySelector("[role=alert]")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_stays_with_the_account_that_came_with_it()
    {
        using var ann = new Visitor(_server.Server);
        await ann.OpenAsync(Continue);
        _provider.Person = new("ann", "2", "shop");
        using var other = new Visitor(_server.Server);

        var page = await other.OpenAsync(Continue, HttpStatusCode.Forbidden);

        Assert.Contains("another account", page.QuerySelector("[role=alert]")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_provider_is_reported_and_passwords_still_work()
    {
        // Bound and not listening: nobody else gets the port, and connections are refused.
        using var nobody = new Socket(SocketType.Stream, ProtocolType.Tcp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var server = await StartAsync(new($"http://127.0.0.1:{((IPEndPoint)nobody.LocalEndPoint!).Port}"));
        using var root = new Visitor(server.Server);

        var page = await root.OpenAsync("signin/provider?back=apps", HttpStatusCode.ServiceUnavailable);

        Assert.StartsWith(
            "127.0.0.1 does not answer",
            page.QuerySelector("[role=alert]")!.TextContent,
            StringComparison.Ordinal
        );
        await root.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root")
        );
        Assert.Equal("/console/apps", root.Place.AbsolutePath);
    }

    [Fact]
    public async Task A_form_survives_the_end_of_the_session_and_can_be_sent_again()
    {
        using var ann = new Visitor(_server.Server);
        var page = await ann.OpenAsync("signin/provider?back=apps%2Fshop%2Fprod%2Fkey");
        foreach (
            var cookie in ann
                .Cookies.GetAllCookies()
                .Where(static one => one.Name.Contains("session", StringComparison.Ordinal))
        )
        {
            cookie.Expired = true;
        }

        page = await ann.SubmitAsync(
            page.Form("apps/shop/prod/key"),
            "Save draft",
            HttpStatusCode.Unauthorized,
            ("key", "Greeting"),
            ("value", "hello\nworld")
        );
        Assert.Equal("_blank", page.QuerySelector("a.primary")!.GetAttribute("target"));
        await ann.OpenAsync("signin/provider");
        page = await ann.SubmitAsync(page.Form("apps/shop/prod/key"), null, HttpStatusCode.Conflict);
        page = await ann.SubmitAsync(page.Form("apps/shop/prod/key"));

        Assert.Equal("/console/apps/shop/prod/changes", ann.Place.AbsolutePath);
        Assert.Equal("hello\nworld", page.QuerySelector(".diff ins")!.TextContent.Trim());
    }

    [Fact]
    public async Task A_long_answer_of_the_provider_fails_the_sign_in()
    {
        _provider.Person = new("ann", "1", "shop", new string('g', ProviderSettings.AnswerBytesMax));
        using var ann = new Visitor(_server.Server);

        await ann.OpenAsync(Continue, HttpStatusCode.Unauthorized);
    }

    [Fact]
    public void The_connections_to_the_provider_are_limited()
    {
        var services = new ServiceCollection().AddLogging();
        IdentityProvider.AddTo(services, new(_provider.Url, "c", static () => "s", [], "name", "groups", null));
        services.AddDataProtection().UseEphemeralDataProtectionProvider();
        using var built = services.BuildServiceProvider();

        var options = built.GetRequiredService<IOptionsMonitor<OpenIdConnectOptions>>().Get("provider");

        Assert.Equal(
            ProviderSettings.ConnectionsMax,
            Assert.IsType<SocketsHttpHandler>(options.BackchannelHttpHandler).MaxConnectionsPerServer
        );
    }

    [Fact]
    public async Task A_sign_in_asks_the_provider_before_the_waiting_ones_of_a_busy_address()
    {
        var places = _server.Server.Services.ConsoleServer().SignIns;
        for (var i = 0; i < ProviderSettings.ConnectionsMax; i++)
        {
            await places.OccupyAsync("other", default);
        }

        Task[] crowd = [.. Enumerable.Range(0, 100).Select(_ => places.OccupyAsync("other", default))];
        using var ann = new Visitor(_server.Server);
        var signIn = ann.OpenAsync(Continue);
        foreach (var step in (string[])["the sign-in begins", "the browser comes back"])
        {
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || signIn.IsCompleted, step);
            Assert.False(signIn.IsCompleted);
            places.Vacate();
            places.Vacate();
        }

        await signIn;

        Assert.Equal("/console/apps/shop/prod", ann.Place.AbsolutePath);
        await crowd[1].WaitAsync(Wait.Bound);
    }

    /// <summary>Starts a server with a setting in shop/prod, which the role r may change.</summary>
    private async Task<AuthServer> StartAsync(Uri issuer)
    {
        var server = await AuthServer.EnabledAsync(options =>
            options with
            {
                Oidc = new()
                {
                    Issuer = issuer,
                    ClientId = TestProvider.ClientId,
                    ClientSecretFile = _provider.SecretFile,
                    Roles = [("shop", "r")],
                },
            }
        );
        await RightsTests.GrantAsync(server, Permission.Types.Type.Read, "/concord/config/heads/shop/");
        await RightsTests.GrantAsync(server, Permission.Types.Type.Readwrite, "/concord/config/drafts/shop/");
        using var root = await RightsTests.SignedInAsync(server, "root");
        await RightsTests.SetAsync(root, "shop", "Price", "1");
        return server;
    }
}
