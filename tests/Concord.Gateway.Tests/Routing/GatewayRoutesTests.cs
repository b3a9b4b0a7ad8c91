using Concord.Shared.Routing;
using Concord.Shared.Routing.Gateway;

namespace Concord.Tests.Routing;

/// <summary>Tests how a gateway's routes are read, and which errors are reported.</summary>
public sealed class GatewayRoutesTests
{
    [Fact]
    public void Routes_are_read_with_all_their_fields()
    {
        var (routes, faults) = Read(
            "Logging:LogLevel:Default=Debug",
            "routes:shop:service=Shop",
            "routes:shop:match:path=/shop/{**rest}",
            "routes:shop:match:hosts=shop.example.com,*.example.org",
            "routes:shop:match:methods=get,POST",
            "routes:shop:match:headers:x-tenant=blue",
            "routes:shop:match:headers:x-any=*",
            "routes:shop:order=-1",
            "routes:shop:endpoint=public",
            "routes:shop:protocol=grpc",
            "routes:shop:stripPrefix=/shop/",
            "routes:shop:addPrefix=/api",
            "routes:shop:setHeaders:x-from=gateway",
            "routes:shop:setHeaders:cookie=",
            "routes:shop:timeout=500ms",
            "routes:shop:retries:attempts=3",
            "routes:shop:retries:budgetPercent=50",
            "routes:shop:rateLimit:requests=100",
            "routes:shop:balancing=weighted"
        );

        Assert.Empty(faults);
        var route = Assert.Single(routes.Routes);
        Assert.Equal(
            ("shop", "shop", -1, "public", GatewayProtocol.Grpc),
            (route.Name, route.Service, route.Order, route.Endpoint, route.Protocol)
        );
        Assert.Equal(
            ("/shop/{**rest}", "GET POST", "shop.example.com *.example.org"),
            (route.Match.Path, string.Join(' ', route.Match.Methods), string.Join(' ', route.Match.Hosts))
        );
        Assert.Equal(["*"], route.Match.Headers["X-Any"]);
        Assert.Equal(
            ("/shop", "/api", "gateway", ""),
            (route.StripPrefix, route.AddPrefix, route.SetHeaders["x-from"], route.SetHeaders["cookie"])
        );
        Assert.Equal(
            (TimeSpan.FromMilliseconds(500), 3, 50),
            (route.Timeout, route.Retries.Attempts, route.Retries.BudgetPercent)
        );
        Assert.Equal(new GatewayRateLimit(100, TimeSpan.FromSeconds(1)), route.RateLimit);
        Assert.Equal("weighted", route.Balancing);
    }

