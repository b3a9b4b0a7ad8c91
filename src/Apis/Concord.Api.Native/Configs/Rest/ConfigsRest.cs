using System.Text.Json.Serialization;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.HttpResults;
using Scalar.AspNetCore;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>The REST API: its routes, their description at /openapi/v1.json, and a page to try them at /docs.</summary>
public static class ConfigsRest
{
    public const string Prefix = "/v1";

    public static IServiceCollection AddConfigsRest(this IServiceCollection services)
    {
        services.AddSingleton<RestMemory>();
        services.AddProblemDetails();
        services.Configure<RouteHandlerOptions>(static routes => routes.ThrowOnBadRequest = true);
        services.ConfigureHttpJsonOptions(static json =>
        {
            // Otherwise numbers could be sent as texts, and the API description would say so.
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, RestJson.Default);
        });
        return services;
    }

    public static void MapConfigsRest(IEndpointRouteBuilder routes)
    {
        var v1 = routes
            .MapGroup(Prefix)
            .AddEndpointFilter(RestErrors.Filter)
            .AddEndpointFilter(routes.ServiceProvider.GetRequiredService<RestMemory>().FilterAsync)
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status404NotFound);
        v1.MapGet("/apps", ListAsync)
            .WithName("ListApplications")
            .WithTags("Configurations")
            .WithSummary("All applications with their environments");
        var scope = v1.MapGroup("/apps/{app}/{env}");
        EffectiveEndpoints.Map(scope);
        ConfigurationEndpoints.Map(scope);
        ReleaseEndpoints.MapDiff(scope);
        ReleaseEndpoints.Map(v1.MapGroup("/releases"));
        DescriptionRoute.Map(routes, RestDescription.Configure);
        MapPage(routes);
    }

    /// <summary>
    /// Everything on the page comes from this server. It works without the internet, and sends nothing there.
    /// </summary>
    private static void MapPage(IEndpointRouteBuilder routes) =>
        routes.MapScalarApiReference("/docs", static page =>
            page.WithTitle("Concord API")
                .DisableDefaultFonts()
                .DisableTelemetry()
                .DisableAgent()
                .DisableMcp()
                .HideClientButton()
                .HideDeveloperTools()
                .WithDefaultHttpClient(ScalarTarget.Shell, ScalarClient.Curl)
        );

    private static async Task<Ok<ApplicationList>> ListAsync(
        int? limit,
        string? after,
        ConfigAccess access,
        HttpContext http
    )
    {
        var (applications, next) = await access
            .Views(http)
            .ApplicationsAsync(Page.From(limit ?? 0, after ?? ""), http.RequestAborted);
        return TypedResults.Ok(new ApplicationList(applications, next.Length == 0 ? null : next));
    }
}
