using Concord.Api.Native.Rest;
using Concord.Configuration.Releases;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Configs.Rest;

internal sealed record SchemaBody(string Content, string Author, DateTimeOffset Time, long Revision);

internal sealed record SchemaDeletedBody(string Deleted);

internal sealed record ViolationBody(string View, string Key, string Rule, string Message, string Layer, int Line);

internal sealed record SchemaReportBody(
    IReadOnlyList<ViolationBody> Violations,
    bool More,
    int CheckedViews,
    int RestrictedViews
);

internal static class SchemaEndpoints
{
    public static void Map(RouteGroupBuilder v1)
    {
        var schema = v1.MapGroup("/schemas/{app}").WithTags("Configurations");
        schema.MapGet("", GetAsync).WithName("GetSchema").WithSummary("The JSON Schema of an application");
        schema
            .MapPut("", PutAsync)
            .WithName("PutSchema")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Stores the body as the application's schema, and lists how published settings violate it")
            .Accepts<string>("application/schema+json", RestDescription.AnyType);
        schema
            .MapDelete("", DeleteAsync)
            .WithName("DeleteSchema")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Deletes the schema, so that releases are no longer checked against it");
        schema
            .MapPost("/check", CheckAsync)
            .WithName("CheckSchema")
            .WithMetadata(UnknownParameters.Tolerated)
            .WithSummary("Checks the published settings against the schema in the body, or else the stored one")
            .Accepts<string>(isOptional: true, "application/schema+json", RestDescription.AnyType);
    }

    private static async Task<Ok<SchemaBody>> GetAsync(string app, ConfigAccess access, HttpContext http)
    {
        var schema = await access.Schemas(http).GetAsync(app, http.RequestAborted);
        return TypedResults.Ok(
            new SchemaBody(
                schema.Content,
                schema.Author,
                DateTimeOffset.FromUnixTimeMilliseconds(schema.TimeUnixMs),
                schema.Revision
            )
        );
    }

    private static async Task<Ok<SchemaReportBody>> PutAsync(string app, ConfigAccess access, HttpContext http)
    {
        var (content, author) = (await BodyAsync(http), RestRequests.Author(http.Request));
        return Report(await access.Schemas(http).PutAsync(app, content, author, ifRevision: null, http.RequestAborted));
    }

    private static async Task<Ok<SchemaDeletedBody>> DeleteAsync(string app, ConfigAccess access, HttpContext http)
    {
        await access.Schemas(http).DeleteAsync(app, RestRequests.Author(http.Request), http.RequestAborted);
        return TypedResults.Ok(new SchemaDeletedBody(app));
    }

    private static async Task<Ok<SchemaReportBody>> CheckAsync(string app, ConfigAccess access, HttpContext http)
    {
        var content = await BodyAsync(http) is { Length: > 0 } body ? body : null;
        return Report(await access.Schemas(http).CheckAsync(app, content, http.RequestAborted));
    }

    private static async Task<string> BodyAsync(HttpContext http) =>
        (await ConfigRequests.DocumentAsync(http.Request, "json", references: null, http.RequestAborted)).Content;

    private static Ok<SchemaReportBody> Report(SchemaFindings findings)
    {
        var violations = findings.Violations.Select(static one => new ViolationBody(
            one.ViewName,
            one.Violation.Key,
            one.Violation.Rule,
            one.Violation.Message,
            one.Layer?.Text ?? "",
            one.Violation.Line
        ));
        return TypedResults.Ok(
            new SchemaReportBody([.. violations], findings.More, findings.CheckedViews, findings.RestrictedViews)
        );
    }
}
