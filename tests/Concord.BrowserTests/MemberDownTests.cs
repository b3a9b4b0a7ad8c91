using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Mirrors;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

/// <summary>Tests an open page while members of the cluster fail.</summary>
public sealed class MemberDownTests : IAsyncLifetime
{
    private readonly ChromiumFixture _chromium = new();
    private readonly List<ConcordServer> _members = [];

    public async ValueTask InitializeAsync()
    {
        var peers = Enumerable
            .Range(0, 3)
            .Select(static index => new InitialMember($"n{index}", [new($"http://127.0.0.1:{ReservedPorts.Next()}")]))
            .ToList();
        _members.AddRange(
            await Task.WhenAll(
                peers.Select(peer =>
                    ConcordServer.StartAsync(
                        new ServerOptions
                        {
                            Name = peer.Name,
                            ListenClientUrls = [new("http://127.0.0.1:0")],
                            ListenPeerUrls = peer.PeerUrls,
                            InitialAdvertisePeerUrls = peer.PeerUrls,
                            HasPeerPort = true,
                            InitialCluster = peers,
                            LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
                        }
                    )
                )
            )
        );
        await _chromium.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _chromium.DisposeAsync();
        foreach (var member in _members)
        {
            await member.DisposeAsync();
        }
    }

    [Fact]
    public async Task An_open_page_tells_who_is_gone_also_when_it_is_its_own_server()
    {
        var page = await _chromium.OpenAsync(
            _members[0].ClientUrls[0].GetLeftPart(UriPartial.Authority),
            expectsFailures: true
        );
        await page.GotoAsync("");
        await Expect(page.Locator("#now")).ToContainTextAsync("Nothing needs attention");

        await StopAsync(2);
        await Expect(page.Locator("#now")).ToContainTextAsync("The server n2 is not connected");

        await StopAsync(1);
        await Expect(page.Locator("#behind")).ToContainTextAsync("The cluster has no leader");

        // Whether the stream ends or is refused depends on how far the server is with stopping.
        await StopAsync(0);
        await Expect(page.Locator("#lost")).ToBeVisibleAsync();
    }

    private async Task StopAsync(int index)
    {
        var member = _members[index];
        _members.RemoveAt(index);
        await member.DisposeAsync();
    }
}
