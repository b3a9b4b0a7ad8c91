using System.Security.Cryptography;
using System.Text.Json;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Store;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.FeatureFlags;

/// <summary>The OpenFeature Remote Evaluation Protocol 0.3. Providers append its paths to /v1/apps/APP/ENV.</summary>
internal static class OfrepRest
{
    private const string Json = "application/json";
    private const string ApplicationHeader = "Concord-Application";
    private const string EnvironmentHeader = "Concord-Environment";

    private static readonly EndpointPolicy Policy = ConfigsRest.Read with
    {
        IsReadOnly = true,
        Errors = new OfrepErrors(),
        Credentials = static request =>
            RequestCredentials.FromHeaders(request)
            ?? (request.Headers["X-API-Key"] is [{ Length: > 0 } key] ? new RequestCredentials.Token(key) : null),
    };

    public static void Map(RouteGroupBuilder api)
    {
        var ofrep = api.MapGroup("/apps/{app}/{env}/ofrep/v1/evaluate").WithTags("Feature flags").WithMetadata(Policy);
        ofrep
            .MapPost("/flags", AllAsync)
            .WithName("EvaluateFlags")
            .WithSummary("All flags for one user (OFREP). With If-None-Match, an unchanged answer is 304")
            .Accepts<OfrepRequest>(Json, RestDescription.AnyType)
            .Produces<OfrepResults>();
        ofrep
            .MapPost("/flags/{flag}", OneAsync)
            .WithName("EvaluateFlag")
            .WithSummary("One flag for one user (OFREP)")
            .Accepts<OfrepRequest>(Json, RestDescription.AnyType)
            .Produces<OfrepResult>();
    }

    /// <summary>The provider for .NET drops the path of its base URL, so headers name the view.</summary>
    public static void MapAtRoot(LazyRoutes routes) =>
        routes.Add(
            Policy,
            static root =>
            {
                var ofrep = root.MapGroup("/ofrep/v1/evaluate").ExcludeFromDescription();
                ofrep.MapPost("/flags", static ([FromQuery] string[]? label, ConfigAccess access, HttpContext http) =>
                    AllAsync(Header(http, ApplicationHeader), Header(http, EnvironmentHeader), label, access, http)
                );
                ofrep.MapPost(
                    "/flags/{flag}",
                    static (string flag, [FromQuery] string[]? label, ConfigAccess access, HttpContext http) =>
                        OneAsync(
                            Header(http, ApplicationHeader),
                            Header(http, EnvironmentHeader),
                            flag,
                            label,
                            access,
                            http
                        )
                );
            },
            "ofrep"
        );

    private static string Header(HttpContext http, string name) =>
        http.Request.Headers[name] is [{ Length: > 0 } value]
            ? value
            : throw new ConfigException(
                new(
                    ConfigErrorCode.InvalidRequest,
                    $"The request needs one header {name}.",
                    name,
                    $"Give the provider the headers {ApplicationHeader} and {EnvironmentHeader}, "
                        + "or a base URL that ends with /v1/apps/APP/ENV/."
                )
            );

    private static async Task<IResult> OneAsync(
        string app,
        string env,
        string flag,
        [FromQuery] string[]? label,
        ConfigAccess access,
        HttpContext http
    )
    {
        var (flags, user, groups) = await ReadAsync(app, env, label, access, http);
        var result = OfrepResult.Of(flag, await flags.Require(flag).EvaluateAsync(user, groups, http.RequestAborted));
        var status = result.ErrorCode is null ? StatusCodes.Status200OK : StatusCodes.Status400BadRequest;
        return Answer(http, JsonSerializer.SerializeToUtf8Bytes(result, OfrepJson.Default.OfrepResult), status);
    }

    private static async Task<IResult> AllAsync(
        string app,
        string env,
        [FromQuery] string[]? label,
        ConfigAccess access,
        HttpContext http
    )
    {
        var (flags, user, groups) = await ReadAsync(app, env, label, access, http);
        var results = new List<OfrepResult>();
        foreach (var flag in flags.All)
        {
            http.Context().Deadline.Check();
            results.Add(OfrepResult.Of(flag.Name, await flag.EvaluateAsync(user, groups, http.RequestAborted)));
        }

        // The tag is that of the answer, which also changes with the user's groups and with the time.
        var body = JsonSerializer.SerializeToUtf8Bytes(new(results), OfrepJson.Default.OfrepResults);
        var tag = Convert.ToHexStringLower(SHA256.HashData(body))[..32];
        http.Response.Headers.ETag = $"\"{tag}\"";
        return RestRequests.Holds(http.Request.Headers.IfNoneMatch, tag)
            ? TypedResults.StatusCode(StatusCodes.Status304NotModified)
            : Answer(http, body, StatusCodes.Status200OK);
    }

    private static async Task<(FlagSet Flags, string User, IReadOnlyList<string> Groups)> ReadAsync(
        string app,
        string env,
        string[]? labels,
        ConfigAccess access,
        HttpContext http
    )
    {
        var view = ConfigRequests.View(app, env, null, labels, null);
        var body = await RestRequests.JsonAsync(
            http.Request,
            OfrepJson.Default.OfrepRequest,
            http.RequestAborted,
            new()
        );
        var key = FlagSet.KeyOf(new(view.Application, view.Environment, "", view.Labels));
        var flags = await access.Reader(http).GetFlagsAsync(key, forService: true, http.RequestAborted);
        return (flags, body.Context?.User() ?? "", body.Context?.GroupNames() ?? []);
    }

    private static IResult Answer(HttpContext http, byte[] body, int status) =>
        body.Length > MemoryBudget.BytesPerCall && http.Context().Memory?.TryResize(body.Length) == false
            ? throw StoreException.Overloaded(MemoryBudget.ExhaustedMessage)
            : Results.Text(body, Json, status);

    private sealed class OfrepErrors : StandardErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            var code = failure switch
            {
                { Kind: ErrorKind.NotFound } => "FLAG_NOT_FOUND",
                ConfigError { Code: ConfigErrorCode.InvalidRequest } => "INVALID_CONTEXT",
                _ => "GENERAL",
            };
            if (failure.Kind == ErrorKind.Overloaded)
            {
                http.Response.Headers.RetryAfter = "1";
            }

            var error = new OfrepResult(
                http.GetRouteValue("flag") as string,
                ErrorCode: code,
                ErrorDetails: $"{failure.Message} {failure.Remedy}"
            );
            return TypedResults
                .Json(error, OfrepJson.Default.OfrepResult, statusCode: ErrorStatus.Of(failure.Kind).Http)
                .ExecuteAsync(http);
        }
    }
}
