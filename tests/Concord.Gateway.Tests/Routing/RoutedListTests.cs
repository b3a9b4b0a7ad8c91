using System.Net;
using System.Text.Json;
using Concord.Client;
using Concord.Client.Balancing;
using Concord.Client.Routing;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Registry.Push;
using Concord.Shared.Routing;
using Concord.Tests.Approvals;
using Concord.Tests.Client;
using Concord.Tests.Client.Balancing;
using Concord.Tests.Configs;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Routing;

/// <summary>The server applies the rules for callers over HTTP. Each test has its own environment.</summary>
public sealed class RoutedListTests(RestServer server) : IClassFixture<RestServer>
{
    private const string Tenth = """split: [{version: "2", percent: 10}, {percent: 90}]""";

    private static readonly string[] Zones = ["eu-1", "eu-2", "us-1", ""];
    private static readonly string[] Versions = ["1.0", "1.1", "2"];
    private static readonly string[] Steps = ["own-zone", "own-region", "zone:eu-2", "region:us"];
    private static readonly string[] States = ["passing", "passing", "warning", "critical", "critical", "draining"];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_weights_give_the_shares_of_the_dotnet_balancer()
    {
        const int Picks = 20_000;
        await using var client = new ConcordClient(server.Url.ToString());
        for (var seed = 1; seed <= 60; seed++)
        {
            var (random, service) = (new Random(seed), $"random-{seed}");
            var document = RandomRules(random);
            await server.ReleaseAsync($"routing/random/{service}", "json", document);
            await RegisterRandomFleetAsync(service, random);
            var place = PlaceOf(Zones[random.Next(Zones.Length)]);

            await using var rules = client.FollowRouting(service, "random");
            await rules.Ready.WaitAsync(Wait.Bound, Stop);
            using var routing = new RuleRouting(rules, place);
            using var pool = new EndpointPool(
                service,
                new()
                {
                    Routing = routing,
                    Policy = BalancingPolicies.Weighted(1),
                    Seed = 7,
                }
            );
            pool.Update(await client.Registry.ListInstancesAsync(new() { Service = service }, Stop));
            var weights = WeightsOf(
                await ListAsync(service, $"environment=random&callerZone={place.Zone}&callerRegion={place.Region}")
            );

            var about = $"Seed {seed}, {place}, {document}: {Text(weights)}";
            Assert.True(pool.Callable.Select(one => one.Instance.Id).SequenceEqual(weights.Keys), about);
            foreach (var (id, count) in weights.Count == 0 ? [] : pool.Count(Picks))
            {
                var difference = ((double)count / Picks) - ((double)weights[id] / weights.Values.Sum());
                Assert.True(Math.Abs(difference) < 0.015, $"{about}; {id} has {count} picks");
            }
        }
    }

    [Fact]
    public async Task Without_rules_the_instances_that_may_be_called_keep_their_weights()
    {
        await RegisterAsync("plain", "a", weight: 7);
        await RegisterAsync("plain", "b", state: "warning");
        await RegisterAsync("plain", "c", state: "critical");
        await RegisterAsync("plain", "d", state: "draining");
        await RegisterAsync("plain", "e", weight: 0);

        Assert.Equal("a 7, b 100", Text(await ListAsync("plain", "environment=plain")));
        Assert.Equal("", Text(await ListAsync("nobody", "environment=plain")));
    }

    [Fact]
    public async Task The_rules_of_a_service_override_those_for_all_and_critical_instances_move_calls()
    {
        await RegisterAsync("layered", "a", "eu-1");
        await RegisterAsync("layered", "b", "eu-1", state: "critical");
        await RegisterAsync("layered", "c", "eu-2");
        await RegisterAsync("layered", "d", "us-1");
        const string Caller = "environment=layered&callerZone=eu-1&healthy=true";

        await server.ReleaseAsync("routing/layered", "yaml", "{failover: [own-zone, any], maintenance: {us-1: work}}");
        Assert.Equal("a 714286, c 285714", Text(await ListAsync("layered", Caller)));

        await server.ReleaseAsync("routing/layered/layered", "yaml", "failoverBelow: 50");
        Assert.Equal("a 100", Text(await ListAsync("layered", Caller)));
    }

    [Fact]
    public async Task A_caller_without_an_environment_follows_the_rules_of_prod()
    {
        await RegisterTwoVersionsAsync("anywhere");
        await server.ReleaseAsync("routing/prod/anywhere", "yaml", Tenth);

        Assert.Equal("new 100000, old 900000", Text(await ListAsync("anywhere", "healthy=true")));
    }

