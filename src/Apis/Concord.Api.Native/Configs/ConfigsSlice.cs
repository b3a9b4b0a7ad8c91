using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Configs.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Api.Native.Configs;

/// <summary>Registers the services of the configuration centre. Needs gRPC and the store to be registered.</summary>
public static class ConfigsSlice
{
    public static IServiceCollection AddConfigs(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(static provider => new ConfigStore(provider.GetRequiredService<IStore>()));
        services.AddSingleton<ConfigAccess>();
        services.AddSingleton<ConfigCallLimiter>();
        services.AddSingleton<ConfigHub>();
        services.AddSingleton<FleetInstances>();
        services.AddHostedService<ConfigStoreFollower>();
        services.AddSingleton<ConfigErrorInterceptor>();
        services
            .AddGrpc()
            .AddServiceOptions<ConfigsService>(static options =>
            {
                options.Interceptors.Add<ConfigErrorInterceptor>();
                options.Interceptors.Add<ConfigCallLimiter>();
            });
        services.AddSingleton<ConfigsService>();
        return services.AddConfigsRest();
    }

    public static void MapConfigs(this WebApplication app, LazyRoutes routes)
    {
        routes.AddGrpc<ConfigsService>("concord.v1.Configs");
        routes.Add(ConfigsRest.MapConfigsRest);
        app.UseWhen(
            static http => http.Request.Path.StartsWithSegments(ConfigsRest.Prefix),
            static rest => rest.UseRestFailures()
        );
        app.Services.GetRequiredService<OtherServers>().Answer(app.Services.GetRequiredService<FleetInstances>().Tell);
    }
}
