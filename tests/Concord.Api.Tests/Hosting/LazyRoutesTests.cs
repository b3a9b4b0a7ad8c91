using Concord.Api;
using Concord.Api.Etcd;
using Concord.Tests.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Hosting;

public sealed class LazyRoutesTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private LazyRoutes OfServer => server.Services.GetRequiredService<LazyRoutes>();

    [Fact]
    public void A_request_maps_only_its_own_group_and_only_once()
    {
        var routes = new LazyRoutes(server.Services);
        List<string> mapped = [];
        foreach (var name in (string[])["a", "b", "c"])
        {
            routes.Add(
                EndpointPolicy.Root,
                group =>
                {
                    mapped.Add(name);
                    group.MapPost($"/{name}/call", Answer);
                },
                name
            );
        }

        var found = Find(routes.Match, "POST", "/b/call");
        Assert.Same(found, Find(routes.Match, "POST", "/b/call"));
        Assert.Equal(["b"], mapped);

        Assert.Same(found, routes.Endpoints[1]);
        Assert.Equal(["b", "a", "c"], mapped);
    }

    [Theory]
    [InlineData("GET", "/a/call")]
    [InlineData("POST", "/a/twice")]
    [InlineData("POST", "/a/{name}")]
    [InlineData("POST", "/A/call")]
    [InlineData("POST", "/a")]
    [InlineData("POST", "/")]
    [InlineData("OPTIONS", "")]
    public void A_request_without_one_exact_route_is_left_to_the_router(string method, string path)
    {
        var routes = new LazyRoutes(server.Services);
        routes.Add(
            EndpointPolicy.Root,
            static group =>
            {
                group.MapPost("/a/call", Answer);
#pragma warning disable ASP0022 // The test needs an ambiguous route.
                group.MapPost("/a/twice", Answer);
                group.Map("/a/twice", Answer);
#pragma warning restore ASP0022
                group.MapPost("/a/{name}", Answer);
            },
            "a"
        );

        Assert.Null(Find(routes.Match, method, path));
    }

    [Fact]
    public void A_group_that_failed_is_mapped_by_the_next_request()
    {
        var routes = new LazyRoutes(server.Services);
        var attempts = 0;
        routes.Add(
            EndpointPolicy.Root,
            group => group.Map(attempts++ == 0 ? throw new InsufficientMemoryException() : "/a", Answer),
            "a"
        );

        Assert.Throws<InsufficientMemoryException>(() => Find(routes.Match, "GET", "/a"));
        Assert.NotNull(Find(routes.Match, "GET", "/a"));
    }

    /// <summary>A wrong name of a service would not fail any call. Its first call would only map all groups.</summary>
    [Fact]
    public void No_method_of_gRPC_or_its_gateway_and_no_probe_needs_the_router()
    {
        var methods = OfServer.GrpcMethods.Select(static method => method.FullName).ToList();

        Assert.Contains("/etcdserverpb.Watch/Watch", methods);
        Assert.All([.. methods, "/v3/kv/range"], path => Assert.NotNull(Find(OfServer.Match, "POST", path)));
        Assert.All(["/health", "/livez", "/readyz", "/readyz/non_learner", "/version", "/metrics"], path =>
            Assert.NotNull(Find(OfServer.Match, "GET", path))
        );
    }

    [Fact]
    public void The_router_would_choose_the_same_endpoints()
    {
        var app = new ApplicationBuilder(server.Services).UseRouting();
        ((IEndpointRouteBuilder)app.Properties["__EndpointRouteBuilder"]!).DataSources.Add(OfServer);
        app.Run(Answer);
        var router = app.Build();
        var found = (
            from endpoint in OfServer.Endpoints.OfType<RouteEndpoint>()
            from method in (string[])["GET", "POST", "OPTIONS"]
            let path = "/" + endpoint.RoutePattern.RawText!.TrimStart('/')
            where Find(OfServer.Match, method, path) is not null
            select (method, path)
        ).ToList();

        Assert.InRange(found.Count, 100, int.MaxValue);
        Assert.All(found, one =>
            Assert.Same(Find(_ => router, one.method, one.path), Find(OfServer.Match, one.method, one.path))
        );
    }

    [Fact]
    public async Task A_method_without_a_policy_needs_root_even_if_unknown_methods_do_not()
    {
        var routes = new LazyRoutes(server.Services, EndpointPolicy.Open);
        routes.AddGrpc<LockService>("v3lockpb.Lock", static _ => null, unknown: EndpointPolicy.User);
        var http = new DefaultHttpContext { Request = { Path = "/v3lockpb.Lock/Unlock" } };

        await routes.SelectPolicy(Answer)(http);

        Assert.Same(EndpointPolicy.Root, http.Features.Get<EndpointPolicy>());
    }

    private static Task Answer(HttpContext http) => Task.CompletedTask;

    private Endpoint? Find(Func<RequestDelegate, RequestDelegate> middleware, string method, string path)
    {
        var http = new DefaultHttpContext { RequestServices = server.Services };
        (http.Request.Method, http.Request.Path) = (method, new(path));
        Assert.True(middleware(Answer)(http).IsCompletedSuccessfully);
        return http.GetEndpoint();
    }
}
