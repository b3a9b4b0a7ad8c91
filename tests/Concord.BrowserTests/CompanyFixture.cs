using Concord.Server.Hosting;
using Concord.Settings;

namespace Concord.BrowserTests;

/// <summary>A server with the data of a company, and the browser.</summary>
public sealed class CompanyFixture : IAsyncLifetime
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
                BcryptCost = 4,
            }
        );
        using var http = new HttpClient { BaseAddress = _server.ClientUrls[0] };
        await Company.MoveInAsync(http);
        await Chromium.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Chromium.DisposeAsync();
        await (_server?.DisposeAsync() ?? default);
    }
}
