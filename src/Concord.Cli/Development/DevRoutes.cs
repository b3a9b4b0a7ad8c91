using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Protocol.V1;
using Concord.Shared.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PollForm = Concord.Protocol.V1.GetLocalViewRequest.Types.PollForm;

namespace Concord.Cli.Development;

/// <summary>The routes of the <see cref="DevServer"/> that the libraries for Go, Java, Python and Node call.</summary>
internal sealed class DevRoutes(DevSettings settings, DevServices services)
{
    /// <summary>It only sets the pace of the renewals, which have no effect here.</summary>
    private const int TtlSeconds = 60;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    public static Task RefuseAsync(HttpContext http, StatusCode status, ErrorDetail detail)
    {
        http.Response.StatusCode = status switch
        {
            StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
            StatusCode.NotFound or StatusCode.Unimplemented => StatusCodes.Status404NotFound,
            StatusCode.InvalidArgument or StatusCode.FailedPrecondition => StatusCodes.Status400BadRequest,
            _ => StatusCodes.Status503ServiceUnavailable,
        };
        var problem = new JsonObject
        {
            ["code"] = detail.Code,
            ["detail"] = detail.Message,
            ["remedy"] = detail.Remedy,
        };
        http.Response.ContentType = "application/problem+json";
        return http.Response.WriteAsync(problem.ToJsonString(), http.RequestAborted);
    }

    public void MapTo(IEndpointRouteBuilder routes)
    {
        const string View = "/v1/apps/{app}/{env}/effective";
        const string Instance = "/v1/services/{service}/instances/{id}";
        Map(HttpMethods.Post, $"{View}/poll", PollAsync);
        Map(HttpMethods.Post, $"{View}/goodbye", static _ => Task.FromResult("{}"));
        Map(HttpMethods.Get, "/v1/services", ListServicesAsync);
        Map(HttpMethods.Get, "/v1/services/{service}/instances", ListInstancesAsync);
        Map(HttpMethods.Put, Instance, RegisterAsync);
        Map(HttpMethods.Post, $"{Instance}/renew", static _ => Task.FromResult($$"""{"ttlSeconds":{{TtlSeconds}}}"""));
        Map(HttpMethods.Put, $"{Instance}/state", SetStateAsync);
        Map(HttpMethods.Delete, Instance, DeregisterAsync);

        void Map(string method, string path, Func<HttpRequest, Task<string>> answer) =>
            routes.MapMethods(path, [method], http => AnswerAsync(http, answer));
    }

    private static async Task AnswerAsync(HttpContext http, Func<HttpRequest, Task<string>> answer)
    {
        try
        {
            var json = await answer(http.Request);
            http.Response.ContentType = "application/json; charset=utf-8";
            await http.Response.WriteAsync(json, http.RequestAborted);
        }
        catch (ConcordException error)
        {
            var (status, detail) = DevServer.ErrorOf(error);
            await RefuseAsync(http, status, detail);
        }
        catch (Exception wrong) when (wrong is JsonException or FormatException)
        {
            await RefuseAsync(
                http,
                StatusCode.InvalidArgument,
                new() { Code = "invalid_request", Message = wrong.Message }
            );
        }
    }

    private static string Part(HttpRequest request, string name) => (string)request.RouteValues[name]!;

    private static IEnumerable<string> All(HttpRequest request, string name) =>
        request.Query[name].OfType<string>().Where(static one => one.Length > 0);

    private static string One(HttpRequest request, string name) => All(request, name).FirstOrDefault("");

    private static long Number(HttpRequest request, string name) =>
        long.Parse(All(request, name).FirstOrDefault("0"), CultureInfo.InvariantCulture);

    private static TimeSpan WaitOf(HttpRequest request, string fallback) =>
        DurationText.TryParseOrSeconds(All(request, "wait").FirstOrDefault(fallback), WaitMax, out var wait)
            ? wait
            : throw new FormatException("'wait' is not a duration of at most 5 minutes.");

