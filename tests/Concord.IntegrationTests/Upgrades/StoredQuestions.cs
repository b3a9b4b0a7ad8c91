using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Concord.IntegrationTests.Upgrades;

/// <summary>
/// Requests that show what a server has stored. Also compares an answer with that of an earlier version.
/// </summary>
internal static class StoredQuestions
{
    public const string Root = "root:root-1";

    /// <summary>A request as METHOD PATH [BODY]. Keys and values of etcd's API are in base64.</summary>
    public static readonly IReadOnlyList<string> All =
    [
        Range("history/", "history0"),
        Range("leased/", "leased0"),
        """POST /v3/kv/range {"key": "AP8B"}""",
        """POST /v3/lease/leases {}""",
        """POST /v3/auth/user/list {}""",
        """POST /v3/auth/role/get {"role": "reader"}""",
        "GET /v1/releases?limit=50",
        "GET /v1/releases/2",
        "GET /v1/apps/orders/dev/effective",
        "GET /v1/apps/orders/dev/effective?label=zone%3Deu-1",
        "GET /v1/apps/orders/dev/effective?name=limits",
        "GET /v1/apps/orders/dev/effective?name=legacy",
        "GET /v1/apps/orders/dev/explain",
        "GET /v1/apps/orders/dev/configurations",
        "GET /v1/apps/orders/default/configurations/application",
        "GET /v1/apps/orders/dev/configurations/application?release=1",
        "GET /v1/apps/orders/dev/diff?from=1&to=2",
        "GET /v1/services/stock/instances",
    ];

    /// <summary>Requests for earlier revisions, which a backup does not contain.</summary>
    public static readonly IReadOnlyList<string> OfThePast =
    [
        $$"""POST /v3/kv/range {"key": "{{Base64("history/a")}}", "revision": 4}""",
        $$"""POST /v3/kv/range {"key": "{{Base64("history/a")}}", "revision": 2}""",
    ];

    /// <summary>Commands that show the data for which 0.3 has no REST route.</summary>
    public static readonly IReadOnlyList<string> Commands =
    [
        "config get mailer/prod --reveal",
        "schema get mailer",
        "flag list mailer/prod",
        "token list",
        "webhook list",
        "policy list",
        "review show 1",
    ];

    /// <summary>The fields that change with each start or over time.</summary>
    private static readonly HashSet<string> Fleeting = ["header", "traceId", "stateSince", "index"];

    public static string Range(string from, string to) =>
        $$"""POST /v3/kv/range {"key": "{{Base64(from)}}", "range_end": "{{Base64(to)}}"}""";

    /// <summary>The status and the answer.</summary>
    public static async Task<JsonObject> AskAsync(string server, string question)
    {
        var parts = question.Split(' ', 3);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), server + parts[1]);
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Base64(Root));
        if (parts.Length > 2)
        {
            request.Content = new StringContent(parts[2], Encoding.UTF8, "application/json");
        }

        using var answer = await http.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        return new JsonObject { ["status"] = (int)answer.StatusCode, ["body"] = Lasting(JsonNode.Parse(text)) };
    }

    /// <summary>The JSON output of one of the <see cref="Commands"/>.</summary>
    public static async Task<JsonNode?> RunAsync(Func<string[], Task<string>> concord, string command) =>
        Lasting(JsonNode.Parse(await concord([.. command.Split(' '), "-o", "json"])));

    /// <summary>All routes with their parameters, as the server describes them itself.</summary>
    public static async Task<IReadOnlyList<string>> RoutesAsync(string server)
    {
        var description = (await AskAsync(server, "GET /openapi/v1.json"))["body"]!;
        return
        [
            .. from path in description["paths"]!.AsObject()
            from method in path.Value!.AsObject()
            let route = $"{method.Key.ToUpperInvariant()} {path.Key}"
            let parameters = method.Value!["parameters"]?.AsArray() ?? []
            from line in parameters.Select(one => $"{route} {one!["in"]} {one["name"]}").Prepend(route)
            select line,
        ];
    }

    /// <summary>
    /// Returns what is missing in the answer, or null if nothing is. Later versions may have more fields.
    /// </summary>
    public static string? Difference(JsonNode? before, JsonNode? now, string where = "")
    {
        if (before is JsonObject fields && now is JsonObject present)
        {
            return fields
                .Select(one =>
                    present.ContainsKey(one.Key)
                        ? Difference(one.Value, present[one.Key], $"{where}/{one.Key}")
                        : $"{where}/{one.Key} is gone"
                )
                .FirstOrDefault(found => found is not null);
        }

        if (before is JsonArray items && now is JsonArray others && items.Count == others.Count)
        {
            return items
                .Select((one, i) => Difference(one, others[i], $"{where}/{i}"))
                .FirstOrDefault(found => found is not null);
        }

        return JsonNode.DeepEquals(before, now) || IsMoreExact(where, before, now) || HasMovedOn(where, before, now)
            ? null
            : $"{where} is {Text(now)}, it was {Text(before)}";
    }

    /// <summary>
    /// Earlier versions explained a key with the newest release of its document. Later ones name the release that
    /// changed the key.
    /// </summary>
    private static bool IsMoreExact(string where, JsonNode? before, JsonNode? now) =>
        where.EndsWith("/source/release", StringComparison.Ordinal)
        && before is not null
        && now is not null
        && now.GetValue<long>() < before.GetValue<long>();

    /// <summary>A restore and background work write too, so the revision of the whole store may have grown.</summary>
    private static bool HasMovedOn(string where, JsonNode? before, JsonNode? now) =>
        where == "/body/revision" && now?.GetValue<long>() > before?.GetValue<long>();

    /// <summary>The answer without the fields that change with each start or over time.</summary>
    public static JsonNode? Lasting(JsonNode? node) =>
        node switch
        {
            JsonObject fields => new JsonObject(
                fields
                    .Where(one => !Fleeting.Contains(one.Key))
                    .Select(one => KeyValuePair.Create(one.Key, Lasting(one.Value)))
            ),
            JsonArray items => new JsonArray([.. items.Select(Lasting)]),
            _ => node?.DeepClone(),
        };

    private static string Text(JsonNode? node) => node?.ToJsonString(JsonSerializerOptions.Default) ?? "null";

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
