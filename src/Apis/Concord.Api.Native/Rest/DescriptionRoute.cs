using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Microsoft.OpenApi;

namespace Concord.Api.Native.Rest;

/// <summary>
/// Serves /openapi/v1.json. Anybody may ask for it, so the route of the framework is not used. That route makes the
/// document again for each request, and it keeps each unknown name of a document until the process ends.
/// </summary>
internal static class DescriptionRoute
{
    private const string DocumentName = "v1";

    public static void Map(IEndpointRouteBuilder routes, Action<OpenApiOptions> configure)
    {
        var starting = new Lock();
        Task<byte[]>? description = null;
        routes.MapGet($"/openapi/{DocumentName}.json", AnswerAsync).ExcludeFromDescription();

        async Task AnswerAsync(HttpContext http) =>
            await TypedResults.Bytes(await SharedAsync(), "application/json;charset=utf-8").ExecuteAsync(http);

        // A failure is not remembered, because its cause may be gone at the next request.
        Task<byte[]> SharedAsync()
        {
            lock (starting)
            {
                if (description is null or { IsFaulted: true })
                {
                    // The other callers would each block a thread if the first one did the work itself.
                    description = Task.Run(() => DescribeAsync(routes.ServiceProvider, configure));
                }

                return description;
            }
        }
    }

    private static async Task<byte[]> DescribeAsync(IServiceProvider server, Action<OpenApiOptions> configure)
    {
        await using var services = CreateServices(server, configure);
        var document = await services
            .GetRequiredKeyedService<IOpenApiDocumentProvider>(DocumentName)
            .GetOpenApiDocumentAsync();
        using var json = new MemoryStream();
        await document.SerializeAsJsonAsync(json, OpenApiSpecVersion.OpenApi3_1);
        return json.ToArray();
    }

    /// <summary>If the server's own container had these services, each start would load their libraries.</summary>
    private static ServiceProvider CreateServices(IServiceProvider server, Action<OpenApiOptions> configure)
    {
        var services = new ServiceCollection()
            .AddSingleton(server.GetRequiredService<IHostEnvironment>())
            .AddSingleton(server.GetRequiredService<ILoggerFactory>())
            .AddSingleton(server.GetRequiredService<IOptions<JsonOptions>>())
            .AddLogging()
            .AddOpenApi(DocumentName, configure);

        // Only the server's container knows the routes, and which of their parameters are services.
        var reader = services.Single(static service => service.ServiceType == typeof(IApiDescriptionProvider));
        var clientPort = server.GetRequiredService<LazyRoutes>();
        var routes = ActivatorUtilities.CreateInstance(server, reader.ImplementationType!, clientPort);
        return services.Replace(new(reader.ServiceType, routes)).BuildServiceProvider();
    }
}