    [Fact]
    public async Task A_poll_returns_when_rules_change_its_weights_or_instances_change_and_is_no_subscriber()
    {
        await RegisterTwoVersionsAsync("polled");
        var first = await ListAsync("polled", "environment=polled");
        var waiting = await BeginPollAsync("polled", first);

        await server.ReleaseAsync("routing/polled/polled", "yaml", "splitBy: address");
        var listed = await server.OkAsync(HttpMethod.Get, "/v1/apps/routing/polled/instances");
        Assert.Empty(listed.GetProperty("instances").EnumerateArray());
        await server.ReleaseAsync("routing/polled/polled", "yaml", $"splitBy: address\n{Tenth}");
        var second = await waiting;
        Assert.Equal("new 100000, old 900000", Text(second));

        // This caller was between two polls during the release.
        Assert.Equal(Text(second), Text(await PollAsync("polled", first)));

        waiting = await BeginPollAsync("polled", second);
        await RegisterAsync("polled", "new", version: "2", state: "critical");
        Assert.Equal("old 100", Text(await waiting));
    }

    [Fact]
    public async Task A_poll_returns_when_imported_rules_change()
    {
        await RegisterAsync("importing", "a", "eu-1");
        await RegisterAsync("importing", "b", "eu-2");
        await server.ReleaseAsync("zones/importing", "yaml", "maintenance: {eu-1: work}");
        await server.ReleaseAsync("routing/importing/imports", "yaml", "- zones");
        var first = await ListAsync("importing", "environment=importing");
        Assert.Equal("b 100", Text(first));

        var waiting = await BeginPollAsync("importing", first);
        await server.ReleaseAsync("zones/importing", "yaml", "maintenance: {eu-2: work}");

        Assert.Equal("a 100", Text(await waiting));
    }

    [Fact]
    public async Task Invalid_rules_count_as_none()
    {
        await RegisterTwoVersionsAsync("invalid");
        await server.ReleaseAsync("routing/invalid/invalid", "yaml", """split: [{version: "3", percent: 100}]""");
        Assert.Equal("", Text(await ListAsync("invalid", "environment=invalid")));

        // Without its validators, the server stores what another version or a copy of keys could have written.
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/apps/routing/invalid/configurations/invalid/draft?format=properties",
            "split.0.version=3\nsplit.0.percent=95\n",
            "text/plain"
        );
        var store = server.Services.GetRequiredService<ConfigStore>();
        await new ConfigReleases(store, TimeProvider.System, NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = new([], []),
        }.PublishAsync([ConfigCentre.Target("routing/invalid")], new("test", ""), Stop);

