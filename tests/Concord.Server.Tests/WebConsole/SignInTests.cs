using System.Net;
using AngleSharp.Html.Dom;
using Concord.Server.WebConsole;
using Concord.Tests.Auth;
using Concord.Tests.Tls;

namespace Concord.Tests.WebConsole;

/// <summary>Tests who may see pages, and that the console and the API do not accept each other's credentials.</summary>
public sealed class SignInTests
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a%0Ab")]
    [InlineData("a%00b")]
    [InlineData("%C3%A4")]
    public async Task A_malformed_session_ends_no_watch_of_the_JSON_gateway(string session)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = server.Server.ClientUrls[0] };
        using var watch = new HttpRequestMessage(HttpMethod.Post, "/v3/watch")
        {
            Content = new StringContent("""{"create_request":{"key":"YQ=="}}"""),
        };
        using var watching = await http.SendAsync(watch, HttpCompletionOption.ResponseHeadersRead, _cancellation);
        using var lines = new StreamReader(await watching.Content.ReadAsStreamAsync(_cancellation));
        await lines.ReadLineAsync(_cancellation);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/console/keys");
        var cluster = server.Server.Services.ConsoleServer().ClusterId;
        request.Headers.Add("Cookie", $"concord-session-{cluster}={session}");

        using var page = await http.SendAsync(request, _cancellation);
        await server.Kv(server.Anonymous).PutAsync(new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") });

        Assert.Contains("\"events\"", await lines.ReadLineAsync(_cancellation), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
    }

    [Fact]
    public async Task The_first_sign_in_works_in_a_full_store()
    {
        await using var server = await AuthServer.EnabledAsync();
        server.Server.Replica.RefusesGrowth = true;
        using var visitor = new Visitor(server.Server);
        var form = (await visitor.OpenAsync("apps")).Form("signin");

        await visitor.SubmitAsync(form, "Sign in", HttpStatusCode.OK, ("user", "root"), ("password", "root"));

        Assert.EndsWith("/apps", visitor.Place.AbsolutePath, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_of_a_form_waits_while_pages_are_rendered()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var visitor = new Visitor(server.Server);
        var page = await visitor.OpenAsync("apps");
        var places = server.Server.Services.ConsoleServer().Rendering;
        using (var others = new CancellationTokenSource())
        {
            while (places.OccupyAsync("others", others.Token).IsCompleted) { }

            await others.CancelAsync();
        }

        var sent = visitor.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root")
        );
        await Client.Wait.UntilAsync(() => places.HasWaitingBesides("others"), "the form waits");

        Assert.DoesNotContain(visitor.Cookies.GetAllCookies(), static one =>
            one.Name.Contains("session", StringComparison.Ordinal)
        );
        places.Vacate();
        await sent;
    }

    [Fact]
    public async Task Signing_in_leads_to_the_requested_page()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var visitor = new Visitor(server.Server);

        var page = await visitor.OpenAsync("apps?q=x");
        Assert.Equal("/console/signin?back=apps%3Fq%3Dx", visitor.Place.PathAndQuery);
        page = await visitor.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.Unauthorized,
            ("user", "root"),
            ("password", "wrong")
        );
        Assert.Equal("The user name or the password is wrong.", page.QuerySelector("[role=alert]")!.TextContent);
        await visitor.SubmitAsync(page.Form("signin"), "Sign in", HttpStatusCode.OK, ("password", "root"));
        Assert.Equal("/console/apps?q=x", visitor.Place.PathAndQuery);

        var cookie = Assert.Single(visitor.Cookies.GetAllCookies(), one =>
            one.Name.Contains("session", StringComparison.Ordinal)
        );
        Assert.True(cookie.HttpOnly);
        using var http = new HttpClient { BaseAddress = server.Server.ClientUrls[0] };
        foreach (
            var (name, value) in new[]
            {
                ("Cookie", $"{cookie.Name}={cookie.Value}"),
                ("Authorization", $"Bearer {cookie.Value}"),
                ("token", cookie.Value),
                ("concord-client-session", cookie.Value),
            }
        )
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/apps");
            request.Headers.Add(name, value);
            using var answer = await http.SendAsync(request, _cancellation);
            Assert.Equal((name, HttpStatusCode.Unauthorized), (name, answer.StatusCode));
        }
    }

    [Fact]
    public async Task A_sign_in_leads_to_no_place_outside_of_the_console()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var visitor = new Visitor(server.Server);
        var form = (await visitor.OpenAsync("signin")).Form("signin");

        await visitor.SubmitAsync(
            form,
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root"),
            ("back", "../version")
        );

        Assert.Equal(visitor.Root, visitor.Place);
    }

    [Fact]
    public async Task A_session_that_began_over_https_is_not_sent_in_clear_text()
    {
        using var authority = new TestAuthority();
        var issued = authority.Issue("server");
        await using var server = await AuthServer.EnabledAsync(options =>
            options with
            {
                ListenClientUrls = [.. options.ListenClientUrls, new("https://127.0.0.1:0")],
                ClientTls = new() { CertFile = issued.File, KeyFile = issued.KeyFile },
            }
        );
        using var visitor = new Visitor(
            server.Server.ClientUrls.Single(url => url.Scheme == "https"),
            TlsServer.Trust(authority)
        );

        var form = (await visitor.OpenAsync("signin")).Form("signin");
        await visitor.SubmitAsync(form, "Sign in", HttpStatusCode.OK, ("user", "root"), ("password", "root"));

        var session = Assert.Single(visitor.Cookies.GetAllCookies(), one =>
            one.Name.Contains("session", StringComparison.Ordinal)
        );
        Assert.True(session.Secure);
    }

    [Fact]
    public async Task A_token_of_the_API_opens_no_page()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = server.Server.ClientUrls[0],
        };
        using var request = new HttpRequestMessage(HttpMethod.Get, "/console/apps");
        request.Headers.Authorization = new("Bearer", await server.TokenAsync("root", "root"));
        using var answer = await http.SendAsync(request, _cancellation);

        Assert.Equal(HttpStatusCode.SeeOther, answer.StatusCode);
        Assert.StartsWith("./signin", answer.Headers.Location!.OriginalString, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_form_outlives_its_session()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var visitor = new Visitor(server.Server);
        var page = await visitor.OpenAsync("");
        page = await visitor.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root")
        );
        var form = page.Form("theme");
        foreach (
            var cookie in visitor
                .Cookies.GetAllCookies()
                .Where(static one => one.Name.Contains("session", StringComparison.Ordinal))
        )
        {
            cookie.Expired = true;
        }

        // Anybody may change the theme, but this form was made for root. So the console shows the form again.
        page = await visitor.SubmitAsync(form, "Dark", HttpStatusCode.Conflict);
        Assert.Equal(
            "dark",
            page.Form("theme", "input[value=dark]")
                .Elements.OfType<IHtmlInputElement>()
                .Single(static one => one.Name == "theme")
                .Value
        );
        await visitor.SubmitAsync(page.Form("theme", "input[value=dark]"), "Send it again");
        Assert.Contains(visitor.Cookies.GetAllCookies(), static one => one is { Name: "concord-theme", Value: "dark" });
    }

    [Fact]
    public async Task A_form_without_proof_changes_nothing()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = server.Server.ClientUrls[0],
        };
        using var answer = await http.PostAsync(
            "/console/theme",
            new FormUrlEncodedContent([new("theme", "dark")]),
            _cancellation
        );

        Assert.Equal(HttpStatusCode.Conflict, answer.StatusCode);
        Assert.DoesNotContain(answer.Headers.GetValues("Set-Cookie"), static one =>
            one.Contains("concord-theme", StringComparison.Ordinal)
        );
    }
}
