using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Gateway.Admission;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Concord.Transport;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class LimitsTests(RestServer server) : IClassFixture<RestServer>
{
    private static readonly Capacity Small = new(
        Connections: 20,
        Requests: 4,
        Handshakes: 1,
        WindowBytes: 128 << 10,
        StreamBytes: 256 << 10
    );

    private static CancellationToken Patience => RestServer.Patience;

    [Theory]
    [InlineData(256L << 20, null, 4096, 2048)]
    [InlineData(16L << 30, 1024L, 320, 256)]
    [InlineData(16L << 30, 100L, 64, 64)]
    public void The_limits_follow_memory_and_descriptors(long memory, long? descriptors, int connections, int requests)
    {
        var capacity = Capacity.Of(memory, descriptors);
        Assert.Equal((connections, requests), (capacity.Connections, capacity.Requests));
    }

    [Fact]
    public async Task Health_answers_while_all_connections_are_taken_and_an_idle_one_gives_way()
    {
        var (began, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var backend = await TestBackend.StartAsync(context =>
            context.Request.Path == "/slow" && began.TrySetResult() ? end.Task : context.Response.WriteAsync("ok")
        );
        await using var gateway = await TestGateway.StartAsync(
            server,
            "full",
            capacity: Small with
            {
                Connections = 1,
            }
        );
        await RouteAllAsync(gateway, backend);
        var first = gateway.Http.GetStringAsync("/slow", Patience);
        await began.Task.WaitAsync(Patience);
        using var other = new HttpClient();

        var refusal = await Record.ExceptionAsync(() => other.GetAsync(gateway.Http.BaseAddress, Patience));

        Assert.True(refusal is HttpRequestException or SocketException, $"{refusal}");
        Assert.Equal("Healthy", await gateway.Admin.GetStringAsync("/livez", Patience));

        end.SetResult();
        await first;
        await Wait.UntilAsync(
            async () => await Record.ExceptionAsync(() => other.GetAsync(gateway.Http.BaseAddress, Patience)) is null,
            "the other user has the place"
        );
    }

    [Fact]
    public async Task A_long_upload_passes_over_HTTP2_and_too_many_long_headers_close_the_connection()
    {
        await using var backend = await TestBackend.StartAsync(static async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            await (
                context.Request.Path == "/slow"
                    ? new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
                    : context.Response.WriteAsync("ok")
            );
        });
        await using var gateway = await TestGateway.StartAsync(
            server,
            "streams",
            capacity: Small with
            {
                Requests = 20,
            }
        );
        await RouteAllAsync(gateway, backend);
        using var http = new HttpClient
        {
            BaseAddress = gateway.Http2Url,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { { "Cookie", new string('a', 16_000) } },
        };

        using var upload = await http.PostAsync("/", new ByteArrayContent(new byte[2 << 20]), Patience);
        Assert.Equal(HttpStatusCode.OK, upload.StatusCode);

        var slow = Enumerable.Range(0, 10).Select(_ => http.GetAsync("/slow", Patience));
        await Assert.ThrowsAsync<HttpRequestException>(() => Task.WhenAny(slow).Unwrap());
    }

    [Fact]
    public void Many_small_connections_of_one_address_do_not_close_the_larger_one_of_another()
    {
        var room = new StreamRoom(10 * StreamRoom.UnseenBytes, new FakeTimeProvider());
        HashSet<string> closed = [];
        using var user = room.Open(() => closed.Add("user"), "user");
        user.Received(new(Length: 0, Type: 1, Flags: 0, Stream: 1));
        user.Find(1)!.BeginCall(StreamRoom.UnseenBytes);

        for (var i = 0; i < 20; i++)
        {
            room.Open(() => closed.Add("crowd"), "crowd").Received(new(Length: 0, Type: 1, Flags: 0, Stream: 1));
        }

        Assert.Equal("crowd", Assert.Single(closed));
    }

    [Fact]
    public async Task One_user_may_have_all_requests_until_another_needs_one_or_the_heap_is_full()
    {
        await using var backend = await TestBackend.StartAsync(static context =>
            context.Request.Path == "/slow"
                ? new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
                : context.Response.WriteAsync("ok")
        );
        await using var gateway = await TestGateway.StartAsync(
            server,
            "crowd",
            capacity: Small,
            trusted: IPNetwork.Parse("127.0.0.0/8")
        );
        var limits = gateway.Services.GetRequiredService<GatewayLimits>();
        await gateway.RegisterAsync("crowd", "a", backend.Url);
        await gateway.RouteAsync("""routes: { all: { service: crowd, match: { path: "/{**rest}" } } }""");
        await gateway.UntilAsync("/", static text => text == "ok", "the route works");
        await Wait.UntilAsync(() => Task.FromResult(limits.Requests.Open == 0), "no request is open");
        var slow = Enumerable
            .Range(0, 4)
            .Select(_ => gateway.Http.PostAsync("/slow", new StringContent("x"), Patience))
            .ToList();
        await Wait.UntilAsync(() => Task.FromResult(limits.Requests.Open == 4), "all places are taken");

        using var refused = await gateway.Http.GetAsync("/", Patience);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);

        using var other = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "192.0.2.1" } } };
        Assert.Equal("ok", await other.GetStringAsync(gateway.Http.BaseAddress, Patience));
        await Assert.ThrowsAsync<HttpRequestException>(() => Task.WhenAny(slow).Unwrap());

        limits.MakeRoom(alive: 3, most: 4);
        await Assert.ThrowsAsync<HttpRequestException>(() => Task.WhenAll(slow));
        await Wait.UntilAsync(
            () => Task.FromResult(limits.Requests.Open + limits.Connections.Open == 0),
            "all is free"
        );
    }

    [Fact]
    public async Task The_heap_is_guarded_and_buffers_are_small_and_not_kept()
    {
        await using var gateway = await TestGateway.StartAsync(server, "buffers");
        var all = gateway.Services;
        Assert.Equal(2, all.GetServices<IHostedService>().OfType<HeapGuard>().Count());
        Assert.Equal(64 << 10, all.GetRequiredService<IOptions<SocketTransportOptions>>().Value.MaxReadBufferSize);
        Assert.IsType<BufferPools>(all.GetRequiredService<IMemoryPoolFactory<byte>>());
    }

    [Fact]
    public async Task A_handshake_waits_until_another_one_has_ended()
    {
        var time = new FakeTimeProvider();
        var limits = new GatewayLimits(
            TestAdmission.Create(),
            Small,
            new(TestAdmission.Create(), 1),
            time,
            NullLogger<GatewayLimits>.Instance
        );
        await using var first = new DefaultConnectionContext();
        await using var second = new DefaultConnectionContext();
        await limits.BeginHandshakeAsync(first, Patience);
        var waiting = limits.BeginHandshakeAsync(second, Patience);
        Assert.False(waiting.IsCompleted);

        await GatewayLimits.AfterTls(static _ => Task.CompletedTask)(first);
        await waiting;
    }

    [Theory]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    [InlineData(true, true, true)]
    public async Task A_new_connection_to_an_instance_replaces_only_unused_ones(bool isHttp2, bool hasEnded, bool stays)
    {
        await using var backend = await TestBackend.StartAsync("a");
        var (sockets, streams) = (new InstanceSockets(TestAdmission.Create(), 1), new List<NetworkStream>());
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectCallback = async (context, cancellation) =>
                {
                    streams.Add((NetworkStream)await sockets.ConnectAsync(context, cancellation));
                    return streams[^1];
                },
            }
        );
        using var message = new HttpRequestMessage(HttpMethod.Get, new Uri(server.Url, "/livez"))
        {
            Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var request = new AdmittedRequest(null, static () => { });
        sockets.UseFor(request);
        using var answer = await http.SendAsync(message, Patience);
        if (hasEnded)
        {
            request.End();
        }

        await http.GetStringAsync(backend.Url, Patience);

        Assert.Equal(stays, !streams[0].Socket.SafeHandle.IsClosed);
    }

    [Theory]
    [InlineData("a.example:8443", true)]
    [InlineData("b.example", false)]
    public async Task A_connection_for_a_name_of_TLS_is_replaced_when_no_request_has_that_name(string host, bool stays)
    {
        await using var backend = await TestBackend.StartAsync("a");
        var (sockets, streams) = (new InstanceSockets(TestAdmission.Create(), 1), new List<NetworkStream>());
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectCallback = async (context, cancellation) =>
                {
                    streams.Add((NetworkStream)await sockets.ConnectAsync(context, cancellation));
                    return streams[^1];
                },
            }
        );
        using var ended = new HttpRequestMessage(HttpMethod.Get, new Uri(server.Url, "/livez"))
        {
            Headers = { Host = "a.example" },
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using (sockets.BeginRequest("https://instance", ended))
        {
            (await http.SendAsync(ended, Patience)).Dispose();
        }

        using var open = new HttpRequestMessage { Headers = { Host = host } };
        using var use = sockets.BeginRequest("https://instance", open);
        await http.GetStringAsync(backend.Url, Patience);

        Assert.Equal(stays, !streams[0].Socket.SafeHandle.IsClosed);
    }

    [Fact]
    public async Task An_attempt_that_has_ended_protects_no_connection()
    {
        var (calls, open) = (0, -1);
        Func<int>? count = null;
        await using var backend = await TestBackend.StartAsync(
            context =>
            {
                context.Response.StatusCode = Interlocked.Increment(ref calls) < 3 ? 503 : 200;
                open = count!();
                return Task.CompletedTask;
            },
            Microsoft.AspNetCore.Server.Kestrel.Core.HttpProtocols.Http2
        );
        await using var gateway = await TestGateway.StartAsync(server, "attempts");
        var names = gateway.Services.GetRequiredService<InstanceSockets>().Names;
        count = () => names.RequestsOf($"http://{backend.Url.Authority} {backend.Url.Host}");
        await gateway.RegisterAsync("attempts", "a", backend.Url, scheme: "grpc");
        await gateway.RouteAsync("routes: { all: { service: attempts, protocol: grpc, match: { path: /a } } }");

        await gateway.UntilAsync("/a", text => text.Length == 0 && calls >= 3, "the third attempt succeeds");

        Assert.Equal(1, open);
    }

    [ResourceTest]
    [Theory]
    [InlineData("long", 2000, 0)]
    [InlineData("fitting", 1 << 20, 100)]
    public async Task A_service_that_does_not_fit_has_no_instances_and_lets_the_gateway_become_ready(
        string service,
        int messageBytes,
        int expected
    )
    {
        var capacity = Small with { MessageBytes = messageBytes };
        await using var gateway = await TestGateway.StartAsync(server, service, capacity: capacity);
        for (var i = 0; i < 100; i++)
        {
            var text = $"{i}".PadLeft(60, 'i');
            await gateway.RegisterAsync(service, text, server.Url, zone: text, version: text);
        }

        await gateway.RouteAsync($$"""routes: { all: { service: {{service}}, match: { path: /a } } }""");

        var backends = gateway.Services.GetRequiredService<Concord.Gateway.Backends.BackendSet>();
        await Wait.UntilAsync(() => backends.All is [{ Ready.IsCompleted: true }], "the backend is ready");
        Assert.Equal(expected, backends.All[0].Pool.Endpoints.Count);
    }

    private static async Task RouteAllAsync(TestGateway gateway, TestBackend backend)
    {
        var service = gateway.Environment;
        await gateway.RegisterAsync(service, "a", backend.Url);
        await gateway.RouteAsync($$"""routes: { all: { service: {{service}}, match: { path: "/{**rest}" } } }""");
        await gateway.UntilAsync("/", static text => text == "ok", "the route works");
    }
}
