using System.Net;
using System.Security.Cryptography.X509Certificates;
using AngleSharp;
using AngleSharp.Html.Dom;
using Concord.Server.Hosting;

namespace Concord.Tests.WebConsole;

/// <summary>
/// Simulates a browser without scripts. It follows redirects, keeps cookies, and sends forms with all their fields.
/// </summary>
internal sealed class Visitor : IDisposable
{
    private readonly HttpClient _http;
    private readonly IBrowsingContext _context = BrowsingContext.New();

    public Visitor(Uri server, X509ChainPolicy? trust = null) =>
        _http = new(
            new SocketsHttpHandler { CookieContainer = Cookies, SslOptions = { CertificateChainPolicy = trust } }
        )
        {
            BaseAddress = new(server, "console/"),
        };

    public Visitor(ConcordServer server)
        : this(server.ClientUrls[0]) { }

    public CookieContainer Cookies { get; } = new();

    public System.Net.Http.Headers.HttpRequestHeaders Headers => _http.DefaultRequestHeaders;

    public Uri Root => _http.BaseAddress!;

    /// <summary>Where the last answer came from, after all redirects.</summary>
    public Uri Place { get; private set; } = new("about:blank");

    public HttpStatusCode Status { get; private set; }

    /// <param name="place">Relative to the console's root, or a whole address.</param>
    public async Task<IHtmlDocument> OpenAsync(string place, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, place);
        request.Headers.Accept.ParseAdd("text/html");
        return await SendAsync(request, expected);
    }

    /// <summary>Presses a button of a form.</summary>
    /// <param name="button">The text of the button. It can be left out if there is only one.</param>
    /// <param name="fields">The values for the fields.</param>
    public Task<IHtmlDocument> SubmitAsync(
        IHtmlFormElement form,
        string? button = null,
        HttpStatusCode expected = HttpStatusCode.OK,
        params (string Name, string Value)[] fields
    )
    {
        var pressed = form.Elements.OfType<IHtmlButtonElement>()
            .FirstOrDefault(one => button is null || one.TextContent.Trim() == button)
            ?? throw new InvalidOperationException($"The form has no button '{button}'.");
        var values = form
            .Elements.OfType<IHtmlElement>()
            .SelectMany(ValueOf)
            .Where(field => !Array.Exists(fields, one => one.Name == field.Key))
            .Concat(fields.Select(static field => KeyValuePair.Create(field.Name, field.Value)))
            .ToList();
        if (pressed.Name is { Length: > 0 } name)
        {
            values.Add(new(name, pressed.Value));
        }

        var action = new Uri(new Uri(form.BaseUri), pressed.GetAttribute("formaction") ?? form.GetAttribute("action"));
        var request =
            form.Method == "post"
                ? new HttpRequestMessage(HttpMethod.Post, action) { Content = new FormUrlEncodedContent(values) }
                : new HttpRequestMessage(
                    HttpMethod.Get,
                    new UriBuilder(action)
                    {
                        Query = string.Join(
                            '&',
                            values.Select(static field =>
                                $"{Uri.EscapeDataString(field.Key)}={Uri.EscapeDataString(field.Value)}"
                            )
                        ),
                    }.Uri
                );
        return SendAsync(request, expected);
    }

    public void Dispose()
    {
        _http.Dispose();
        _context.Dispose();
    }

    private static IEnumerable<KeyValuePair<string, string>> ValueOf(IHtmlElement element) =>
        element switch
        {
            IHtmlInputElement { Type: "checkbox" or "radio", IsChecked: false }
            or IHtmlInputElement { Name: null or "" } => [],
            IHtmlInputElement input => [new(input.Name!, input.Value)],
            IHtmlTextAreaElement { Name: { } name } text => [new(name, text.Value)],
            IHtmlSelectElement { Name: { } name } select => [new(name, select.Value ?? "")],
            _ => [],
        };

    private async Task<IHtmlDocument> SendAsync(HttpRequestMessage request, HttpStatusCode expected)
    {
        using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        (Place, Status) = (answer.RequestMessage!.RequestUri!, answer.StatusCode);
        Assert.True(
            expected == answer.StatusCode,
            $"{request.Method} {request.RequestUri}: {(int)answer.StatusCode}\n{text}"
        );
        return (IHtmlDocument)
            await _context.OpenAsync(page => page.Content(text).Address(Place), TestContext.Current.CancellationToken);
    }
}
