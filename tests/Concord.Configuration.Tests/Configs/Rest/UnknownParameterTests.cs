using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Concord.Tests.Configs.Rest;

public sealed class UnknownParameterTests(RestServer server) : IClassFixture<RestServer>
{
    /// <summary>They change no stored data, although their method is not GET.</summary>
    private static readonly string[] Tolerant =
    [
        "CheckSchema",
        "EvaluateFlag",
        "EvaluateFlags",
        "LeaveEffective",
        "PollEffective",
        "ReportEffective",
    ];

    /// <summary>Their body is the user's own document.</summary>
    private static readonly string[] Documents = ["PutDraft", "PutSchema"];

    [Fact]
    public async Task A_dry_run_in_the_query_publishes_nothing()
    {
        await server.ReleaseAsync("dry/prod", "json", """{"Limit": 1}""");
        const string Draft = "/v1/apps/dry/prod/configurations/application/draft";
        await server.OkAsync(HttpMethod.Patch, Draft, """{"set": {"Limit": "2"}}""");

        await RefusedAsync(
            HttpMethod.Post,
            "/v1/releases?dryRun=true",
            """{"targets": [{"application": "dry", "environment": "prod"}]}"""
        );

        var served = await server.OkAsync(HttpMethod.Get, "/v1/apps/dry/prod/effective");
        Assert.Equal("1", served.GetProperty("settings").GetProperty("Limit").GetString());
    }

    [Fact]
    public async Task A_document_names_its_author_in_the_query()
    {
        const string Draft = "/v1/apps/named/prod/configurations/application/draft?format=json&author=ann";

        var draft = await server.OkAsync(HttpMethod.Put, Draft, """{"a": 1}""");

        Assert.Equal("ann", draft.GetProperty("author").GetString());
    }

    [Fact]
    public async Task Every_write_refuses_an_unknown_parameter_and_an_unknown_field()
    {
        var document = await server.OkAsync(HttpMethod.Get, "/openapi/v1.json");
        var writes = (
            from path in document.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            let name = method.Value.GetProperty("operationId").GetString()
            where method.Name != "get" && !Tolerant.Contains(name)
            let url = Regex.Replace(path.Name.Replace("{step}", "approve", StringComparison.Ordinal), "{[^}]*}", "1")
            let required = name == "RenewServiceInstance" ? "generation=1" : ""
            select (name, Method: HttpMethod.Parse(method.Name), Url: $"{url}?{required}", Known: QueryOf(method.Value))
        ).ToList();

        Assert.Contains(writes, static one => one.name == "DeregisterServiceInstance");
        foreach (var (name, method, url, known) in writes)
        {
            var (detail, remedy) = await RefusedAsync(method, $"{url}&stray=1&cancellation=1");
            Assert.Equal("There is no query parameter 'stray' or 'cancellation'.", detail);
            Assert.Contains(
                known.Length > 0 ? $"these query parameters: {known}." : "no query parameters.",
                remedy,
                StringComparison.Ordinal
            );
            if (!Documents.Contains(name))
            {
                (detail, remedy) = await RefusedAsync(method, url, """{"stray": 1}""");
                Assert.Contains("stray", detail, StringComparison.Ordinal);
                Assert.Matches("has these (members|fields): |has no fields|takes no body", remedy);
            }
        }

        static string QueryOf(JsonElement operation) =>
            operation.TryGetProperty("parameters", out var all)
                ? string.Join(
                    ", ",
                    all.EnumerateArray()
                        .Where(static one => one.GetProperty("in").GetString() == "query")
                        .Select(static one => one.GetProperty("name").GetString())
                )
                : "";
    }

    [Theory]
    [InlineData("/v1/releases", """{"dryRn": true}""", "dryRun")]
    [InlineData("/v1/releases", """{"targets": [{"it's": 1}]}""", "environment")]
    [InlineData("/v1/rollouts", """{"plan": {"gates": [{"uri": ""}]}}""", "url, query")]
    [InlineData("/v1/rpc/Configs/Publish", """{"targets": [{"env": "prod"}]}""", "environment")]
    public async Task The_remedy_has_the_members_of_the_object_at_fault(string url, string body, string known) =>
        Assert.Contains(known, (await RefusedAsync(HttpMethod.Post, url, body)).Remedy, StringComparison.Ordinal);

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("{}")]
    public async Task A_route_without_a_body_takes_an_empty_one(string? body)
    {
        const string Instance = "/v1/services/plain/instances/a";
        var lease = await server.OkAsync(
            HttpMethod.Put,
            Instance,
            """{"endpoints": [{"scheme": "http", "host": "127.0.0.1", "port": 1}], "ttlSeconds": 300}"""
        );

        await server.OkAsync(HttpMethod.Post, $"{Instance}/renew?generation={lease.GetProperty("generation")}", body);
        await server.OkAsync(HttpMethod.Delete, $"{Instance}?Generation={lease.GetProperty("generation")}", body);
    }

    [Theory]
    [InlineData("GET", "?name=application", null)]
    [InlineData("POST", "/poll?INSTANCE=a", null)]
    [InlineData("POST", "/report?instance=a", """{"applied": {"version": "1", "release": 1}}""")]
    [InlineData("POST", "/goodbye?instance=a", null)]
    public async Task A_read_and_a_newer_subscriber_get_an_answer_with_a_warning(
        string method,
        string route,
        string? body
    )
    {
        var app = $"newer-{Guid.NewGuid():N}";
        await server.ReleaseAsync($"{app}/prod", "json", "{}");

        using var answer = await server.SendAsync(
            HttpMethod.Parse(method),
            $"/v1/apps/{app}/prod/effective{route}&new=1&a%0Ab=1&access=1",
            body
        );

        // The report has no stream that it belongs to.
        Assert.True(answer.IsSuccessStatusCode || (body is not null && answer.StatusCode == HttpStatusCode.NotFound));
        Assert.Equal(
            ["Unknown query parameters are ignored: new, a%0Ab, access"],
            answer.Headers.GetValues("Concord-Warning")
        );
    }

    private async Task<(string? Detail, string? Remedy)> RefusedAsync(
        HttpMethod method,
        string url,
        string? body = null
    )
    {
        var problem = await server.RefusedAsync(HttpStatusCode.BadRequest, "invalid_request", method, url, body);
        return (problem.GetProperty("detail").GetString(), problem.GetProperty("remedy").GetString());
    }
}
