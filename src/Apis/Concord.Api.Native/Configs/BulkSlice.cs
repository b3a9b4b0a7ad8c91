using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rpc;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Native.Configs;

/// <summary>Registers the calls that work on whole environments and on many applications.</summary>
internal static class BulkSlice
{
    /// <summary>A plan gets all files, also the unchanged ones. The memory budget may allow less.</summary>
    private const int RequestBytesMax = 64 << 20;

    public static void AddBulk(this IServiceCollection services) =>
        services
            .AddNative<EnvironmentsService>()
            .AddNative<SharingService>()
            .AddNative<BulkConfigsService>()
            .AddGrpc()
            .AddServiceOptions<BulkConfigsService>(static options =>
            {
                options.MaxReceiveMessageSize = RequestBytesMax;
            });

    public static void MapBulk(this LazyRoutes routes)
    {
        routes.AddService<EnvironmentsService>("ConfigEnvironments");
        routes.AddService<SharingService>("Sharing");
        routes.AddService<BulkConfigsService>("BulkConfigs", MapWithLargeBodies);
    }

    /// <summary>The web server's limit for a body is lower than this service's limit for a message.</summary>
    private static GrpcServiceEndpointConventionBuilder MapWithLargeBodies(IEndpointRouteBuilder routes)
    {
        var service = routes.MapGrpcService<BulkConfigsService>();
        service.Add(static endpoint =>
        {
            var handle = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = http =>
            {
                if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
                {
                    limit.MaxRequestBodySize = null;
                }

                return handle(http);
            };
        });
        return service;
    }
}