        Assert.Equal("new 100, old 100", Text(await ListAsync("invalid", "environment=invalid")));
    }

    [Fact]
    public async Task A_caller_needs_no_right_on_the_rules_and_learns_only_the_weights()
    {
        const string List = "/v1/services/shop/instances?routed=true&environment=dev";
        await using var team = await Team.StartAsync();
        await team.OkAsync(
            "root",
            "role add caller",
            "user add caller:caller --role caller",
            "service register shop --id a --address http://127.0.0.1:1 --zone eu-1",
            "service register shop --id b --address http://127.0.0.1:2 --zone eu-2",
            "config put routing/dev/shop maintenance:eu-1=confidential",
            "config publish routing/dev -m m"
        );
        Assert.Equal(HttpStatusCode.Forbidden, (await team.RestAsync("caller", "GET", List)).Status);

        await team.OkAsync("root", "role grant caller read /concord/registry/instances/shop/ --prefix");
        var before = JsonElement.Parse((await team.RestAsync("caller", "GET", List)).Body);
        await team.OkAsync(
            "root",
            "config put routing/dev/shop maintenance:eu-1=other",
            "config publish routing/dev -m m"
        );
        var after = JsonElement.Parse((await team.RestAsync("caller", "GET", List)).Body);

        Assert.Equal("b 100", Text(before));
        Assert.DoesNotContain("confidential", before.ToString(), StringComparison.Ordinal);
        Assert.Equal(before.GetProperty("view").GetString(), after.GetProperty("view").GetString());
        await team.RefusedAsync("caller", "config get routing/dev/shop", "ermission");
    }

    [Fact]
    public async Task A_caller_that_could_not_follow_the_list_is_refused_at_the_start()
    {
        const string List = "/v1/services/shop/instances?routed=true";
        await using var team = await Team.StartAsync();
        await team.OkAsync(
            "root",
            "role add caller",
            "user add caller:caller --role caller",
            "role grant caller read /concord/registry/environments/prod/shop",
            "service register shop --id a --address http://127.0.0.1:1 --environment prod"
        );

        var (status, body) = await team.RestAsync("caller", "GET", List);

        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.Contains("in all environments, and the request names none", body, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await team.RestAsync("caller", "GET", $"{List}&environment=prod")).Status);
    }

    [Theory]
    [InlineData("state=passing")]
    [InlineData("limit=1")]
    public Task A_part_of_a_routed_list_is_refused(string part) =>
        server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Get,
            $"/v1/services/shop/instances?routed=true&{part}"
        );

    private static CallerPlace PlaceOf(string zone) => new(zone, zone.Split('-')[0]);

    private static string RandomRules(Random random)
    {
        var rules = new Dictionary<string, object> { ["failoverBelow"] = random.Next(1, 101) };
        if (random.Next(3) > 0)
        {
            var (first, second) = (10 * random.Next(6), 5 * random.Next(6));
            rules["split"] = new object[]
            {
                new { tags = (string[])["blue"], percent = first },
                new { version = random.Next(2) == 0 ? "1.*" : "2", percent = second },
                new { percent = 100 - first - second },
            };
        }

        if (random.Next(3) > 0)
        {
            var steps = Steps.Where(_ => random.Next(2) == 0).ToList();
            rules["failover"] = steps.Count == 0 || random.Next(3) > 0 ? [.. steps, "any"] : steps;
        }

        if (random.Next(4) == 0)
        {
            rules["maintenance"] = new Dictionary<string, string> { [Zones[random.Next(3)]] = "work" };
        }

        return JsonSerializer.Serialize(rules);
    }

    private static SortedDictionary<string, int> WeightsOf(JsonElement list) =>
        new(
            list.GetProperty("instances")
                .EnumerateArray()
                .ToDictionary(one => one.GetProperty("id").GetString()!, one => one.GetProperty("weight").GetInt32()),
            StringComparer.Ordinal
        );

    private static string Text(JsonElement list) => Text(WeightsOf(list));

    private static string Text(SortedDictionary<string, int> weights) =>
        string.Join(", ", weights.Select(one => $"{one.Key} {one.Value}"));

    private async Task RegisterRandomFleetAsync(string service, Random random)
    {
        var settings = $$"""{"panicPercent": {{30 * random.Next(4)}}}""";
        await Task.WhenAll(
            Enumerable
                .Range(0, random.Next(1, 14))
                .Select(i =>
                    RegisterAsync(
                        service,
                        $"i{i}",
                        Zones[random.Next(Zones.Length)],
                        Versions[random.Next(Versions.Length)],
                        States[random.Next(States.Length)],
                        50 * random.Next(7),
                        random.Next(4) == 0 ? "blue" : "green"
                    )
                )
        );
        await server.OkAsync(HttpMethod.Put, $"/v1/services/{service}/settings", settings);
    }

    private async Task RegisterTwoVersionsAsync(string service)
    {
        await RegisterAsync(service, "old");
        await RegisterAsync(service, "new", version: "2");
    }

    private Task<JsonElement> RegisterAsync(
        string service,
        string id,
        string zone = "",
        string version = "1",
        string state = "passing",
        int weight = 100,
        string tag = "green"
    ) =>
        server.OkAsync(
            HttpMethod.Put,
            $"/v1/services/{service}/instances/{id}",
            $$"""
            {"persistent": true, "endpoints": [{"scheme": "http", "host": "{{id}}.example", "port": 80}],
             "zone": "{{zone}}", "region": "{{PlaceOf(zone).Region}}", "version": "{{version}}", "state": "{{state}}",
             "weight": {{weight}}, "tags": ["{{tag}}"]}
            """
        );

    private Task<JsonElement> ListAsync(string service, string parameters) =>
        server.OkAsync(HttpMethod.Get, $"/v1/services/{service}/instances?routed=true&{parameters}");

    /// <summary>It waits longer than the test does.</summary>
    private Task<JsonElement> PollAsync(string name, JsonElement last) =>
        ListAsync(
            name,
            $"environment={name}&wait=300s&since={last.GetProperty("revision")}&view={last.GetProperty("view")}"
        );

    private async Task<Task<JsonElement>> BeginPollAsync(string name, JsonElement last)
    {
        var waiting = PollAsync(name, last);
        var hub = server.Services.GetRequiredService<RegistryHub>();
        await Wait.UntilAsync(() => hub.FollowerCount == 1, "the poll waits");
        return waiting;
    }
}
