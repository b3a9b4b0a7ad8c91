using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Mirrors;
using Concord.Regions;
using Concord.Regions.Rollouts;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Api.Native.Configs;

/// <summary>Registers the services of the configuration centre. Needs gRPC and the store to be registered.</summary>
public static class ConfigsSlice
{
    public static IServiceCollection AddConfigs(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ConfigStore>();
        services.AddSingleton(static all =>
            ChangePipeline.Default.With(new RegionDriftPolicy()).With(new UnprovenChangePolicy()) with
            {
                Census = async () =>
                    await all.GetRequiredService<FleetInstances>().TakeCensusAsync() with
                    {
                        Mirrors = StoredMirrors.Views,
                    },
                Questions = all.GetRequiredService<ConfigHub>().Questions,
            }
        );
        services.AddSingleton<ConfigAccess>();
        services.AddSingleton<ConfigHub>();
        services.AddSingleton<ConfigReader>();
        services.AddSingleton<FleetInstances>();
        services.AddSingleton<ReportRelay>();
        services.AddHistory();
        services.AddBulk();
        services.AddHostedService<ConfigStoreFollower>();
        services.AddHostedService<LossChecker>();

        services.AddNative<SchemasService>().AddNative<ConfigsService>().AddNative<DevelopmentService>();

        return services.AddJson(RestJson.Default);
    }

    public static void MapConfigs(this WebApplication app, LazyRoutes routes)
    {
        routes.AddService<ConfigsService>("Configs");
        routes.MapHistory();
        routes.MapBulk();
        routes.AddService<SchemasService>("Schemas");
        routes.AddService<DevelopmentService>("Development");
        app.Services.GetRequiredService<OtherServers>().Answer(app.Services.GetRequiredService<FleetInstances>().Tell);

        var cluster = app.Services.GetRequiredService<ICluster>();
        var questions = app.Services.GetRequiredService<ConfigHub>().Questions;
        questions.NotifyOthers = cluster.NotifyOthers;
        cluster.OnNotice(questions.Receive);
    }
}
