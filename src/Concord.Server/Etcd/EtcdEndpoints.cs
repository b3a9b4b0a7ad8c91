using Concord.Server.Calls;
using Concord.Server.Etcd.Alarms;
using Concord.Server.Etcd.Compaction;

namespace Concord.Server.Etcd;

/// <summary>The v3 API of etcd on the client port.</summary>
internal static class EtcdEndpoints
{
    /// <summary>It needs gRPC, the options of the server, the store and the administration.</summary>
    public static IServiceCollection AddEtcdApi(this IServiceCollection services)
    {
        services.AddSingleton<EtcdLimits>();
        services.AddSingleton<EtcdStore>();
        services.AddSingleton<EtcdStreams>();
        services.AddSingleton<WatchBacklogs>();
        services.AddSingleton<Downgrades>();
        services.AddSingleton<ManualAlarms>();
        services.AddHostedService(provider => provider.GetRequiredService<ManualAlarms>());
        services.AddHostedService<AutoCompactor>();
        services.AddSingleton<LeaderMonitor>();
        services.AddHostedService(provider => provider.GetRequiredService<LeaderMonitor>());

        // One instance of each, so that a call creates no service object and no scope.
        services.AddSingleton<KvService>();
        services.AddSingleton<KvFastPath>();
        services.AddSingleton<WatchService>();
        services.AddSingleton<LeaseService>();
        services.AddSingleton<ClusterService>();
        services.AddSingleton<MaintenanceService>();
        services.AddSingleton<AuthService>();
        services.AddSingleton<LockService>();
        services.AddSingleton<ElectionService>();
        return services;
    }

    /// <summary>gRPC answers "unimplemented" for services and methods that are not listed here.</summary>
    public static WebApplication MapEtcdApi(this WebApplication app)
    {
        app.MapGrpcService<KvService>()
            .Add(endpoint => app.Services.GetRequiredService<KvFastPath>().Replace(endpoint));
        app.MapGrpcService<WatchService>();
        app.MapGrpcService<LeaseService>();
        app.MapGrpcService<ClusterService>();
        app.MapGrpcService<MaintenanceService>();
        app.MapGrpcService<AuthService>();
        app.MapGrpcService<LockService>();
        app.MapGrpcService<ElectionService>();
        return app;
    }
}
