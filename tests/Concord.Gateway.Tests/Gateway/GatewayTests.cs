using System.Net;
using System.Net.WebSockets;
using System.Text;
using Concord.Gateway.Routes;
using Concord.Protocol.Etcd;
using Concord.Shared.Routing;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Concord.Tests.Gateway;

/// <summary>
/// A whole gateway and a whole server, with backends in the process of the test. Each test has its own services and
/// environment.
/// </summary>
public sealed class GatewayTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task A_request_goes_to_the_service_of_its_route_with_the_path_and_headers_that_the_route_makes()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await using var gateway = await TestGateway.StartAsync(server, "plain");
        await gateway.RegisterAsync("plain", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              shop:
                service: plain
                match: { path: "/shop/{**rest}", methods: [GET, PUT] }
                stripPrefix: /shop
                addPrefix: /api
                setHeaders: { x-from: gateway }
              exact:
                service: plain
                match: { path: /only, headers: { x-tenant: blue } }
            """
        );

        Assert.Equal("a GET /api/price?q=1 gateway", await gateway.Http.GetStringAsync("/shop/price?q=1", Patience));
        Assert.Equal(
            HttpStatusCode.MethodNotAllowed,
            (await gateway.Http.PostAsync("/shop/price", null, Patience)).StatusCode
        );
        Assert.Equal(HttpStatusCode.NotFound, (await gateway.Http.GetAsync("/elsewhere", Patience)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await gateway.Http.GetAsync("/only", Patience)).StatusCode);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/only") { Headers = { { "x-tenant", "blue" } } };
        Assert.Equal(HttpStatusCode.OK, (await gateway.Http.SendAsync(request, Patience)).StatusCode);
    }

    [Fact]
    public async Task Requests_stay_in_the_environment_of_the_gateway()
    {
        await using var own = await TestBackend.StartAsync("own");
        await using var other = await TestBackend.StartAsync("other");
        await using var gateway = await TestGateway.StartAsync(server, "scoped");
        foreach (var (name, url) in new[] { (gateway.Environment, own.Url), ("dev", other.Url) })
        {
            await gateway.Client.Registry.RegisterPersistentAsync(
                new()
                {
                    Service = "scoped",
                    Id = name,
                    Environment = name,
                    Endpoints = [new("http", url.Host, url.Port)],
                },
                null,
                Patience
            );
        }

        await gateway.RouteAsync("routes: { all: { service: scoped, match: { path: /x } } }");

        for (var i = 0; i < 20; i++)
        {
            Assert.Matches("^own ", await gateway.Http.GetStringAsync("/x", Patience));
        }
    }

    [Fact]
    public async Task A_request_in_flight_keeps_its_route_when_the_routes_change()
    {
        var release = new TaskCompletionSource();
        await using var slow = await TestBackend.StartAsync(async context =>
        {
            await context.Response.WriteAsync("begun ");
            await context.Response.Body.FlushAsync();
            await release.Task;
            await context.Response.WriteAsync("ended");
        });
        await using var other = await TestBackend.StartAsync("other");
        await using var gateway = await TestGateway.StartAsync(server, "change");
        await gateway.RegisterAsync("change-old", "a", slow.Url);
        await gateway.RegisterAsync("change-new", "b", other.Url);
        await gateway.RouteAsync("routes: { r: { service: change-old, match: { path: /x } } }");
        using var answer = await gateway.Http.GetAsync("/x", HttpCompletionOption.ResponseHeadersRead, Patience);

        await gateway.RouteAsync("routes: { r: { service: change-new, match: { path: /x } } }");

        Assert.StartsWith("other", await gateway.Http.GetStringAsync("/x", Patience), StringComparison.Ordinal);
        release.SetResult();
        Assert.Equal("begun ended", await answer.Content.ReadAsStringAsync(Patience));
    }

    [Fact]
    public async Task Invalid_routes_are_rejected_and_reported_and_the_last_good_ones_stay()
    {
        await using var backend = await TestBackend.StartAsync("a");
        // The server checks the application 'gateway'. The gateway itself checks any other application.
        await using var gateway = await TestGateway.StartAsync(server, "refused", application: "edge");
        await gateway.RegisterAsync("refused", "a", backend.Url);
        await server.ReleaseAsync("edge/refused", "yaml", "routes: { r: { service: refused, match: { path: /x } } }");
        await gateway.UntilAsync(
            "/x",
            text => text.StartsWith("a GET", StringComparison.Ordinal),
            "the route is there"
        );

        var invalid = "routes: { r: { service: refused, match: { path: x } } }";
        await server.ReleaseAsync("edge/refused", "yaml", invalid, confirm: ["rejected"]);
        var broken = await gateway.LastReleaseAsync();

        await Wait.UntilAsync(
            async () =>
                (await gateway.Client.Configs.ListInstancesAsync("edge", "refused", Patience)).Any(one =>
                    one.RejectedRelease == broken
                    && one.Reason.Contains("'routes:r:match:path' is 'x'", StringComparison.Ordinal)
                ),
            "the server knows"
        );
        Assert.StartsWith("a GET", await gateway.Http.GetStringAsync("/x", Patience), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Instances_that_come_and_go_are_used_and_left_without_a_failure()
    {
        await using var a = await TestBackend.StartAsync("a");
        await using var b = await TestBackend.StartAsync("b");
        await using var gateway = await TestGateway.StartAsync(server, "live");
        await gateway.RouteAsync("routes: { r: { service: live, match: { path: \"/{**all}\" } } }");
        using (var none = await gateway.Http.GetAsync("/", Patience))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, none.StatusCode);
            Assert.Contains(
                "No instance of 'live' can be called.",
                await none.Content.ReadAsStringAsync(Patience),
                StringComparison.Ordinal
            );
        }

        var first = await gateway.RegisterAsync("live", "a", a.Url);
        await gateway.UntilAsync("/", text => text.StartsWith("a ", StringComparison.Ordinal), "a is found");
        await gateway.RegisterAsync("live", "b", b.Url);
        await gateway.UntilAsync("/", text => text.StartsWith("b ", StringComparison.Ordinal), "b is found");
        await first.StopAsync();
        await Wait.UntilAsync(
            async () =>
                (
                    await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => gateway.Http.GetStringAsync("/", Patience)))
                ).All(text => text.StartsWith("b ", StringComparison.Ordinal)),
            "a is left"
        );
    }

    /// <summary>
    /// A frozen host keeps its connections open. So only the registry shows that there will be no answer.
    /// </summary>
    [Fact]
    public async Task A_request_to_a_critical_instance_moves_to_another_unless_the_response_has_begun()
    {
        var end = new TaskCompletionSource();
        await using var frozen = await TestBackend.StartAsync(async context =>
        {
            if (context.Request.Path == "/stream")
            {
                await context.Response.WriteAsync("begun ");
                await context.Response.Body.FlushAsync();
            }

            await end.Task;
            await context.Response.WriteAsync("ended");
        });
        await using var other = await TestBackend.StartAsync("other");
        await using var gateway = await TestGateway.StartAsync(server, "frozen");
        var instance = await gateway.RegisterAsync("frozen", "a", frozen.Url);
        await gateway.RouteAsync("routes: { r: { service: frozen, match: { path: \"/{**all}\" } } }");
        using var stream = await gateway.Http.GetAsync("/stream", HttpCompletionOption.ResponseHeadersRead, Patience);
        var read = gateway.Http.GetStringAsync("/page", Patience);
        var write = gateway.Http.PostAsync("/order", new StringContent("one"), Patience);
        await Wait.UntilAsync(() => frozen.Calls == 3, "all wait");

        await gateway.RegisterAsync("frozen", "b", other.Url);
        await instance.SetStateAsync(Concord.Client.Registry.InstanceState.Critical, "frozen", Patience);

        Assert.StartsWith("other GET /page", await read, StringComparison.Ordinal);
        Assert.False(write.IsCompleted);
        end.SetResult();
        Assert.Equal("ended", await (await write).Content.ReadAsStringAsync(Patience));
        Assert.Equal("begun ended", await stream.Content.ReadAsStringAsync(Patience));
        Assert.Equal((3, 1), (frozen.Calls, other.Calls));
    }

    [Theory]
    [InlineData("GET", null)]
    [InlineData("PUT", "small")]
    [InlineData("POST", "was never sent")]
    public async Task An_unreachable_instance_is_skipped(string method, string? body)
    {
        await using var alive = await TestBackend.StartAsync(async context =>
            await context.Response.WriteAsync($"alive {await new StreamReader(context.Request.Body).ReadToEndAsync()}")
        );
        await using var gateway = await TestGateway.StartAsync(server, $"dead-{method.ToLowerInvariant()}");
        var service = gateway.Environment;
        await gateway.RegisterAsync(service, "alive", alive.Url);
        await gateway.RegisterAsync(service, "dead", TestClients.Dead());
        await gateway.RouteAsync($"routes: {{ r: {{ service: {service}, match: {{ path: \"/{{**all}}\" }} }} }}");

        for (var i = 0; i < 10; i++)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), "/")
            {
                Content = body is null ? null : new StringContent(body),
            };
            using var answer = await gateway.Http.SendAsync(request, Patience);
            Assert.Equal($"alive {body}", await answer.Content.ReadAsStringAsync(Patience));
        }
    }

    [Fact]
    public async Task A_repeated_request_has_its_whole_body_again()
    {
        var calls = 0;
        await using var one = await TestBackend.StartAsync(EchoAsync);
        await using var other = await TestBackend.StartAsync(EchoAsync);
        await using var gateway = await TestGateway.StartAsync(server, "rewound");
        await gateway.RegisterAsync("rewound", "one", one.Url);
        await gateway.RegisterAsync("rewound", "other", other.Url);
        await gateway.RouteAsync("routes: { r: { service: rewound, match: { path: \"/{**all}\" } } }");

        using var answer = await gateway.Http.PutAsync("/", new StringContent("order"), Patience);

        Assert.Equal(
            (HttpStatusCode.OK, "order"),
            (answer.StatusCode, await answer.Content.ReadAsStringAsync(Patience))
        );

        async Task EchoAsync(HttpContext context)
        {
            var body = await new StreamReader(context.Request.Body).ReadToEndAsync();
            context.Response.StatusCode =
                Interlocked.Increment(ref calls) == 1
                    ? StatusCodes.Status503ServiceUnavailable
                    : StatusCodes.Status200OK;
            await context.Response.WriteAsync(body);
        }
    }

    [Fact]
    public async Task An_answer_that_says_not_now_is_asked_for_elsewhere_if_the_request_may_be_repeated()
    {
        await using var busy = await TestBackend.StartAsync(context =>
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers["x-busy"] = "yes";
            return context.Response.WriteAsync("busy");
        });
        await using var alive = await TestBackend.StartAsync("alive");
        await using var gateway = await TestGateway.StartAsync(server, "busy");
        await gateway.RegisterAsync("busy", "alive", alive.Url);
        await gateway.RegisterAsync("busy", "busy", busy.Url);
        await gateway.RouteAsync(
            "routes: { r: { service: busy, match: { path: \"/{**all}\" }, balancing: round_robin } }"
        );

        // These are so few failures that the instance is not ejected before the last request below.
        for (var i = 0; i < 2; i++)
        {
            using var answer = await gateway.Http.GetAsync("/", Patience);
            Assert.StartsWith("alive GET", await answer.Content.ReadAsStringAsync(Patience), StringComparison.Ordinal);
            Assert.False(answer.Headers.Contains("x-busy"));
        }

        Assert.InRange(busy.Calls, 1, 2);
        // Every second request goes to it. A POST may have had an effect, so it is not repeated, even if it has no
        // body.
        foreach (var body in (StringContent?[])[new("order"), null])
        {
            var (first, second) = (
                await gateway.Http.PostAsync("/", body, Patience),
                await gateway.Http.PostAsync("/", body, Patience)
            );
            Assert.Contains(HttpStatusCode.ServiceUnavailable, (HttpStatusCode[])[first.StatusCode, second.StatusCode]);
        }
    }

    /// <summary>
    /// The user decides which instance is first. So each further try would go to the same one, unless it is avoided.
    /// With a random choice, the test would often pass even without this rule.
    /// </summary>
    [Fact]
    public async Task A_second_try_goes_to_another_instance_whatever_the_first_was_chosen_by()
    {
        await using var busy = await TestBackend.StartAsync(context =>
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return Task.CompletedTask;
        });
        await using var alive = await TestBackend.StartAsync("alive");
        await using var gateway = await TestGateway.StartAsync(server, "hashed");
        await gateway.RegisterAsync("hashed", "alive", alive.Url);
        await gateway.RegisterAsync("hashed", "busy", busy.Url);
        await gateway.RouteAsync(
            "routes: { r: { service: hashed, match: { path: \"/{**all}\" }, balancing: ring_hash } }"
        );
        await server.ReleaseAsync("routing/hashed/hashed", "yaml", "splitBy: \"header:x-user\"\n");
        var routes = gateway.Services.GetRequiredService<ActiveRoutes>();
        var backend = routes.Find(Assert.Single(routes.GetConfig().Routes)).Backend;
        await Wait.UntilAsync(() => backend.SplitBy.Kind == SplitKeyKind.Header, "the gateway has the rules");

        for (var i = 0; i < 20; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { { "x-user", $"user-{i}" } } };
            using var answer = await gateway.Http.SendAsync(request, Patience);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        Assert.True(busy.Calls > 0);
    }

    [Fact]
    public async Task Without_retries_a_failure_is_the_callers()
    {
        await using var gateway = await TestGateway.StartAsync(server, "once");
        await gateway.RegisterAsync("once", "dead", TestClients.Dead());
        await gateway.RouteAsync("routes: { r: { service: once, match: { path: / }, retries: { attempts: 0 } } }");

        Assert.Equal(HttpStatusCode.BadGateway, (await gateway.Http.GetAsync("/", Patience)).StatusCode);
    }

    [Fact]
    public async Task A_route_takes_as_many_requests_as_it_is_allowed_and_as_long()
    {
        await using var backend = await TestBackend.StartAsync(async context =>
        {
            if (context.Request.Path == "/slow")
            {
                await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
            }
        });
        await using var gateway = await TestGateway.StartAsync(server, "limits");
        await gateway.RegisterAsync("limits", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              few: { service: limits, match: { path: /few }, rateLimit: { requests: 2, per: 1h } }
              slow: { service: limits, match: { path: /slow }, timeout: 50ms }
            """
        );

        var answers = new List<HttpResponseMessage>();
        for (var i = 0; i < 3; i++)
        {
            answers.Add(await gateway.Http.GetAsync("/few", Patience));
        }

        Assert.Equal(
            [HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.TooManyRequests],
            answers.Select(answer => answer.StatusCode)
        );
        Assert.NotNull(answers[2].Headers.RetryAfter);
        Assert.Equal(HttpStatusCode.GatewayTimeout, (await gateway.Http.GetAsync("/slow", Patience)).StatusCode);

        // A release keeps the count of a limit that it does not change.
        await gateway.RouteAsync(
            "routes: { few: { service: limits, match: { path: /few }, rateLimit: { requests: 2, per: 1h } } }"
        );
        Assert.Equal(HttpStatusCode.TooManyRequests, (await gateway.Http.GetAsync("/few", Patience)).StatusCode);
    }

    [Fact]
    public async Task Published_routing_splits_by_version_and_takes_a_zone_out()
    {
        await using var old = await TestBackend.StartAsync("old");
        await using var fresh = await TestBackend.StartAsync("new");
        await using var gateway = await TestGateway.StartAsync(server, "split");
        await gateway.RegisterAsync("split", "old", old.Url, zone: "eu-1", version: "1");
        await gateway.RegisterAsync("split", "new", fresh.Url, zone: "eu-2", version: "2");
        await gateway.RouteAsync("routes: { r: { service: split, match: { path: \"/{**all}\" } } }");

        await server.ReleaseAsync(
            "routing/split/split",
            "yaml",
            "splitBy: \"header:x-user\"\nsplit:\n  - { version: \"2\", percent: 30 }\n  - percent: 70\n"
        );
        await Wait.UntilAsync(
            async () => await NewsAsync() is > 10 and < 50,
            "about a third of the users is with the new version"
        );
        // Each user keeps its version, so two rounds have the same result.
        Assert.Equal(await UsersAsync(), await UsersAsync());

        await server.ReleaseAsync("routing/split/split", "yaml", "maintenance: { eu-1: new switches }\n");
        await Wait.UntilAsync(async () => await NewsAsync() == 100, "nothing goes to eu-1");

        async Task<int> NewsAsync() =>
            (await UsersAsync()).Count(text => text.StartsWith("new", StringComparison.Ordinal));

        async Task<IReadOnlyList<string>> UsersAsync() =>
            await Task.WhenAll(
                Enumerable
                    .Range(0, 100)
                    .Select(async i =>
                    {
                        using var request = new HttpRequestMessage(HttpMethod.Get, "/")
                        {
                            Headers = { { "x-user", $"user-{i}" } },
                        };
                        using var answer = await gateway.Http.SendAsync(request, Patience);
                        return await answer.Content.ReadAsStringAsync(Patience);
                    })
            );
    }

    [Fact]
    public async Task Grpc_passes_single_calls_and_streams_both_ways()
    {
        await using var gateway = await TestGateway.StartAsync(server, "grpc");
        await gateway.RegisterAsync("store", "a", server.Url, scheme: "grpc");
        await gateway.RouteAsync(
            "routes: { store: { service: store, protocol: grpc, match: { path: \"/{**method}\" } } }"
        );
        using var channel = GrpcChannel.ForAddress(gateway.Http2Url);

        var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Patience);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("through/gateway") } },
            Patience
        );
        Assert.True(await watch.ResponseStream.MoveNext(Patience));
        Assert.True(watch.ResponseStream.Current.Created);
        await new KV.KVClient(channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("through/gateway"), Value = ByteString.CopyFromUtf8("1") },
            cancellationToken: Patience
        );
        Assert.True(await watch.ResponseStream.MoveNext(Patience));
        Assert.Equal("1", Assert.Single(watch.ResponseStream.Current.Events).Kv.Value.ToStringUtf8());
        await watch.RequestStream.CompleteAsync();

        // An error of the service arrives unchanged in the trailers.
        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
            await new KV.KVClient(channel).PutAsync(new(), cancellationToken: Patience)
        );
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key is not provided"),
            (refusal.StatusCode, refusal.Status.Detail)
        );
    }

    [Fact]
    public async Task Web_sockets_pass()
    {
        await using var echo = await TestBackend.StartAsync(async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            var buffer = new byte[100];
            var message = await socket.ReceiveAsync(buffer, context.RequestAborted);
            await socket.SendAsync(
                buffer.AsMemory(0, message.Count),
                WebSocketMessageType.Text,
                true,
                context.RequestAborted
            );
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, context.RequestAborted);
        });
        await using var gateway = await TestGateway.StartAsync(server, "socket");
        await gateway.RegisterAsync("socket", "a", echo.Url);
        await gateway.RouteAsync("routes: { r: { service: socket, match: { path: /ws }, timeout: 30s } }");

        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(
            new UriBuilder(gateway.Http.BaseAddress!) { Scheme = "ws", Path = "/ws" }.Uri,
            Patience
        );
        await socket.SendAsync(Encoding.UTF8.GetBytes("hello"), WebSocketMessageType.Text, true, Patience);
        var buffer = new byte[100];
        var message = await socket.ReceiveAsync(buffer.AsMemory(), Patience);

        Assert.Equal("hello", Encoding.UTF8.GetString(buffer, 0, message.Count));
    }

    [Fact]
    public async Task Health_and_metrics_are_at_their_own_address_only()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await using var gateway = await TestGateway.StartAsync(server, "admin");
        await gateway.RegisterAsync("admin", "a", backend.Url);
        await gateway.RouteAsync("routes: { r: { service: admin, match: { path: \"/{**all}\" } } }");
        await gateway.UntilAsync(
            "/metrics",
            text => text.StartsWith("a GET /metrics", StringComparison.Ordinal),
            "a route may have any path"
        );

        Assert.Equal("Healthy", await gateway.Admin.GetStringAsync("/readyz", Patience));
        Assert.Contains(
            "\"routes\": \"1\"",
            await gateway.Admin.GetStringAsync("/health", Patience),
            StringComparison.Ordinal
        );
        var metrics = await gateway.Admin.GetStringAsync("/metrics", Patience);
        var lines = metrics.Split('\n');
        Assert.Contains(lines, line =>
            line.StartsWith("concord_gateway_requests_total{", StringComparison.Ordinal)
            && line.Contains("service=\"admin\"", StringComparison.Ordinal)
            && line.Contains("status=\"2xx\"", StringComparison.Ordinal)
        );
        Assert.Contains("concord_work_refused_total{class=\"connection_input\"} 0", lines);
        Assert.Contains(lines, line =>
            line.StartsWith("concord_gateway_instances{", StringComparison.Ordinal)
            && line.Contains("state=\"healthy\"", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Metrics_forget_removed_routes_and_former_services()
    {
        await using var gateway = await TestGateway.StartAsync(server, "series");
        await gateway.RouteAsync($"routes: {{ {Route("kept", "a")}, {Route("moved", "b")}, {Route("gone", "a")} }}");
        foreach (var name in (string[])["kept", "moved", "gone"])
        {
            await gateway.UntilAsync(
                $"/{name}",
                static text => text.Contains("No instance", StringComparison.Ordinal),
                name
            );
            await Wait.UntilAsync(() => HasAsync($"seconds_count{{route=\"{name}\""), "the request is counted");
        }

        await gateway.RouteAsync($"routes: {{ {Route("kept", "a")}, {Route("moved", "a")} }}");

        await Wait.UntilAsync(
            async () => !await HasAsync("route=\"gone\"") && !await HasAsync("service=\"series-b\""),
            "the series are removed"
        );
        Assert.True(await HasAsync("route=\"kept\",service=\"series-a\""));

        static string Route(string name, string service) =>
            $"{name}: {{ service: series-{service}, match: {{ path: /{name} }} }}";

        async Task<bool> HasAsync(string text) =>
            (await gateway.Admin.GetStringAsync("/metrics", Patience)).Contains(text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_is_guarded_from_floods()
    {
        await using var gateway = await TestGateway.StartAsync(server, "floods");

        Assert.DoesNotContain(gateway.Services.GetServices<ILoggerProvider>(), static one =>
            one is ConsoleLoggerProvider
        );
    }

    [Fact]
    public async Task An_instance_with_the_address_for_health_does_not_expose_it()
    {
        await using var gateway = await TestGateway.StartAsync(server, "inward");
        await gateway.RegisterAsync("inward", "a", gateway.Admin.BaseAddress!);
        await gateway.RouteAsync("routes: { all: { service: inward, match: { path: /livez } } }");
        await gateway.UntilAsync(
            "/livez",
            static text => !text.Contains("No instance", StringComparison.Ordinal) && text.Length > 0,
            "the route has its instance"
        );

        using var routed = await gateway.Http.GetAsync("/livez", Patience);
        using var direct = await gateway.Admin.GetAsync("/livez", Patience);
        Assert.Equal((403, 200), ((int)routed.StatusCode, (int)direct.StatusCode));

        // The client of this test keeps its connection, so only the one of the gateway can end.
        var ended =
            "kestrel_connection_duration_seconds_count{server_address=\"127.0.0.1\","
            + $"server_port=\"{gateway.Admin.BaseAddress!.Port}\"";
        await Wait.UntilAsync(
            async () =>
                (await gateway.Admin.GetStringAsync("/metrics", Patience)).Contains(ended, StringComparison.Ordinal),
            "the refused connection leaves its place"
        );
    }

    [Theory]
    [InlineData("Origin", "https://evil.example", 403)]
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("Host", "evil.example", 421)]
    [InlineData("Host", "gateway.example", 200, "Prometheus/3.5.0")]
    [InlineData("Host", "gateway-1:8081", 200)]
    public async Task Web_pages_get_no_health_and_no_metrics(
        string header,
        string value,
        int status,
        string agent = "Gecko/20100101"
    )
    {
        await using var gateway = await TestGateway.StartAsync(server, "pages");
        foreach (var path in (string[])["/livez", "/metrics"])
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);
            request.Headers.Add(header, value);
            request.Headers.Add("User-Agent", agent);
            using var answer = await gateway.Admin.SendAsync(request, Patience);
            Assert.Equal(status, (int)answer.StatusCode);
        }
    }
}
