using System.Net.Sockets;
using Concord.Api.Native.Overview;
using Concord.Api.Native.Rpc;
using Concord.Checks;
using Concord.Configuration.Delivery;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Protocol;
using Concord.Store;

namespace Concord.Api.Native.Rollouts;

/// <summary>Registers rollouts and the overview. They need the configuration centre and the registry.</summary>
public static class RolloutsSlice
{
    public static IServiceCollection AddRollouts(this IServiceCollection services)
    {
        services.AddSingleton<IRolloutRegistry, RolloutRegistry>();
        services.AddSingleton(static all => new GateClient(all.GetRequiredService<ConfigStore>(), () =>
            Handler(all.GetRequiredService<CheckTargets>())
        ));
        services.AddSingleton<ClusterCensus>();
        services.AddSingleton<ReleaseOutcomes>();
        services.AddHostedService(static all => all.GetRequiredService<ReleaseOutcomes>());
        services.AddHostedService<RolloutDriver>();
        services.AddSingleton<ProgramDriver>();
        services.AddHostedService(static all => all.GetRequiredService<ProgramDriver>());
        services.AddSingleton<RolloutAccess>();

        services.AddNative<OverviewService>().AddNative<RolloutsService>();
        return services.AddJson(RolloutRestJson.Default);
    }

    public static void MapRollouts(this WebApplication app, LazyRoutes routes)
    {
        routes.AddService<RolloutsService>("Rollouts");
        routes.AddService<OverviewService>("Overview");
        var census = app.Services.GetRequiredService<ClusterCensus>();
        var reports = app.Services.GetRequiredService<ReportRelay>();
        var programs = app.Services.GetRequiredService<ProgramDriver>();
        var others = app.Services.GetServices<MemberAnswer>().ToDictionary(static one => one.Question);
        app.Services.GetRequiredService<ICluster>()
            .Answer(question =>
                question switch
                {
                    _ when others.TryGetValue(question, out var other) => other.Answer(),
                    _ when ReportRelay.Answers(question) => reports.Answer(question),
                    _ when ProgramDriver.Answers(question) => programs.Answer(question),
                    _ => census.Answer(question),
                }
            );
    }

    /// <summary>Users name the addresses of gates, so the rules for the targets of health checks apply.</summary>
    internal static SocketsHttpHandler Handler(CheckTargets targets)
    {
        var handler = OutgoingHttp.Handler(
            async (to, cancellation) =>
                new NetworkStream(
                    await targets.ConnectAsync(to.DnsEndPoint.Host, to.DnsEndPoint.Port, cancellation),
                    ownsSocket: true
                ),
            resumes: false
        );

        // IIS and Apache renegotiate for paths that accept client certificates. No issuer is downloaded then either.
        handler.SslOptions.AllowRenegotiation = true;
        return handler;
    }
}