    [Theory]
    [InlineData("routes:a", "routes:a:match:path=/a")]
    [InlineData("routes:a:match", "routes:a:service=a")]
    [InlineData("routes:a:service", "routes:a:match:path=/a", "routes:a:service=a b")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=a")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=/a/{**rest}/b")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=/{id}/{id}")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=/a/*")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=/a{b}")]
    [InlineData(
        "routes:a:match:methods",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:a:match:methods=FETCH"
    )]
    [InlineData("routes:a:match:hosts", "routes:a:service=a", "routes:a:match:hosts=http://a")]
    [InlineData("routes:a:match:path", "routes:a:service=a", "routes:a:match:path=/{***rest}")]
    [InlineData("routes:a:match:hosts", "routes:a:service=a", "routes:a:match:hosts=shop.example.com:abc")]
    [InlineData("routes:a:match:hosts", "routes:a:service=a", "routes:a:match:hosts=shop..example.com")]
    [InlineData("routes:a:match:hosts", "routes:a:service=a", "routes:a:match:hosts=[::1]:80")]
    [InlineData(
        "routes:a:match:methods",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:a:match:methods=CONNECT"
    )]
    [InlineData("routes:a:setHeaders:x y", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:setHeaders:x y=1")]
    [InlineData(
        "routes:a:setHeaders:x",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:a:setHeaders:x=1\r\ny: 2"
    )]
    [InlineData(
        "routes:a:setHeaders:Transfer-Encoding",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:a:setHeaders:Transfer-Encoding=chunked"
    )]
    [InlineData("routes:a:preserveHost", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:preserveHost=yes")]
    [InlineData("routes:a:idleTimeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:idleTimeout=1ms")]
    [InlineData("routes:a:timeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:timeout=30")]
    [InlineData("routes:a:timeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:timeout=1.5s")]
    [InlineData("routes:a:timeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:timeout=1m30s")]
    [InlineData("routes:a:timeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:timeout=1d")]
    [InlineData("routes:a:timeout", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:timeout=2147483647h")]
    [InlineData(
        "routes:a:retries:attempts",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:a:retries:attempts=99"
    )]
    [InlineData("routes:a:stripPrefix", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:stripPrefix=a")]
    [InlineData("routes:a:balancing", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:balancing=best")]
    [InlineData("routes:a:protocol", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:protocol=http3")]
    [InlineData("routes:a:time-out", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:time-out=3s")]
    [InlineData("routes:a:rateLimit", "routes:a:service=a", "routes:a:match:path=/a", "routes:a:rateLimit:per=1s")]
    [InlineData(
        "routes:b",
        "routes:a:service=a",
        "routes:a:match:path=/a",
        "routes:b:service=b",
        "routes:b:match:path=/A"
    )]
    [InlineData(
        "routes:b",
        "routes:a:service=a",
        "routes:a:match:path=/a/{id}",
        "routes:b:service=b",
        "routes:b:match:path=/a/{name}"
    )]
    public void A_fault_names_its_field_and_the_remedy(string field, params string[] settings)
    {
        var fault = Assert.Single(Read(settings).Faults);

        Assert.Equal(field, fault.Field);
        Assert.NotEmpty(fault.Remedy);
    }

    [Theory]
    [InlineData(true, "match:hosts=a.example.com,b.example.com", "match:hosts=b.example.com,c.example.com")]
    [InlineData(true, "match:hosts=*.example.com", "match:hosts=*.shop.example.com")]
    [InlineData(true, "match:hosts=*.shop.example.com", "match:hosts=*.example.com")]
    [InlineData(true, "match:methods=GET,PUT", "match:methods=POST,PUT")]
    [InlineData(true, "match:headers:x=1", "match:headers:y=1")]
    [InlineData(false, "match:hosts=a.example.com", "match:hosts=*.example.com")]
    [InlineData(false, "match:hosts=a.example.com:80", "match:hosts=a.example.com:81")]
    [InlineData(false, "match:methods=GET", "match:methods=POST")]
    [InlineData(false, "match:methods=GET", "match:hosts=a.example.com")]
    [InlineData(false, "match:headers:x=1", "match:headers:x=2")]
    [InlineData(false, "match:headers:x=1", "order=0")]
    public void Routes_between_which_nothing_decides_are_refused_when_they_are_published(
        bool isRefused,
        string first,
        string second
    )
    {
        string[] settings =
        [
            "routes:a:service=a",
            "routes:a:match:path=/x",
            $"routes:a:{first}",
            "routes:b:service=b",
            "routes:b:match:path=/x",
            $"routes:b:{second}",
        ];

        var faults = TrafficDocuments.FaultsOf(
            TrafficDocuments.GatewayApplication,
            "application",
            RouteRulesTests.Document(settings),
            isLayer: false
        );

        Assert.Equal(isRefused ? ["routes:b"] : [], faults.Select(fault => fault.Field));
        // A gateway that finds such routes in an older release keeps working.
        Assert.Empty(Read(settings).Faults);
    }

    /// <summary>
    /// Each host of one route would be compared with each host of the other. That would take minutes for one document.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Routes_with_very_many_hosts_are_not_compared_for_minutes(bool isLayer)
    {
        var hosts = Enumerable.Range(0, 30_000).ToList();
        var document = RouteRulesTests.Document(
            "routes:a:service=a",
            "routes:a:match:path=/x",
            $"routes:a:match:hosts={string.Join(',', hosts.Select(static i => $"a{i}"))}",
            "routes:b:service=b",
            "routes:b:match:path=/x",
            $"routes:b:match:hosts={string.Join(',', hosts.Select(static i => $"b{i}"))}"
        );

        var faults = TrafficDocuments.FaultsOf(TrafficDocuments.GatewayApplication, "application", document, isLayer);

        Assert.Equal(isLayer ? [] : ["routes"], faults.Select(fault => fault.Field));
    }

    [Fact]
    public void Only_the_first_thousand_errors_are_kept()
    {
        var methods = string.Join(',', Enumerable.Repeat("x", 5_000));

        var (_, faults) = Read("routes:a:service=a", "routes:a:match:path=/a", $"routes:a:match:methods={methods}");

        Assert.Equal(1_000, faults.Count);
    }

    [Fact]
    public void The_elements_of_all_lists_together_are_limited_only_before_they_are_published()
    {
        var values = string.Join(',', Enumerable.Repeat("x", 120_000));

        var document = RouteRulesTests.Document([
            "routes:a:service=a",
            "routes:a:match:path=/a",
            $"routes:a:match:headers:one={values}",
            $"routes:a:match:headers:two={values}",
        ]);
        var split = RouteRulesTests.Document([$"split:0:tags={values},{values}", "split:0:percent=100"]);

        var faults = TrafficDocuments.FaultsOf("gateway", "application", document, isLayer: false);

        Assert.Empty(TrafficDocuments.ReadRoutes(document).Faults);
        Assert.Empty(TrafficDocuments.ReadRules(split).Faults);
        Assert.Equal(
            "With 'routes:a:match:headers:two', the lists have more than 200000 elements.",
            faults.Select(fault => fault.Message).FirstOrDefault()
        );
    }

    [Fact]
    public void The_ways_to_choose_are_the_clients_policies() =>
        Assert.Equal(Concord.Client.Balancing.BalancingPolicies.Names, GatewayBalancing.All);

    [Fact]
    public void A_route_that_an_upper_layer_emptied_is_gone() =>
        Assert.Equal(
            "b",
            Assert
                .Single(
                    Read(
                        "routes:a:service=",
                        "routes:a:match:path=",
                        "routes:b:service=b",
                        "routes:b:match:path=/b"
                    ).Routes.Routes
                )
                .Name
        );

    private static (GatewayRoutes Routes, IReadOnlyList<DocumentFault> Faults) Read(params string[] settings) =>
        TrafficDocuments.ReadRoutes(RouteRulesTests.Document(settings));
}
