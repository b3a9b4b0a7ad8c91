using System.Text.Json.Serialization;
using Concord.Api.Native.Approvals;
using Concord.Api.Native.Audit;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.FeatureFlags;
using Concord.Api.Native.Registry.Rest;
using Concord.Api.Native.Rest;
using Concord.Api.Native.Rollouts;
using Concord.Api.Native.Rpc;
using Concord.Api.Native.Secrets;
using Concord.Api.Native.Webhooks;
using Scalar.AspNetCore;

namespace Concord.Api.Native;

/// <summary>
/// What the parts of Concord's own API share: REST under /v1, its description at /openapi/v1.json, and a page to try it
/// at /docs.
/// </summary>
public static class NativeApi
{
    /// <summary>The policy of all routes under /v1, unless they refine it.</summary>
    internal static EndpointPolicy Rest { get; } =
        EndpointPolicy.User with
        {
            Errors = new RestErrorFormat(),
            ParsesPreconditions = true,
        };

    internal static EndpointPolicy RootRest { get; } = Rest with { Access = AccessLevel.Root };

    public static IServiceCollection AddNativeApi(this IServiceCollection services)
    {
        services.AddSingleton<NativeInterceptor>();
        services.AddSingleton<JsonResponseFilter>();
        services.AddProblemDetails();
        services.Configure<RouteHandlerOptions>(static routes => routes.ThrowOnBadRequest = true);

        // Otherwise numbers could be sent as strings, and the API description would say so.
        return services.ConfigureHttpJsonOptions(static json =>
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict
        );
    }

    public static void MapRest(this LazyRoutes routes)
    {
        routes.Add(Rest, v1 => MapV1(v1, routes), "v1");
        routes.Add(
            EndpointPolicy.Open,
            api => DescriptionRoute.Map(api, openApi => RestDescription.Configure(openApi, routes)),
            "openapi"
        );
        OfrepRest.MapAtRoot(routes);
        routes.Add(EndpointPolicy.Open, MapPage, "docs");
    }

    private static void MapV1(IEndpointRouteBuilder routes, LazyRoutes all)
    {
        JsonMethod.Map(routes, all);
        var v1 = routes
            .MapGroup("/v1")
            .AddEndpointFilter(UnknownParameters.FilterAsync)
            .AddEndpointFilter(routes.ServiceProvider.GetRequiredService<JsonResponseFilter>().FilterAsync)
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status404NotFound);
        AuditRest.Map(v1);
        RegistryRest.Map(v1);
        ConfigsRest.Map(v1);
        OfrepRest.Map(v1);
        SecretsRest.Map(v1);
        ApprovalsRest.Map(v1);
        WebhooksRest.Map(v1);
        RolloutsRest.Map(v1);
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
}
