using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Server.Administration;
using Concord.Settings;
using Concord.Store;

namespace Concord.Server.Health;

/// <summary>
/// The plain HTTP answers that load balancers, kubelets and etcd's tools ask for, with etcd's bodies and status codes.
/// </summary>
/// <remarks>
/// <c>/livez</c> asks whether this process should be restarted. It uses only what the process can check by itself.
/// <c>/readyz</c> asks whether clients should be sent here. For that, a majority has to answer. <c>/health</c> is the
/// oldest of the three. It also fails when writes are refused because there is no space.
/// </remarks>
internal sealed class HealthEndpoints(
    ReplicaHealthCheck health,
    HealthCounts counts,
    EngineKeeper engines,
    IStore store
)
{
    private const string PlainText = "text/plain; charset=utf-8";

    private const string Livez = "livez";
    private const string Readyz = "readyz";

    private delegate Task<string?> Check(CancellationToken cancellation);

    /// <summary>The first segments of all paths that <see cref="Map"/> adds.</summary>
    public static string[] Segments => ["health", Livez, Readyz];

    public static void MapVersion(IEndpointRouteBuilder routes) => routes.Map("/version", Get(AnswerVersionAsync));

    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoints = routes.ServiceProvider.GetRequiredService<HealthEndpoints>();
        routes.Map("/health", Get(endpoints.AnswerHealthAsync));
        endpoints.MapChecks(routes, Livez, [("serializable_read", endpoints.ReadLocallyAsync)]);
        endpoints.MapChecks(
            routes,
            Readyz,
            [
                ("data_corruption", endpoints.IsNotCorruptAsync),
                ("linearizable_read", endpoints.ReadLinearizablyAsync),
                ("non_learner", endpoints.IsVoterAsync),
                ("serializable_read", endpoints.ReadLocallyAsync),
            ]
        );
    }

    /// <summary>Answers only GET. A HEAD request would cost a check and report nothing.</summary>
    public static RequestDelegate Get(RequestDelegate answer) =>
        context =>
        {
            if (HttpMethods.IsGet(context.Request.Method))
            {
                return answer(context);
            }

            context.Response.Headers.Allow = HttpMethods.Get;
            return WriteAsync(context, StatusCodes.Status405MethodNotAllowed, "Method Not Allowed\n");
        };

    private static Task AnswerVersionAsync(HttpContext context) =>
        context.Response.WriteAsJsonAsync(
            ServerVersion.Answer,
            HealthJson.Default.VersionAnswer,
            "application/json",
            context.RequestAborted
        );

    private static Task WriteAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = PlainText;
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync(text, Encoding.UTF8, context.RequestAborted);
    }

    private void MapChecks(IEndpointRouteBuilder routes, string type, (string Name, Check Check)[] checks)
    {
        routes.Map(
            $"/{type}",
            Get(context =>
            {
                var excluded = context.Request.Query["exclude"];
                return AnswerChecksAsync(context, type, checks.Where(check => !excluded.Contains(check.Name)));
            })
        );
        foreach (var check in checks)
        {
            routes.Map($"/{type}/{check.Name}", Get(context => AnswerChecksAsync(context, type, [check])));
        }
    }

    private async Task AnswerChecksAsync(
        HttpContext context,
        string type,
        IEnumerable<(string Name, Check Check)> checks
    )
    {
        var lines = new StringBuilder();
        var isWell = true;
        foreach (var (name, check) in checks)
        {
            var reason = await check(context.RequestAborted);
            counts.Passed(type, name, reason is null);
            isWell &= reason is null;
            lines.Append(reason is null ? $"[+]{name} ok\n" : $"[-]{name} failed: {reason}\n");
        }

        if (type == Readyz)
        {
            // Anybody may ask, and the warnings can name the address of the store and how it is set up.
            var warnings = store.View.Auth.IsEnabled
                ? engines.Warnings.Take(1).Select(static _ => "the store has a risk or a problem; the log says which")
                : engines.Warnings;
            foreach (var warning in warnings)
            {
                lines.Append(CultureInfo.InvariantCulture, $"[!]engine: {warning}\n");
            }
        }

        if (!isWell)
        {
            await WriteAsync(context, StatusCodes.Status503ServiceUnavailable, lines.Append('\n').ToString());
            return;
        }

        await WriteAsync(
            context,
            StatusCodes.Status200OK,
            (context.Request.Query.ContainsKey("verbose") ? lines.ToString() : "") + "ok\n"
        );
    }

    private async Task AnswerHealthAsync(HttpContext context)
    {
        var isLocal = context.Request.Query["serializable"].FirstOrDefault() == "true";
        var excluded = context.Request.Query["exclude"];
        var reason =
            health.IsCorrupt && !excluded.Contains(ReplicaHealthCheck.Corrupt) ? $"ALARM {ReplicaHealthCheck.Corrupt}"
            : health.IsOutOfSpace && !excluded.Contains(ReplicaHealthCheck.NoSpace)
                ? $"ALARM {ReplicaHealthCheck.NoSpace}"
            : !isLocal && !health.HasLeader ? "RAFT NO LEADER"
            : await (isLocal ? ReadLocallyAsync(context.RequestAborted) : ReadLinearizablyAsync(context.RequestAborted))
                is { } error
                ? $"RANGE ERROR:{error}"
            : null;
        counts.Health(reason is null);
        var text = JsonSerializer.Serialize(
            new HealthAnswer(reason is null ? "true" : "false", reason ?? ""),
            HealthJson.Default.HealthAnswer
        );
        await (
            reason is null
                ? WriteAsync(context, StatusCodes.Status200OK, text)
                : WriteAsync(context, StatusCodes.Status503ServiceUnavailable, text + "\n")
        );
    }

    private Task<string?> ReadLocallyAsync(CancellationToken cancellation) => Task.FromResult(health.ReadLocally());

    private Task<string?> ReadLinearizablyAsync(CancellationToken cancellation) =>
        health.ReadLinearizablyAsync(cancellation);

    private Task<string?> IsNotCorruptAsync(CancellationToken cancellation) =>
        Task.FromResult(health.IsCorrupt ? $"alarm activated: {ReplicaHealthCheck.Corrupt}" : null);

    private Task<string?> IsVoterAsync(CancellationToken cancellation) =>
        Task.FromResult(health.IsLearner ? "not supported for learner" : null);
}

/// <param name="Health">A string, as etcd's clients expect.</param>
internal sealed record HealthAnswer(
    [property: JsonPropertyName("health")] string Health,
    [property: JsonPropertyName("reason")] string Reason
);

[JsonSerializable(typeof(HealthAnswer))]
[JsonSerializable(typeof(VersionAnswer))]
internal sealed partial class HealthJson : JsonSerializerContext;
