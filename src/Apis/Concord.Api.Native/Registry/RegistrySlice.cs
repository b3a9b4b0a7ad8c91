using Concord.Admission;
using Concord.Api.Native.Registry.Rest;
using Concord.Api.Native.Registry.Rpc;
using Concord.Api.Native.Rpc;
using Concord.Checks;
using Concord.Registry;
using Concord.Registry.Checks;
using Concord.Registry.Expiry;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Streams;
using Concord.Settings;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Api.Native.Registry;

/// <summary>
/// Adds the service registry to the server. gRPC, the store and the REST API of the configurations must be registered
/// before.
/// </summary>
public static class RegistrySlice
{
    public static IServiceCollection AddRegistry(this IServiceCollection services, ServerOptions options)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(provider => new RegistryStore(
            provider.GetRequiredService<AdmissionControl>(),
            provider.GetRequiredService<IStore>(),
            provider.GetService<OtherGossip>()
        )
        {
            SizeBytesMax = ResourceLimits.BeyondQuota(options.QuotaBackendBytes, ProcessLimits.MemoryBytes),
        });
        services.AddSingleton(new ExpiryRules(options.RegistryExpiryShare));
        services.AddSingleton(static provider => new RegistryRoom(
            ResourceLimits.RecordBytes(ProcessLimits.MemoryBytes),
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<PutCheck>(static provider =>
        {
            var (room, store) = (provider.GetRequiredService<RegistryRoom>(), provider.GetRequiredService<IStore>());
            return put => room.Require(store, put);
        });
        services.AddSingleton<RegistryAccess>();
        services.AddSingleton<RegistryHub>();
        services.AddSingleton<PublishedRouting>();
        services.AddHostedService(static provider => provider.GetRequiredService<PublishedRouting>());
        services.AddSingleton<RegistryMetrics>();
        services.AddSingleton<RegistrySignals>();
        services.AddHostedService<RegistryFollower>();
        services.AddHostedService<ExpirySweeper>();
        services.AddSingleton(static provider => new LeaseGrace(
            provider.GetRequiredService<IStore>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<LeaseGrace>>()
        )
        {
            Arrivals = provider.GetRequiredService<AdmissionControl>().Scheduler(WorkClass.NewConnection),
        });
        services.AddHostedService(static provider => provider.GetRequiredService<LeaseGrace>());
        services.AddSingleton<StreamServices>();
        services.AddSingleton<RegistrationSessions>();
        services.AddSingleton(new CheckTargets(options.CheckPrivateTargets, options.CheckRedirectHosts));
        services.AddSingleton<HealthProbes>();
        services.AddSingleton<AgentCheckIndex>();
        services.AddHostedService<CheckRunner>();
        services.AddSingleton<AgentPresence>();
        services.AddHostedService(static provider => provider.GetRequiredService<AgentPresence>());

        services.AddNative<RegistryService>();
        services.AddJson(RegistryRestJson.Default);
        return services;
    }

    public static void MapRegistry(this LazyRoutes routes) => routes.AddService<RegistryService>("Registry");
}
