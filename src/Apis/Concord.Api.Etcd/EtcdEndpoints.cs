using Concord.Api.Etcd.Alarms;
using Concord.Api.Etcd.Compaction;

namespace Concord.Api.Etcd;

/// <summary>The v3 API of etcd on the client port.</summary>
public static class EtcdEndpoints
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
    public static void MapEtcdApi(this LazyRoutes routes)
    {
        routes.AddGrpc(MapKv, KvFastPath.Service);
        routes.AddGrpc<WatchService>("etcdserverpb.Watch");
        routes.AddGrpc<LeaseService>(KvFastPath.Leases);
        routes.AddGrpc<ClusterService>("etcdserverpb.Cluster");
        routes.AddGrpc<MaintenanceService>("etcdserverpb.Maintenance");
        routes.AddGrpc<AuthService>("etcdserverpb.Auth");
        routes.AddGrpc<LockService>("v3lockpb.Lock");
        routes.AddGrpc<ElectionService>("v3electionpb.Election");
    }

    private static void MapKv(IEndpointRouteBuilder routes) =>
        routes.MapGrpcService<KvService>().Add(routes.ServiceProvider.GetRequiredService<KvFastPath>().Replace);
}
