using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Api;
using Concord.Api.Compatible;
using Concord.Api.Etcd;
using Concord.Api.Etcd.Json;
using Concord.Api.Native;
using Concord.Api.Native.Approvals;
using Concord.Api.Native.Audit;
using Concord.Api.Native.Configs;
using Concord.Api.Native.FeatureFlags;
using Concord.Api.Native.Identity;
using Concord.Api.Native.OtherStores;
using Concord.Api.Native.Regions;
using Concord.Api.Native.Registry;
using Concord.Api.Native.Rollouts;
using Concord.Api.Native.Secrets;
using Concord.Api.Native.Webhooks;
using Concord.Api.Redis;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Server.Administration;
using Concord.Server.Health;
using Concord.Server.Members;
using Concord.Server.Telemetry;
using Concord.Server.WebConsole;
using Concord.Settings;
using Concord.Store;
using Concord.Transport;
using Grpc.AspNetCore.Server.Model;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Server.Hosting;

/// <summary>The parts of the server. Each one registers and maps itself. This is the list.</summary>
internal static class Slices
{
    public static void Add(
        IServiceCollection services,
        ServerOptions options,
        GossipBinding? gossip,
        ServerTelemetry telemetry
    )
    {
        services.AddSingleton(options);
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.MessageBytesMax;
            grpc.MaxSendMessageSize = null;
        });
        services.AddGrpcReflection();
        services.AddSingleton<LazyRoutes>();
        var admission = new AdmissionControl(TimeProvider.System, StoreException.Overloaded);
        services.AddSingleton(admission);
        services.AddSingleton(admission.Budget(MemoryPool.Requests));
        services.AddSingleton<ConnectionMemory>();
        services.AddSingleton<AdmissionMiddleware>();
        services.AddSingleton(GuardHeap);
        services.AddHostedService(static all => all.GetRequiredService<HeapGuard>());
        services.AddSingleton(all => new Handshakes(
            admission,
            TimeProvider.System,
            all.GetRequiredService<ILogger<Handshakes>>()
        ));
        services.AddSingleton<RequestCounter>(GrpcCharges.ChargeMessage);
        services.AddAuth(options);
        services.AddAdministration();
        services.AddBackups(options);
        services.AddAudit(options);
        services.AddEtcdApi();
        services.AddGateway();
        services.AddNativeApi();
        services.AddConfigs();
        services.AddSecrets();
        services.AddFlags();
        services.AddRedis(options);
        services.AddIdentities();
        services.AddStores();
        services.AddRegions();
        services.AddGossip(gossip);
        services.AddRegistry(options);
        services.AddRollouts();
        services.AddApprovals();
        services.AddWebhooks();
        if (options.Compatible.Listeners.Length > 0)
        {
            AddCompatibleApis(services, options);
        }

        services.AddConsole();
        services.AddTelemetry(telemetry, options);
        services.AddGrpcHealthChecks().AddCheck<ReplicaHealthCheck>("");

        // This comes last, because each part may have added the framework's own provider again.
        services.RemoveAll(typeof(IServiceMethodProvider<>));
        services.AddSingleton(typeof(IServiceMethodProvider<>), typeof(BoundMethods<>));
    }

    /// <summary>
    /// This runs while the data is loaded. Asking for a service that needs the store waits for that, so such services
    /// are taken as late as possible.
    /// </summary>
    public static void Map(WebApplication app)
    {
        var routes = app.Services.GetRequiredService<LazyRoutes>();
        RequestPipeline.Build(app, routes);
        routes.AddGrpc(
            ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"],
            static grpc => grpc.MapGrpcReflectionService(),
            static _ => EndpointPolicy.Open,
            unknown: EndpointPolicy.Open
        );
        routes.AddGrpc(
            ["grpc.health.v1.Health"],
            static grpc => grpc.MapGrpcHealthChecksService(),
            static method => method is "Check" or "Watch" ? EndpointPolicy.Open : EndpointPolicy.Root
        );
        routes.MapAdministration();
        routes.MapRegions();
        routes.MapStores();
        routes.MapSecrets();
        routes.MapFlags();
        routes.MapEtcdApi();
        routes.MapGateway();
        routes.MapAudit();
        routes.MapIdentities();
        routes.MapApprovals();
        routes.MapWebhooks();
        routes.MapGossip();
        routes.MapRegistry();
        routes.MapRest();
        routes.MapConsole();
        app.MapConfigs(routes);
        app.MapRollouts(routes);
    }

    /// <summary>A method of its own, so that a server without these APIs does not load their assembly.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AddCompatibleApis(IServiceCollection services, ServerOptions options) =>
        services.AddCompatibleApis(options);

    private static HeapGuard GuardHeap(IServiceProvider services)
    {
        var connections = services.GetRequiredService<ConnectionLimit>();
        var calls = services.GetRequiredService<MemoryBudget>();
        var streams = services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        var log = new ConnectionsLog(services.GetRequiredService<ILogger<HeapGuard>>());
        var store = services.GetRequiredService<IStoreMaintenance>();
        var admission = services.GetRequiredService<AdmissionControl>();
        return HeapGuard.OfProcess(
            (alive, most) =>
            {
                admission.ReportHeapShortage();

                // Nothing trims a replaced state. So one unread pair keeps the whole history of its key, and no call
                // counts that.
                if (store.StateReplacedAt is { } replaced && connections.CloseMadeBefore(replaced) is > 0 and var old)
                {
                    log.OldStateKept(old, alive, most);
                }

                foreach (
                    var (address, count) in connections.CloseBusiest(one => calls.UsedBy(one) + streams.UsedBy(one))
                )
                {
                    log.HeapNearlyFull(count, address, alive, most);
                }
            },
            PagePools.DropLarge
        );
    }
}
