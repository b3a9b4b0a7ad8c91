using Concord.Gateway.Admission;
using Concord.Gateway.Proxying;
using Concord.Gateway.Routes;
using Concord.Shared.Routing.Gateway;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Concord.Tests.Gateway;

/// <summary>Routes that the router of the framework refuses, or cannot choose between, do no harm.</summary>
public sealed class RouteValidatorTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [Theory]
    [InlineData("shop.example.com:abc", "/x")]
    [InlineData("shop.example.com", "/{***rest}")]
    [InlineData("shop.example.com", "/a{")]
    public async Task Routes_that_the_router_cannot_use_are_found_before_it_gets_them(string host, string path)
    {
        await using var gateway = await TestGateway.StartAsync(server, "trial");
        var trial = gateway.Services.GetRequiredService<RouteValidator>();

        Assert.NotNull(trial.FaultOf(new([Route("bad", path, host)])));
        Assert.Null(trial.FaultOf(new([Route("good", "/x/{**rest}", "shop.example.com", "*.example.org:80", "*")])));
    }

    [ResourceTest]
    [Fact]
    public async Task Routes_whose_router_would_not_fit_into_the_memory_are_refused()
    {
        await using var gateway = await TestGateway.StartAsync(server, "size", capacity: Capacity.Of(16 << 20, null));
        var trial = gateway.Services.GetRequiredService<RouteValidator>();

        Assert.NotNull(FaultOf(300, n => n % 2 == 0 ? Route($"r{n}", "", $"h{n}.test") : Route($"r{n}", $"/p{n}")));
        Assert.NotNull(FaultOf(14, n => Route($"r{n}", WithTextAt(n))));
        Assert.Null(FaultOf(1000, n => Route($"r{n}", $"/p{n}/{{id}}/{{**rest}}", $"h{n}.test")));
        Assert.Null(FaultOf(1000, n => Route($"r{n}", "", $"*.h{n}.test")));

        string? FaultOf(int count, Func<int, GatewayRoute> route) =>
            trial.FaultOf(new([.. Enumerable.Range(0, count).Select(route)]));

        static string WithTextAt(int place) =>
            string.Concat(Enumerable.Range(0, 14).Select(n => n == place ? "/a" : $"/{{p{n}}}"));
    }

    [Fact]
    public async Task A_gateway_that_starts_with_unusable_routes_serves_the_corrected_ones()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await server.ReleaseAsync(
            "edge/late",
            "yaml",
            "routes: { r: { service: late, match: { path: /x, hosts: [\"a:b\"] } } }"
        );
        await using var gateway = await TestGateway.StartAsync(server, "late", application: "edge");
        await gateway.RegisterAsync("late", "a", backend.Url);
        using (var ready = await gateway.Admin.GetAsync("/readyz", RestServer.Patience))
        {
            Assert.Equal(System.Net.HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        }

        await server.ReleaseAsync("edge/late", "yaml", "routes: { r: { service: late, match: { path: /x } } }");

        await gateway.UntilAsync(
            "/x",
            text => text.StartsWith("a GET", StringComparison.Ordinal),
            "the corrected routes are there"
        );
    }

    [Fact]
    public async Task A_gateway_starts_with_routes_whose_endpoints_differ_only_in_case()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await server.ReleaseAsync(
            "edge/cases",
            "yaml",
            """
            routes:
              upper: { service: cases, endpoint: Web, match: { path: /upper } }
              lower: { service: cases, endpoint: web, match: { path: /lower } }
              any: { service: cases, match: { path: /x } }
            """
        );

        await using var gateway = await TestGateway.StartAsync(server, "cases", application: "edge");

        await gateway.RegisterAsync("cases", "a", backend.Url);
        await gateway.UntilAsync("/x", text => text.StartsWith("a GET", StringComparison.Ordinal), "the routes work");
    }

    [Fact]
    public void An_endpoint_with_the_name_of_a_protocol_does_not_change_the_protocol_of_another_route() =>
        Assert.Equal(
            [HttpVersionPolicy.RequestVersionOrLower, HttpVersionPolicy.RequestVersionExact],
            RouteTranslation
                .ClustersOf([
                    Route("named", "/a") with
                    {
                        Endpoint = "grpc",
                    },
                    Route("real", "/b") with
                    {
                        Protocol = GatewayProtocol.Grpc,
                    },
                ])
                .Select(static cluster => cluster.HttpRequest!.VersionPolicy!.Value)
        );

    [Fact]
    public async Task Where_two_routes_match_the_more_specific_one_wins_and_none_fails()
    {
        await using var backend = await TestBackend.StartAsync("a");
        // This is not the application that the server checks, because the server would refuse the overlap.
        await using var gateway = await TestGateway.StartAsync(server, "overlap", application: "edge");
        await gateway.RegisterAsync("overlap", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              any: { service: overlap, match: { path: "/{**rest}" }, setHeaders: { x-from: any } }
              wide: { service: overlap, match: { path: "/{**rest}", hosts: ["*.example.com"] }, setHeaders: { x-from: wide } }
              first: { service: overlap, match: { path: "/{**rest}", hosts: [a.example.com, b.example.com] }, setHeaders: { x-from: first } }
              second: { service: overlap, match: { path: "/{**rest}", hosts: [b.example.com, c.example.com] }, setHeaders: { x-from: second } }
              urgent: { service: overlap, match: { path: "/urgent/{**rest}" }, order: -1, setHeaders: { x-from: urgent } }
              exact: { service: overlap, match: { path: /urgent/exact }, setHeaders: { x-from: exact } }
            """
        );

        Assert.Equal("first", await FromAsync("a.example.com"));
        Assert.Equal("first", await FromAsync("b.example.com"));
        Assert.Equal("second", await FromAsync("c.example.com"));
        Assert.Equal("wide", await FromAsync("d.example.com"));
        Assert.Equal("any", await FromAsync("example.org"));
        Assert.Equal("urgent", await FromAsync("b.example.com", "/urgent/x"));

        // The field 'order' has priority over all of that.
        Assert.Equal("urgent", await FromAsync("b.example.com", "/urgent/exact"));

        async Task<string> FromAsync(string host, string path = "/x")
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { Host = host } };
            using var answer = await gateway.Http.SendAsync(request, Patience);
            return (await answer.Content.ReadAsStringAsync(Patience)).Split(' ')[^1];
        }
    }

    [Fact]
    public void A_connection_that_did_not_come_about_in_time_carried_nothing()
    {
        Assert.True(Attempt.WasNothingSent(new Error(new TaskCanceledException("connect", new TimeoutException()))));
        Assert.False(Attempt.WasNothingSent(new Error(new TaskCanceledException("idle"))));
    }

    private static GatewayRoute Route(string name, string path, params string[] hosts) =>
        new()
        {
            Name = name,
            Service = "s",
            Match = new() { Path = path, Hosts = hosts },
        };

    private sealed class Error(Exception exception) : IForwarderErrorFeature
    {
        ForwarderError IForwarderErrorFeature.Error => ForwarderError.RequestTimedOut;

        public Exception Exception => exception;
    }
}
