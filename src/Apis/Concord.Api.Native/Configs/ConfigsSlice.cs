using Concord.Admission;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Api.Native.Configs;

/// <summary>Registers the services of the configuration centre. Needs gRPC and the store to be registered.</summary>
public static class ConfigsSlice
{
    public static IServiceCollection AddConfigs(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ConfigStore>();
        services.AddSingleton<ConfigAccess>();
        services.AddSingleton<ConfigHub>();
        services.AddSingleton<ConfigReader>();
        services.AddSingleton<FleetInstances>();
        services.AddSingleton<ReportRelay>();
        services.AddHistory();
        services.AddBulk();
        services.AddHostedService<ConfigStoreFollower>();

        services
            .AddGrpc()
            .AddServiceOptions<SchemasService>(static options => options.Interceptors.Add<NativeInterceptor>())
            .AddServiceOptions<ConfigsService>(static options => options.Interceptors.Add<NativeInterceptor>());
        services.AddSingleton<ConfigsService>();
        services.AddSingleton<SchemasService>();
        return services.ConfigureHttpJsonOptions(static json =>
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, RestJson.Default)
        );
    }

    public static void MapConfigs(this WebApplication app, LazyRoutes routes)
    {
        var read = EndpointPolicy.User with { Work = WorkClass.ConfigRead, IsReadOnly = true };
        var edit = EndpointPolicy.User with { Work = WorkClass.ConfigEdit };
        routes.AddGrpc<ConfigsService>(
            "concord.v1.Configs",
            method =>
                method switch
                {
                    "GetEffective" or "Explain" or "ListInstances" => read,
                    "ListApplications" or "ListConfigurations" or "GetConfiguration" => read,
                    "ListReleases" or "GetRelease" or "Diff" => read,
                    "Search" => read with { Work = WorkClass.ConfigSearch },
                    "PutDraft" or "EditDraft" or "DiscardDraft" or "Publish" or "Rollback" => edit,
                    "PutSecretDraft" or "EditSecretDraft" or "EditTypedDraft" => edit,
                    "Watch" => EndpointPolicy.User with { HandlesRevocation = true, IsSubscription = true },
                    _ => null,
                },
            unknown: edit
        );
        routes.MapHistory();
        routes.MapBulk();
        routes.AddGrpc<SchemasService>(
            "concord.v1.Schemas",
            method =>
                method switch
                {
                    "GetSchema" or "CheckSchema" or "DescribeKeys" => read,
                    "PutSchema" or "DeleteSchema" => edit,
                    _ => null,
                },
            unknown: edit
        );
        app.Services.GetRequiredService<OtherServers>().Answer(app.Services.GetRequiredService<FleetInstances>().Tell);
    }
}
