using System.Net.Http.Json;
using Concord.Server.Hosting;
using Concord.Settings;

namespace Concord.BrowserTests;

/// <summary>A server with an application in it, and the browser.</summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    private ConcordServer? _server;

    public ChromiumFixture Chromium { get; } = new();

    public string Address => _server!.ClientUrls[0].GetLeftPart(UriPartial.Authority);

    public async ValueTask InitializeAsync()
    {
        _server = await ConcordServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Warning,
            }
        );
        using var http = new HttpClient { BaseAddress = _server.ClientUrls[0] };
        http.DefaultRequestHeaders.Add("Concord-Author", "maria");
        await PutAsync(
            http,
            "orders/default",
            """{ "Pricing": { "Currency": "EUR", "Discount": 0.05 }, "Support": { "Contact": "shop@example.test" } }"""
        );
        await PutAsync(http, "orders/dev", """{ "Pricing": { "Discount": 0.10 } }""");
        await PutAsync(http, "orders/prod", """{ "Pricing": { "Discount": 0.02 } }""");
        using var answer = await http.PostAsJsonAsync(
            "v1/releases",
            new
            {
                targets = new[] { Target("default"), Target("dev"), Target("prod") },
                author = "maria",
                message = "First prices",
            }
        );
        answer.EnsureSuccessStatusCode();
        await Chromium.InitializeAsync();

        static object Target(string environment) => new { application = "orders", environment };
    }

    public async ValueTask DisposeAsync()
    {
        await Chromium.DisposeAsync();
        await (_server?.DisposeAsync() ?? default);
    }

    private static async Task PutAsync(HttpClient http, string place, string document)
    {
        using var answer = await http.PutAsync(
            $"v1/apps/{place}/configurations/application/draft?format=json",
            new StringContent(document)
        );
        answer.EnsureSuccessStatusCode();
    }
}