    private static InstanceState StateOf(string? word) =>
        word is null or "" ? InstanceState.Passing
        : Enum.TryParse<InstanceState>(word, ignoreCase: true, out var state) ? state
        : throw new FormatException($"'{word}' is not a state.");

    private static async Task<RegistrationBody> BodyOf(HttpRequest request) =>
        await JsonSerializer.DeserializeAsync(request.Body, DevJson.Default.RegistrationBody)
        ?? throw new FormatException("The body is null.");

    private async Task<string> PollAsync(HttpRequest request)
    {
        var view = new ViewId
        {
            Application = Part(request, "app"),
            Environment = Part(request, "env"),
            Names = { All(request, "name") },
            Release = Number(request, "release"),
        };
        foreach (var label in All(request, "label").Select(static one => one.Split('=', 2)))
        {
            view.Labels[label[0]] = label.ElementAtOrDefault(1) ?? "";
        }

        // The id of an answer is REVISION-VERSION. Local values change only the version.
        var known = One(request, "from").Split('-').ElementAtOrDefault(1);
        var reader = settings.Open(view, One(request, "values") == "typed" ? PollForm.Typed : PollForm.Text);
        var aborted = request.HttpContext.RequestAborted;
        var answer = Parse(await reader.NextAsync(aborted));
        using var over = new CancellationTokenSource(WaitOf(request, "25s"), settings.Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(aborted, over.Token);
        try
        {
            while (answer.Id.Split('-')[1] == known)
            {
                answer = Parse(await reader.NextAsync(waiting.Token));
            }

            return reader.Answer!.PollAnswer;
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            return JsonSerializer.Serialize(answer, DevJson.Default.PollHead);
        }

        static PollHead Parse(GetLocalViewResponse full) =>
            JsonSerializer.Deserialize(full.PollAnswer, DevJson.Default.PollHead)!;
    }

    private async Task<string> ListServicesAsync(HttpRequest request)
    {
        var names = await services.NamesAsync(request.HttpContext.RequestAborted);
        var list = new JsonArray([.. names.Select(static name => new JsonObject { ["name"] = name })]);
        return new JsonObject { ["services"] = list }.ToJsonString();
    }

    private async Task<string> ListInstancesAsync(HttpRequest request)
    {
        var filter = new InstanceFilter
        {
            Service = Part(request, "service"),
            Tags = { All(request, "tag") },
            Zone = One(request, "zone"),
            Version = One(request, "version"),
            Healthy = One(request, "healthy") == "true" || One(request, "routed") == "true",
        };
        var known = ulong.Parse(All(request, "view").FirstOrDefault("0"), CultureInfo.InvariantCulture);
        var list = await services.FindAsync(filter, known, WaitOf(request, "0"), request.HttpContext.RequestAborted);
        var body = new InstancesBody([.. list.Instances.Select(InstanceBody.Of)], list.Revision, $"{list.View}");
        return JsonSerializer.Serialize(body, DevJson.Default.InstancesBody);
    }

    private async Task<string> RegisterAsync(HttpRequest request)
    {
        var body = await BodyOf(request);
        var generation = services.Local.Register(
            body.ToMessage(Part(request, "service"), Part(request, "id"), StateOf(body.State))
        );
        return new JsonObject { ["generation"] = generation, ["ttlSeconds"] = TtlSeconds }.ToJsonString();
    }

    private async Task<string> SetStateAsync(HttpRequest request)
    {
        var (service, id, body) = (Part(request, "service"), Part(request, "id"), await BodyOf(request));
        services.Local.Change(service, id, body.Generation, StateOf(body.State), body.Reason ?? "");
        return "{}";
    }

    private Task<string> DeregisterAsync(HttpRequest request)
    {
        services.Local.Change(
            Part(request, "service"),
            Part(request, "id"),
            Number(request, "generation"),
            state: null
        );
        return Task.FromResult("{}");
    }
}
