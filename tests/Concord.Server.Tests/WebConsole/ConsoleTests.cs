using System.Net;
using System.Text.RegularExpressions;
using Concord.Tests.Configs.Rest;
using Concord.WebConsole.Hosting;

namespace Concord.Tests.WebConsole;

/// <summary>Tests the rules that hold for all pages.</summary>
public sealed partial class ConsoleTests(RestServer server) : IClassFixture<RestServer>
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("text/html,application/xhtml+xml,*/*;q=0.8", HttpStatusCode.Found)]
    [InlineData("*/*", HttpStatusCode.NotFound)]
    [InlineData("application/json", HttpStatusCode.NotFound)]
    public async Task Browsers_are_led_to_the_console_and_programs_get_what_they_always_got(
        string accept,
        HttpStatusCode expected
    )
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = server.Url,
        };
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        request.Headers.Accept.ParseAdd(accept);
        using var answer = await http.SendAsync(request, _cancellation);

        Assert.Equal(expected, answer.StatusCode);
        Assert.Equal(expected == HttpStatusCode.Found ? "console/" : null, answer.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task Every_file_that_a_page_names_is_there_and_kept_by_browsers()
    {
        using var visitor = new Visitor(server.Url);
        var page = await visitor.OpenAsync("");
        var files = page.QuerySelectorAll("link[href], script[src]")
            .Select(one => new Uri(new Uri(page.BaseUri), one.GetAttribute("href") ?? one.GetAttribute("src")))
            .ToList();

        Assert.Contains(files, static file => file.AbsolutePath.EndsWith("/blazor.web.js", StringComparison.Ordinal));
        foreach (var file in files)
        {
            using var answer = await server.Http.GetAsync(file, _cancellation);
            Assert.True(
                answer.IsSuccessStatusCode && answer.Content.Headers.ContentLength > 0,
                $"{file}: {answer.StatusCode}"
            );
            Assert.Equal("public, max-age=31536000, immutable", answer.Headers.CacheControl?.ToString());
        }
    }

    [Fact]
    public async Task Pages_hold_no_script_or_style_of_their_own_and_forbid_them()
    {
        using var answer = await server.Http.GetAsync("/console/", _cancellation);
        var policy = Assert.Single(answer.Headers.GetValues("Content-Security-Policy"));

        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
        Assert.DoesNotMatch(Inline(), await answer.Content.ReadAsStringAsync(_cancellation));
    }

    /// <summary>A link to the console must not lead to another server, whatever its address contains.</summary>
    [Theory]
    [InlineData("/console//evil.example/x")]
    [InlineData("/console///evil.example/x?y=1")]
    [InlineData("/console/http://evil.example/x")]
    public async Task No_address_makes_a_page_lead_elsewhere(string address)
    {
        using var answer = await server.Http.GetAsync(new Uri(server.Url + address[1..]), _cancellation);
        var html = await answer.Content.ReadAsStringAsync(_cancellation);

        Assert.Contains("evil.example/x", html, StringComparison.Ordinal);
        Assert.DoesNotMatch("(href|src|action)=\"(/|[a-z]+:)", html);
    }

    [Theory]
    [InlineData("apps/orders/prod?q=a%20b", true)]
    [InlineData("keys", true)]
    [InlineData("http://evil.example/", false)]
    [InlineData("apps\\evil", false)]
    [InlineData("apps/\r\nSet-Cookie:x", false)]
    [InlineData("apps/\u00fc", false)]
    [InlineData("apps\n", false)]
    public void Only_an_address_of_a_page_is_gone_back_to(string place, bool isPage) =>
        Assert.Equal(isPage ? place : "", Places.Within(place));

    /// <summary>
    /// The owner of a name can let it lead to any address, and a browser then treats the owner's page as ours.
    /// </summary>
    [Fact]
    public async Task A_name_that_the_server_does_not_know_opens_no_page()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/console/");
        request.Headers.Host = $"evil.example:{server.Url.Port}";
        request.Headers.Add("Accept-Language", "en");
        using var answer = await server.Http.SendAsync(request, _cancellation);

        Assert.Equal(HttpStatusCode.MisdirectedRequest, answer.StatusCode);
    }

    [Fact]
    public async Task An_unreadable_form_is_not_a_server_error()
    {
        using var form = new StringContent(
            string.Join('&', Enumerable.Range(0, 30_000).Select(static i => $"f{i}=1")),
            new System.Net.Http.Headers.MediaTypeHeaderValue("application/x-www-form-urlencoded")
        );
        using var answer = await server.Http.PostAsync("/console/theme", form, _cancellation);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, answer.StatusCode);
    }

    /// <summary>The framework is very slow with UTF-16, and fails with UTF-7.</summary>
    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-7")]
    [InlineData("iso-8859-1")]
    public async Task A_form_is_always_read_as_UTF8(string charset)
    {
        using var form = new ByteArrayContent("user=somebody"u8.ToArray());
        form.Headers.ContentType = new("application/x-www-form-urlencoded", charset);
        using var answer = await server.Http.PostAsync("/console/signin", form, _cancellation);

        var page = await answer.Content.ReadAsStringAsync(_cancellation);
        Assert.Contains("value=\"somebody\"", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_form_cannot_make_the_server_repeat_a_long_address_in_a_header()
    {
        using var visitor = new Visitor(server.Url);
        var form = (await visitor.OpenAsync("new")).Form("theme");

        await visitor.SubmitAsync(form, "Dark", HttpStatusCode.OK, ("back", "apps/" + new string('x', 500_000)));

        Assert.Equal(visitor.Root, visitor.Place);
    }

    [GeneratedRegex(@"<script>|<style|\sstyle=|\son[a-z]+=|javascript:", RegexOptions.IgnoreCase)]
    private static partial Regex Inline();
}
