using System.Net;

namespace Concord.Tests.Configs.Rest;

public sealed class JsonMethodTests(RestServer server) : IClassFixture<RestServer>
{
    private const string Publish = "/v1/rpc/Configs/Publish";

    [Fact]
    public async Task A_misspelt_field_publishes_nothing()
    {
        const string Targets = """ "targets": [{"application": "misspelt", "environment": "prod"}] """;
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/apps/misspelt/prod/configurations/application/draft?format=json",
            "{}"
        );

        var problem = await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Post,
            Publish,
            "{" + Targets + """, "dryRn": true}"""
        );

        Assert.Contains("dryRn", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains("dryRun", problem.GetProperty("remedy").GetString(), StringComparison.Ordinal);
        await server.OkAsync(HttpMethod.Post, Publish, "{" + Targets + "}");
        await server.OkAsync(HttpMethod.Get, "/v1/apps/misspelt/prod/effective");
    }

    [Theory]
    [InlineData("""{"targets": [{"application": "a"}, {"environment": 1}]}""", "(at 'targets[1].environment')")]
    [InlineData("\uFEFF{\"author\": true}", "(at 'author')")]
    [InlineData("""{"targets": {"application": "a"}}""", "(at 'targets')")]
    public async Task A_wrong_type_is_named_by_its_place(string body, string place)
    {
        var problem = await server.RefusedAsync(
            HttpStatusCode.BadRequest,
            "invalid_request",
            HttpMethod.Post,
            Publish,
            body
        );

        Assert.EndsWith(place, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_expected_release_serves_targets_that_were_released_apart()
    {
        await server.ReleaseAsync("apart/dev", "json", "{}");
        await server.ReleaseAsync("apart/prod", "json", "{}");
        var newest = (await server.OkAsync(HttpMethod.Get, "/v1/apps/apart/prod/effective"))
            .GetProperty("release")
            .GetInt64();
        await server.OkAsync(
            HttpMethod.Put,
            "/v1/apps/apart/dev/configurations/application/draft?format=json",
            """{"a":1}"""
        );

        foreach (var refused in (string[])[Body(newest, "false"), Body(newest - 2, "true"), Body(newest + 1, "true")])
        {
            await server.RefusedAsync(HttpStatusCode.Conflict, "conflict", HttpMethod.Post, Publish, refused);
        }

        await server.OkAsync(HttpMethod.Post, Publish, Body(newest, "true"));

        static string Body(long expected, string orOlder) =>
            $$"""{"targets": [{"application": "apart", "environment": "dev", "expectedRelease": {{expected}}, "orOlder": {{orOlder}} }]}""";
    }

    [Fact]
    public async Task Of_overlapping_mirrors_that_are_added_at_once_only_one_succeeds()
    {
        await server.ReleaseAsync("mirrored/default", "json", "{}");
        var url = $"etcd://ann:secret@127.0.0.1:{Tests.Mirrors.ReservedPorts.Next()}";

        var statuses = await Task.WhenAll(Enumerable.Range(0, 12).Select(AddAsync));

        Assert.Equal([HttpStatusCode.OK], statuses.Where(static one => one != HttpStatusCode.Conflict));
        var listed = await server.OkAsync(HttpMethod.Post, "/v1/rpc/Stores/ListMirrors");
        var mirror = Assert.Single(listed.GetProperty("entries").EnumerateArray()).GetProperty("mirror");
        Assert.DoesNotContain("secret", mirror.GetProperty("url").GetString(), StringComparison.Ordinal);
        var removal = $$"""{"name": "{{mirror.GetProperty("name")}}"}""";
        await server.OkAsync(HttpMethod.Post, "/v1/rpc/Stores/RemoveMirror", removal);
        await server.RefusedAsync(
            HttpStatusCode.NotFound,
            "unknown_mirror",
            HttpMethod.Post,
            "/v1/rpc/Stores/RemoveMirror",
            removal
        );

        async Task<HttpStatusCode> AddAsync(int depth)
        {
            var key = string.Join('/', Enumerable.Repeat("a", depth + 1));
            var body = $$"""{"name": "m{{depth}}", "url": "{{url}}", "application": "mirrored", "key": "{{key}}"}""";
            using var answer = await server.SendAsync(HttpMethod.Post, "/v1/rpc/Stores/AddMirror", body);
            return answer.StatusCode;
        }
    }

    [Theory]
    [InlineData("Configs/GetRelease", """{"number": 999999}""", HttpStatusCode.NotFound, "unknown_release")]
    [InlineData("Regions/GetGlobal", """{"key": ""}""", HttpStatusCode.BadRequest, "invalid_request")]
    [InlineData("Stores/MoveEngine", """{"target": ""}""", HttpStatusCode.BadRequest, "invalid_request")]
    [InlineData("Regions/PublishEverywhere", "{}", HttpStatusCode.BadRequest, "invalid_request")]
    [InlineData("Configs/Watch", "{}", HttpStatusCode.NotFound, "unknown_path")]
    public Task Errors_are_problem_details(string method, string body, HttpStatusCode status, string code) =>
        server.RefusedAsync(status, code, HttpMethod.Post, $"/v1/rpc/{method}", body);

    [Fact]
    public async Task A_damaged_body_is_the_callers_error()
    {
        const string Body = """{"targets": [{"application": "a", "selector": {"zone": "\u00e9"}}], "dryRun": true}""";
        var random = new Random(81);
        for (var i = 0; i < 300; i++)
        {
            var at = random.Next(Body.Length);
            var body =
                Body[..at]
                + random.GetItems(["null", "[", "{", "1e999", "-", "\"", ",", "[null]", ""], 1)[0]
                + Body[random.Next(at, Body.Length)..];

            using var answer = await server.SendAsync(HttpMethod.Post, Publish, body);

            Assert.True((int)answer.StatusCode is >= 400 and < 500, $"{answer.StatusCode}: {body}");
        }
    }
}
