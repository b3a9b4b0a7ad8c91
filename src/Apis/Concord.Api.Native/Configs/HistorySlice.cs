using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Retention;
using Concord.Configuration.Storage;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Native.Configs;

/// <summary>Registers undo, pruning, pins and the retention rule.</summary>
internal static class HistorySlice
{
    public static void AddHistory(this IServiceCollection services)
    {
        services.AddNative<HistoryService>();
        services.AddHostedService(static provider => new RetentionService(
            RuleOf(provider.GetRequiredService<ServerOptions>()),
            provider.GetRequiredService<IStore>(),
            new(provider.GetRequiredService<ConfigStore>(), provider.GetRequiredService<FleetInstances>()),
            provider.GetRequiredService<ILogger<RetentionService>>()
        ));
    }

    public static void MapHistory(this LazyRoutes routes) => routes.AddService<HistoryService>("History");

    private static RetentionRule? RuleOf(ServerOptions options) =>
        options is { ConfigKeepVersions: 0, ConfigKeepDays: 0 }
            ? null
            : RetentionRule.From(options.ConfigKeepVersions, options.ConfigKeepDays * TimeSpan.SecondsPerDay);
}
