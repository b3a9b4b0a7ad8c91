using System.Net;
using System.Text.Json;
using Concord.Registry;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Registry;

/// <summary>Tests the REST API of a whole server. Each test uses its own services.</summary>
public sealed class RegistryRestTests(RestServer server) : IClassFixture<RestServer>
{
    private const string Body =
        """{"endpoints": [{"scheme": "http", "host": "10.0.0.1", "port": 8080}, {"name": "metrics", "scheme": "http", "host": "10.0.0.1", "port": 9090}], "zone": "eu-1", "tags": ["blue"], "ttlSeconds": 60, "metadata": {"git-commit": "abc"}}""";

    [Fact]
    public async Task An_instance_is_registered_found_renewed_and_removed()
    {
        var registered = await server.OkAsync(HttpMethod.Put, "/v1/services/rest-a/instances/one", Body);
        Assert.Equal(60, registered.GetProperty("ttlSeconds").GetInt32());
        var generation = registered.GetProperty("generation").GetInt64();

        var found = await server.OkAsync(HttpMethod.Get, "/v1/services/rest-a/instances?healthy=true&tag=blue");
        var one = Assert.Single(found.GetProperty("instances").EnumerateArray());
        Assert.Equal(
            ("one", "passing", "eu-1"),
            (
                one.GetProperty("id").GetString(),
                one.GetProperty("state").GetString(),
                one.GetProperty("zone").GetString()
            )
        );
        Assert.False(found.GetProperty("services")[0].GetProperty("panic").GetBoolean());

        Assert.Equal(
            60,
            (await server.OkAsync(HttpMethod.Post, $"/v1/services/rest-a/instances/one/renew?generation={generation}"))
                .GetProperty("ttlSeconds")
                .GetInt32()
        );
        Assert.True(
            (
                await server.OkAsync(
                    HttpMethod.Put,
                    "/v1/services/rest-a/instances/one/state",
                    """{"state": "draining"}"""
                )
            )
                .GetProperty("changed")
                .GetBoolean()
        );
        Assert.Equal(
            "draining",
            (await server.OkAsync(HttpMethod.Get, "/v1/services/rest-a/instances/one")).GetProperty("state").GetString()
        );
        Assert.True(
            (await server.OkAsync(HttpMethod.Delete, $"/v1/services/rest-a/instances/one?generation={generation}"))
                .GetProperty("changed")
                .GetBoolean()
        );
        await server.RefusedAsync(
            HttpStatusCode.NotFound,
            "unknown_service",
            HttpMethod.Get,
            "/v1/services/rest-a/instances/one"
        );
    }

    [Theory]
    [InlineData("""{"zone": 5}""", "'zone' must be a text")]
    [InlineData("""{"weight": "heavy"}""", "'weight' must be a whole number")]
    [InlineData("""{"persistent": 1}""", "'persistent' must be true or false")]
    [InlineData("""{"tags": "blue"}""", "'tags' must be a list")]
    [InlineData("""{"check": []}""", "'check' must be an object")]
    [InlineData("""{"metadata": {"a.b": 1}}""", "must be a text")]
    [InlineData("""{"endpoints": [{"port": "80"}]}""", "'endpoints[0].port' must be a whole number")]
    public async Task A_value_of_another_type_is_refused_with_the_type_of_its_field(string body, string reason)
    {
        const string Path = "/v1/services/rest-types/instances/one";
        var problem = await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Put,
            Path,
            body
        );

