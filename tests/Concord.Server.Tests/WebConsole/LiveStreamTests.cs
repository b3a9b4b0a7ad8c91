using System.Net;
using Concord.Admission;
using Concord.Server.WebConsole;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Http;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.WebConsole;

public sealed class LiveStreamTests
{
    [Fact]
    public async Task A_user_with_very_many_open_pages_leaves_streams_for_the_others()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.EnabledAsync();
        var console = server.Server.Services.ConsoleServer();
        using var visitor = new Visitor(server.Server);
        var page = await visitor.OpenAsync("apps");
        await visitor.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "alice"),
            ("password", "alice")
        );
        using var http = new HttpClient(
            new SocketsHttpHandler { CookieContainer = visitor.Cookies, MaxResponseDrainSize = 0 }
        );
        var live = new Uri(visitor.Root, "live");
        Assert.True(console.LivePages.TryTake("alice", 999 * MemoryPool.LivePageBytes));

        using (var last = await http.GetAsync(live, HttpCompletionOption.ResponseHeadersRead, cancellation))
        {
            using var refused = await http.GetAsync(live, HttpCompletionOption.ResponseHeadersRead, cancellation);
            using var ofOther = console.TakeLivePlace(new DefaultHttpContext(), "bob");

            Assert.Equal((HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable), (last.StatusCode, refused.StatusCode));
            Assert.NotNull(ofOther);
        }

        await Wait.UntilAsync(
            () => console.LivePages.Used == 999 * MemoryPool.LivePageBytes,
            "the closed page has given its place back"
        );
    }

    [Fact]
    public async Task A_deleted_user_hears_of_no_more_changes()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.EnabledAsync();
        using var visitor = new Visitor(server.Server);
        var page = await visitor.OpenAsync("apps");
        await visitor.SubmitAsync(
            page.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "alice"),
            ("password", "alice")
        );
        using var http = new HttpClient(new SocketsHttpHandler { CookieContainer = visitor.Cookies });
        using var events = new StreamReader(await http.GetStreamAsync(new Uri(visitor.Root, "live"), cancellation));
        Assert.True(await HearsChangeAsync());

        var root = await server.AsAsync("root");
        await server.Auth(root).UserDeleteAsync(new() { Name = "alice" });
        await server.Kv(root).PutAsync(new() { Key = Bytes("/concord/other") });

        Assert.False(await HearsChangeAsync());

        async Task<bool> HearsChangeAsync()
        {
            while (await events.ReadLineAsync(cancellation) is { } line)
            {
                if (line == "event: change")
                {
                    return true;
                }
            }

            return false;
        }
    }
}
