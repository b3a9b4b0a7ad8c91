using Concord.AccessControl.Machines;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Api.Native.Approvals;

/// <summary>Registers policies and reviews. Needs the configuration centre.</summary>
public static class ApprovalsSlice
{
    public static void AddApprovals(this IServiceCollection services)
    {
        services.AddHostedService(static all => new ReviewScheduler(
            all.GetRequiredService<IStore>(),
            all.GetRequiredService<ConfigStore>(),
            all.GetRequiredService<MachineDirectory>().HasExpired,
            all.GetRequiredService<TimeProvider>(),
            all.GetRequiredService<ILogger<ConfigReleases>>()
        )
        {
            Pipeline = all.GetRequiredService<ChangePipeline>(),
        });
        services.AddNative<ApprovalsService>();
        services.AddJson(ApprovalsJson.Default);
    }

    public static void MapApprovals(this LazyRoutes routes) => routes.AddService<ApprovalsService>("Approvals");
}
