using Concord.Admission;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>The REST routes for configurations.</summary>
internal static class ConfigsRest
{
    public static EndpointPolicy Read { get; } = NativeApi.Rest with { Work = WorkClass.ConfigRead };

    public static EndpointPolicy Edit { get; } = NativeApi.Rest with { Work = WorkClass.ConfigEdit };

    public static void Map(RouteGroupBuilder api)
    {
        var v1 = api.MapGroup("").WithMetadata(Read);
        v1.MapGet("/apps", ListAsync)
            .WithName("ListApplications")
            .WithTags("Configurations")
            .WithSummary("All applications with their environments");
        var scope = v1.MapGroup("/apps/{app}/{env}");
        EffectiveEndpoints.Map(scope);
        SubscriberEndpoints.Map(scope);
        ConfigurationEndpoints.Map(scope);
        HistoryEndpoints.Map(v1);
        SchemaEndpoints.Map(v1);
        ReleaseEndpoints.MapDiff(scope);
        ReleaseEndpoints.Map(v1.MapGroup("/releases"));
    }

    private static async Task<Ok<ApplicationList>> ListAsync(
        int? limit,
        string? after,
        ConfigAccess access,
        HttpContext http
    )
    {
        var (applications, next) = await access
            .Reader(http)
            .ListApplicationsAsync(Page.From(limit ?? 0, after ?? ""), http.RequestAborted);
        return TypedResults.Ok(new ApplicationList(applications, next.Length == 0 ? null : next));
    }
}
