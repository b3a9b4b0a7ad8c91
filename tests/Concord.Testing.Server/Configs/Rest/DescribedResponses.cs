using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Web;
using Json.Schema;

namespace Concord.Tests.Configs.Rest;

/// <summary>Fails a test if a response under /v1 is not what the OpenAPI document promises.</summary>
public sealed class DescribedResponses() : DelegatingHandler(new SocketsHttpHandler())
{
    private const string Problem = "problem";

    private static readonly Lock Loading = new();
    private static Task<Description>? _description;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var url = request.RequestUri!;
        if (!url.AbsolutePath.StartsWith("/v1/", StringComparison.Ordinal))
        {
            return await base.SendAsync(request, cancellationToken);
        }

        var description = await DescriptionAsync(url);
        var response = await base.SendAsync(request, cancellationToken);
        var (status, type) = ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType);
        var operation = description.Operations.Find(one =>
            one.Method == request.Method && one.Path.IsMatch(url.AbsolutePath)
        );
        var what = $"{request.Method} {url.PathAndQuery} answered {status} {type}";
        if (type == "application/problem+json")
        {
            await ValidateAsync(Problem);
        }
        else if (operation is not null && status < 400)
        {
            var declared = operation.Node["responses"]![$"{status}"];
            Assert.True(
                declared is not null && (type is null || declared["content"]?[type] is not null),
                $"{what}, undeclared"
            );
            var names = HttpUtility.ParseQueryString(url.Query).AllKeys;
            Assert.True(
                names.All(operation.Parameters.Contains) != response.Headers.Contains("Concord-Warning"),
                $"{what}, and it must warn exactly of undeclared parameters"
            );

            // With this parameter, the body is the user's own document.
            if (
                type == "application/json"
                && !url.PathAndQuery.Contains("effective?format=json", StringComparison.Ordinal)
            )
            {
                await ValidateAsync($"{operation.Node["operationId"]} {status}");
            }
        }

        return response;

        async Task ValidateAsync(string schema)
        {
            await response.Content.LoadIntoBufferAsync(cancellationToken);
            var body = await response.Content.ReadAsStringAsync(cancellationToken);
            var instance = JsonElement.Parse($$"""{"{{schema}}": {{body}} }""", new() { MaxDepth = 1000 });
            if (!description.Bodies.Evaluate(instance).IsValid)
            {
                var errors =
                    from detail in description
                        .Bodies.Evaluate(instance, new() { OutputFormat = OutputFormat.List })
                        .Details
                        ?? []
                    from error in detail.Errors ?? []
                    select $"{detail.InstanceLocation}: {error.Value}";
                Assert.Fail($"{what} against its schema: {string.Join("; ", errors.TakeLast(5))}\n{body}");
            }
        }
    }

    private static Task<Description> DescriptionAsync(Uri server)
    {
        lock (Loading)
        {
            return _description ??= Task.Run(() => LoadAsync(server));
        }
    }

    private static async Task<Description> LoadAsync(Uri server)
    {
        using var http = new HttpClient();
        var text = await http.GetStringAsync(new Uri(server, "/openapi/v1.json"));
        var document = JsonNode.Parse(text.Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))!;
        var operations =
            from path in document["paths"]!.AsObject()
            from method in path.Value!.AsObject()
            orderby path.Key.Count(static one => one == '{')
            select new Operation(
                new(method.Key),
                new($"^{Regex.Replace(path.Key, "{[^}]*}", "[^/]+")}$"),
                method.Value!
            );
        var bodies = new JsonObject { [Problem] = new JsonObject { ["$ref"] = "#/$defs/ProblemDetails" } };
        foreach (var node in operations.Select(static one => one.Node))
        {
            foreach (var (status, response) in node["responses"]!.AsObject())
            {
                if (response!["content"]?["application/json"]?["schema"] is { } schema)
                {
                    bodies[$"{node["operationId"]} {status}"] = schema.DeepClone();
                }
            }
        }

        var all = new JsonObject
        {
            ["properties"] = bodies,
            ["$defs"] = document["components"]!["schemas"]!.DeepClone(),
        };
        var options = new BuildOptions { Dialect = Dialect.Draft202012, SchemaRegistry = new() };
        return new([.. operations], JsonSchema.Build(JsonElement.Parse(all.ToJsonString()), options));
    }

    private sealed record Description(List<Operation> Operations, JsonSchema Bodies);

    private sealed record Operation(HttpMethod Method, Regex Path, JsonNode Node)
    {
        public HashSet<string?> Parameters { get; } =
            (Node["parameters"]?.AsArray() ?? [])
                .Where(static one => (string?)one!["in"] == "query")
                .Select(static one => (string?)one!["name"])
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
    }
}
