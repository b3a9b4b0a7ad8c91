using Concord.Api;
using Concord.Configuration.Delivery;
using Concord.Operations;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Server.Administration;

/// <summary>The administration of the cluster. It needs gRPC, the options and the replica.</summary>
internal static class AdministrationSlice
{
    public static IServiceCollection AddAdministration(this IServiceCollection services)
    {
        services.AddSingleton<MemberEditor>();
        services.AddSingleton<BackupLimit>();
        services.AddSingleton<MovableStreams>();
        services.AddSingleton<Rebalancer>();
        services.AddHostedService(static provider => provider.GetRequiredService<Rebalancer>());
        services.AddSingleton<RescueAudit>();
        services.AddSingleton<OwnFacts>();
        services.AddSingleton<FactsGathering>();
        services.AddSingleton(static provider => new MemberAnswer(OwnFacts.Question, () =>
            provider.GetRequiredService<OwnFacts>().Read().ToByteArray()
        ));
        services.AddSingleton<AdministrationService>();
        services.AddSingleton<EngineKeeper>();
        services.AddHostedService(static provider => provider.GetRequiredService<EngineKeeper>());
        services.AddSingleton(static provider => Lag(provider.GetRequiredService<IStore>()));
        services.AddSingleton(static provider =>
            Others(
                provider.GetRequiredService<IStore>(),
                provider.GetRequiredService<ICluster>(),
                provider.GetRequiredService<MemberLag>(),
                provider.GetRequiredService<Rebalancer>()
            )
        );
        return services;
    }

    public static void MapAdministration(this LazyRoutes routes) => routes.AddService<AdministrationService>("Cluster");

    private static MemberLag Lag(IStore store) => new(() => store.Status.AppliedIndex);

    private static OtherServers Others(IStore store, ICluster cluster, MemberLag lag, Rebalancer rebalancer) =>
        new(
            cancellation => lag.MeasureAsync(() => cluster.AskOthersAsync("", cancellation)),
            answer => cluster.Tell(() => lag.AddIndex(rebalancer.AddCount(answer()))),
            () =>
            {
                var seen = default(HashCode);
                seen.Add(store.LeaderId);
                foreach (var member in cluster.Members)
                {
                    seen.Add((member.Id, cluster.IsConnected(member.Id)));
                }

                return seen.ToHashCode();
            }
        );
}
