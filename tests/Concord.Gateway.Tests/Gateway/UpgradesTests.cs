using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Concord.Gateway.Proxying;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Gateway;

/// <summary>A request for another protocol does not get around the routes.</summary>
public sealed class UpgradesTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task The_route_is_chosen_for_the_method_that_the_instance_gets()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync($"<{context.Request.Method} {context.Request.Headers.Upgrade}>")
        );
        await using var gateway = await TestGateway.StartAsync(server, "upgrade-method");
        await gateway.RegisterAsync("upgrade-method", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              post: { service: upgrade-method, match: { path: /post, methods: [POST] } }
              any: { service: upgrade-method, match: { path: /any } }
            """
        );

        foreach (
            var (line, upgrade, expected) in new[]
            {
                ("POST /post", "WebSocket", "HTTP/1.1 405"),
                ("POST /post", "SPDY/3.1", "HTTP/1.1 405"),
                ("POST /post", "h2c", "<POST >"),
                ("POST /post", "SPDY/3, h2c", "<POST >"),
                ("POST /any", "SPDY/3.1", "<GET SPDY/3.1>"),
                ("GET /any", "SPDY/3\r\nUpgrade: h2c", "<GET >"),
            }
        )
        {
            using var user = new TcpClient();
            await user.ConnectAsync(IPAddress.Loopback, gateway.Http.BaseAddress!.Port, Patience);
            var request = $"{line} HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, close\r\nUpgrade: {upgrade}\r\n\r\n";
            await user.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Patience);
            using var reader = new StreamReader(user.GetStream());
            Assert.Contains(expected, await reader.ReadToEndAsync(Patience), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_WebSocket_announces_no_body_to_the_instance()
    {
        var context = new DefaultHttpContext { Request = { ContentLength = 20 } };
        context.Features.Set<IHttpExtendedConnectFeature>(new WebSocketConnect());

        await Upgrades.RouteAsGetAsync(context, static _ => Task.CompletedTask);

        Assert.Null(context.Request.ContentLength);
    }

    [Fact]
    public async Task A_WebSocket_over_HTTP_2_takes_the_route_for_GET()
    {
        await using var backend = await TestBackend.StartAsync(async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            var buffer = new byte[16];
            var received = await socket.ReceiveAsync(buffer, context.RequestAborted);
            await socket.CloseAsync(
                WebSocketCloseStatus.NormalClosure,
                $"{Encoding.UTF8.GetString(buffer, 0, received.Count)} {context.Request.Headers["x-from"]}",
                context.RequestAborted
            );
        });
        await using var gateway = await TestGateway.StartAsync(server, "upgrade-connect");
        await gateway.RegisterAsync("upgrade-connect", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              get: { service: upgrade-connect, match: { path: /s, methods: [GET] }, setHeaders: { x-from: get } }
              any: { service: upgrade-connect, match: { path: /s }, setHeaders: { x-from: any } }
            """
        );

        using var invoker = new HttpMessageInvoker(new SocketsHttpHandler());
        using var user = new ClientWebSocket();
        user.Options.HttpVersion = HttpVersion.Version20;
        user.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        await user.ConnectAsync(new($"ws://{gateway.Http2Url.Authority}/s"), invoker, Patience);
        await user.SendAsync(Encoding.UTF8.GetBytes("hello"), WebSocketMessageType.Text, true, Patience);
        await user.ReceiveAsync(new byte[16], Patience);

        Assert.Equal("hello get", user.CloseStatusDescription);
    }

    private sealed class WebSocketConnect : IHttpExtendedConnectFeature
    {
        public bool IsExtendedConnect => true;

        public string Protocol => "websocket";

        public ValueTask<Stream> AcceptAsync() => throw new NotSupportedException();
    }
}