        Assert.Contains(reason, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_waits_for_the_next_change()
    {
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-b/instances/one", Body);
        var first = await server.OkAsync(HttpMethod.Get, "/v1/services/rest-b/instances");
        var since = first.GetProperty("revision").GetInt64();

        var waiting = server.OkAsync(HttpMethod.Get, $"/v1/services/rest-b/instances?wait=60s&since={since}");
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-b/instances/two", Body);
        var second = await waiting;

        Assert.Equal(2, second.GetProperty("instances").GetArrayLength());
        Assert.True(second.GetProperty("revision").GetInt64() > since);

        // Nothing changes, so the same answer comes when the wait is over. A wait from its revision misses no later
        // change.
        var third = await server.OkAsync(
            HttpMethod.Get,
            $"/v1/services/rest-b/instances?wait=50ms&since={second.GetProperty("revision").GetInt64()}"
        );
        Assert.Equal(second.GetProperty("revision").GetInt64(), third.GetProperty("revision").GetInt64());
        Assert.Equal(second.GetProperty("instances").GetRawText(), third.GetProperty("instances").GetRawText());
    }

    [Fact]
    public async Task A_long_poll_takes_a_place_before_it_answers()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var own = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(own.Url) };
        var places = own.Server.Services.GetRequiredService<RegistryStore>().Lists.OfFewInstances;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await places.OccupyAsync("other", cancellation);
        }

        // The store has no such revision, so the poll needs no history and does not wait for a change.
        var poll = http.GetStringAsync("/v1/services/web/instances?wait=60s&since=1000000", cancellation);
        await Wait.UntilAsync(() => places.HasWaitingBesides("other") || poll.IsCompleted, "the poll arrives");

        Assert.False(poll.IsCompleted);
        places.Vacate();
        await poll;
    }

    [Fact]
    public async Task An_answer_does_not_come_for_what_others_write_nor_late_for_another_store()
    {
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-q/instances/one", Body);
        var first = await server.OkAsync(HttpMethod.Get, "/v1/services/rest-q/instances");
        var (since, view) = (first.GetProperty("revision").GetInt64(), first.GetProperty("view").GetString());
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-r/instances/one", Body);

        // Only a change of this view ends the wait, although the store has had other changes since the last answer.
        var waiting = server.OkAsync(
            HttpMethod.Get,
            $"/v1/services/rest-q/instances?wait=60s&since={since}&view={view}"
        );
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-r/instances/two", Body);
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-q/instances/two", Body);
        Assert.Equal(2, (await waiting).GetProperty("instances").GetArrayLength());

        // The client names a view that this store did not have at that revision.
        var other = await server.OkAsync(
            HttpMethod.Get,
            $"/v1/services/rest-q/instances?wait=5m&since={(await waiting).GetProperty("revision").GetInt64()}&view=1"
        );
        Assert.Equal(2, other.GetProperty("instances").GetArrayLength());
        await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Get,
            "/v1/services/rest-q/instances?wait=1s&since=1&view=xyz"
        );
    }

    [Fact]
    public async Task Maintenance_of_an_instance_and_of_a_zone()
    {
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/services/rest-c/instances/one",
            Body.Replace("eu-1", "rest-zone", StringComparison.Ordinal)
        );
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/services/rest-c/instances/one/maintenance",
            """{"reason": "new disk"}"""
        );
        Assert.Equal("maintenance", await StateAsync());
        await server.OkAsync(HttpMethod.Delete, "/v1/services/rest-c/instances/one/maintenance");
        Assert.Equal("passing", await StateAsync());
        await server.OkAsync(HttpMethod.Put, "/v1/zones/rest-zone/maintenance");
        Assert.Equal("maintenance", await StateAsync());
        await server.OkAsync(HttpMethod.Delete, "/v1/zones/rest-zone/maintenance");
        Assert.Equal("passing", await StateAsync());

        async Task<string?> StateAsync() =>
            (await server.OkAsync(HttpMethod.Get, "/v1/services/rest-c/instances/one"))
                .GetProperty("state")
                .GetString();
    }

    [Fact]
    public async Task Prometheus_finds_its_targets()
    {
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-d/instances/one", Body);
        var groups = await server.OkAsync(HttpMethod.Get, "/v1/prometheus/targets?prefix=rest-d");

        var group = Assert.Single(groups.EnumerateArray());
        Assert.Equal("10.0.0.1:9090", group.GetProperty("targets")[0].GetString());
        var labels = group.GetProperty("labels");
        Assert.Equal(("rest-d", ",blue,", "abc"), (Label("service"), Label("tags"), Label("metadata_git_commit")));
        Assert.Equal("http", labels.GetProperty("__scheme__").GetString());

        // An instance that an operator has taken out of service must wake nobody.
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/services/rest-d/instances/one/maintenance",
            """{"reason": "new disk"}"""
        );
        Assert.Empty((await server.OkAsync(HttpMethod.Get, "/v1/prometheus/targets?prefix=rest-d")).EnumerateArray());

        string? Label(string name) => labels.GetProperty($"__meta_concord_{name}").GetString();
    }

    [Fact]
    public async Task An_error_names_the_invalid_field()
    {
        Assert.Equal(
            "endpoints[0].port",
            Field(
                await server.RefusedAsync(
                    HttpStatusCode.BadRequest,
                    "invalid_request",
                    HttpMethod.Put,
                    "/v1/services/rest-e/instances/one",
                    """{"endpoints": [{"scheme": "http", "host": "a", "port": 0}]}"""
                )
            )
        );
        Assert.Equal(
            "wait",
            Field(
                await server.RefusedAsync(
                    HttpStatusCode.BadRequest,
                    "invalid_request",
                    HttpMethod.Get,
                    "/v1/services/rest-e/instances?wait=1h"
                )
            )
        );
        Assert.Equal(
            "state",
            Field(
                await server.RefusedAsync(
                    HttpStatusCode.BadRequest,
                    "invalid_request",
                    HttpMethod.Get,
                    "/v1/services/rest-e/instances?state=happy"
                )
            )
        );
        await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_name",
            HttpMethod.Get,
            "/v1/services/a%20b/instances"
        );
        await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Put,
            "/v1/services/rest-e/instances/one",
            """{"endpoint": []}"""
        );

        var generation = (await server.OkAsync(HttpMethod.Put, "/v1/services/rest-e/instances/one", Body))
            .GetProperty("generation")
            .GetInt64();
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-e/instances/one", Body);
        await server.RefusedAsync(
            HttpStatusCode.Conflict,
            "superseded",
            HttpMethod.Post,
            $"/v1/services/rest-e/instances/one/renew?generation={generation}"
        );

        static string? Field(JsonElement problem) => problem.GetProperty("field").GetString();
    }

    [Fact]
    public async Task The_list_shows_services_by_prefix_and_tag()
    {
        await server.OkAsync(HttpMethod.Put, "/v1/services/rest-f1/instances/one", Body);
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/services/rest-f2/instances/one",
            Body.Replace("blue", "red", StringComparison.Ordinal)
        );

        Assert.Equal("rest-f1 rest-f2", await NamesAsync("?prefix=rest-f"));
        Assert.Equal("rest-f2", await NamesAsync("?prefix=rest-f&tag=red"));

        async Task<string> NamesAsync(string query) =>
            string.Join(
                ' ',
                (await server.OkAsync(HttpMethod.Get, "/v1/services" + query))
                    .GetProperty("services")
                    .EnumerateArray()
                    .Select(one => one.GetProperty("name").GetString())
            );
    }

    /// <summary>One service name is a prefix of another, and services come and go between two pages.</summary>
    [Fact]
    public async Task Lists_come_in_pages_when_somebody_asks_for_them()
    {
        string[] services = ["rest-g", "rest-g-a", "rest-g.b", "rest-g1"];
        foreach (
            var one in services.SelectMany(static service =>
                new[] { $"{service}/instances/a", $"{service}/instances/b" }
            )
        )
        {
            await server.OkAsync(HttpMethod.Put, $"/v1/services/{one}", Body);
        }

        Assert.Equal(services, await PagesAsync("/v1/services?prefix=rest-g", "services", "name"));
        Assert.Equal(["a", "b"], await PagesAsync("/v1/services/rest-g/instances?healthy=true", "instances", "id"));
        var all = await server.OkAsync(HttpMethod.Get, "/v1/services?prefix=rest-g");
        Assert.Equal((4, false), (all.GetProperty("services").GetArrayLength(), all.TryGetProperty("next", out _)));
        foreach (
            var wrong in (string[])
                ["?limit=-1", "/rest-g/instances?limit=-1", "/rest-g/instances?limit=1&wait=1s&since=1"]
        )
        {
            await server.RefusedAsync(
                HttpStatusCode.BadRequest,
                "invalid_request",
                HttpMethod.Get,
                "/v1/services" + wrong
            );
        }

        async Task<List<string>> PagesAsync(string path, string list, string name)
        {
            var names = new List<string>();
            for (var after = ""; ; )
            {
                var page = await server.OkAsync(
                    HttpMethod.Get,
                    $"{path}{(path.Contains('?') ? '&' : '?')}limit=1&after={Uri.EscapeDataString(after)}"
                );
                names.Add(Assert.Single(page.GetProperty(list).EnumerateArray()).GetProperty(name).GetString()!);
                if (!page.TryGetProperty("next", out var next))
                {
                    return names;
                }

                after = next.GetString()!;
            }
        }
    }
}
